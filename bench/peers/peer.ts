// What the benches ask of a library, and what each adapter says of it. What a library cannot do is absent here, never imitated.

/** How a node is reached, as JSON: it is passed between processes. */
export interface Address {
  /** As the library writes ids. */
  readonly id: string;
  /** `host:port`: what a contact that was found is held against. */
  readonly where: string;
  readonly [field: string]: unknown;
}

/** One PING to a node that is known already, as often as one likes. */
export interface Ping {
  readonly send: () => Promise<unknown>;
  /** The id of the node that gave this answer. */
  readonly idIn: (answer: unknown) => string | undefined;
}

/** What `rpc` needs. */
export interface Pingable {
  readonly address: Address;
  /** Comes to know the other one. What it costs is not timed. */
  meet(other: Address): Promise<Ping>;
  close(): Promise<void>;
}

export interface PeerNode extends Pingable {
  /** Nodes in the routing table. */
  tableSize(): number;
  /** Requests that this node has sent so far. Absent: they cannot be counted. */
  requests?(): number;
  /** Connections to others. Absent: there are none, as over UDP, or the library closes them after each request. */
  links?(): number;
  /** Makes something findable, and resolves to its id when it is: see `finds`. */
  register(): Promise<string>;
  /** Resolves to where the host is, `undefined` when the id was not found. `maxAgeMs`: where copies have an age; default 30 s. */
  find(id: string, maxAgeMs?: number): Promise<string | undefined>;
  /** Looks for an id that nobody has, as an application does, and resolves to whether that ends with nothing. */
  misses?(id: string): Promise<boolean>;
  /** A find that may use the cache. Absent if the library has none. */
  findCached?(id: string): Promise<unknown>;
}

export interface StartOptions {
  /** Nodes to join through. */
  readonly seeds: readonly Address[];
  /** Whether there are so many nodes in the process that its open files are to be shared out. Default false. */
  readonly isCrowded?: boolean;
  /** Whether requests are counted, where that takes something put between the node and its sockets. Default false. */
  readonly counts?: boolean;
}

export interface Library {
  readonly name: string;
  /** What `find` looks for: entities that a node hosts, or the nodes themselves. */
  readonly finds: 'entities' | 'nodes';
  /** The number of closest nodes that hold an entity. */
  readonly k: number;
  /** Where an id lies, by XOR distance. */
  keyOf(id: string): Uint8Array;
  /** An id that nobody has. */
  unusedId(): string;
  /** Resolves when the node considers itself joined. */
  start(options: StartOptions): Promise<PeerNode>;
}
