// The contract of the control plane's store: a small key-value store that several controllers write to.
// SQLite and etcd implement it and provide the consistency that the log needs.

export interface ControlBackend {
  /** The name for messages: `sqlite`, `etcd`. */
  readonly name: string;

  /**
   * A consistent snapshot of all keys that begin with `prefix`, sorted. It includes everything that was
   * committed before the call.
   * @throws DisgoverError `ERR_CONTROL_UNAVAILABLE`, like all other methods.
   */
  read(prefix: string): Promise<Reading>;

  /**
   * Writes a change atomically and at most once. Resolves to its revision, or to undefined if a condition
   * does not hold. If it rejects with `ERR_CONTROL_UNAVAILABLE`, the change may have been written or may
   * still be written later. A condition on a key that the change itself writes prevents it from overwriting
   * later changes. At most `controlLimits.changeKeys` keys.
   */
  commit(change: Commit): Promise<number | undefined>;

  /** Creates a lease. Keys that are bound to it vanish when it ends. */
  lease(ttlMs: number): Promise<Lease>;

  /**
   * Yields the changes of keys that begin with `prefix` after the revision `after`, in order. 0 begins with
   * all existing keys. Continues when servers fail. Ends without an error when the signal aborts.
   */
  watch(prefix: string, after: number, options: { readonly signal: AbortSignal }): AsyncIterable<Change>;

  /** Counts the servers, and those that answer. Never rejects. */
  status(): Promise<{ readonly servers: number; readonly up: number }>;

  /** Ends pending calls. Keys stay, and leases run out. */
  close(): Promise<void>;
}

/** At least 1. It grows with each change of any key, and falls only when a backup is restored. */
export type Revision = number;

export interface Entry {
  readonly key: string;
  readonly value: string;
  /** The revision that created the key. Differs if the key was deleted and created again. */
  readonly created: Revision;
  /** The revision of the last write. */
  readonly modified: Revision;
}

export interface Reading {
  readonly revision: Revision;
  readonly entries: readonly Entry[];
}

/** All given fields must match. `created: 0` means that the key does not exist. */
export interface Condition {
  readonly key: string;
  readonly created?: Revision;
  readonly value?: string;
}

export interface Put {
  readonly key: string;
  readonly value: string;
  /** The key is deleted when this lease ends. By default it stays. */
  readonly lease?: Lease;
}

/** Each key may appear only once in `puts` and `deletes`. Deleted keys need not exist. */
export interface Commit {
  readonly when?: readonly Condition[];
  readonly puts?: readonly Put[];
  readonly deletes?: readonly string[];
}

export interface Lease {
  readonly id: string;
  /** The lease holds at least until this `runtime.now()`, counted from before the last renewal was sent. */
  readonly until: number;
  /** Resolves to false if the lease has run out. Its keys are then deleted, and it cannot be renewed. */
  renew(): Promise<boolean>;
  /** Ends the lease and deletes its keys. */
  end(): Promise<void>;
}

/** The changes of one commit, or of the end of a lease. */
export interface Change {
  /** Lower than the previous one if a backup was restored. */
  readonly revision: Revision;
  /** Whether `puts` replaces all keys. This happens when earlier changes are unavailable or were undone. */
  readonly isWhole: boolean;
  readonly puts: readonly Entry[];
  readonly deletes: readonly string[];
}
