// An extension piggybacks its own bytes on a node's messages, for example for membership gossip. The engine
// carries the bytes without reading them.

import type { DisgoverError, FaultCode } from '../errors.ts';
import type { ContactId } from '../id/contact-id.ts';
import type { IdRules } from './arbiter.ts';
import type { Contact, ContactInput, ContactKind } from './contact.ts';
import type { Runtime } from './runtime.ts';

/** `goodbye`: the peer's node closed. `lost`: the link broke or timed out. `idle`: the session was unused. */
export type SessionEnd = 'goodbye' | 'lost' | 'idle';

/**
 * The rights of a peer.
 * - `'member'`: all requests.
 * - `'guest'`: only PINGs that carry extension bytes. A guest enters no routing table and holds no replicas.
 * - `'reader'`: a guest that may also ping and find.
 * - An error code: the session ends with that code.
 */
export type Admission = 'member' | 'guest' | 'reader' | FaultCode;

/** `ended`: finds ignore the copy. `doubtful`: finds return it only if its host confirms it. */
export type Staleness = 'ended' | 'doubtful';

/**
 * Attach it with `node.extend`. A peer here is a node that has passed the group's authentication. If a method
 * throws, the node reports `ERR_EXTENSION_FAILED` and continues without the extension's bytes.
 */
export interface Extension {
  /** Marks the extension's bytes in a message. Unique per node: use 64 to 127. disgover uses 32 to 63. */
  readonly tag: number;

  /**
   * Set it to ignore visits. A visit is a link to an address that may now belong to a stranger, such as a
   * contact's host. Ignored visits are not in `host.peers()` and cause no call of `outgoing`, `opened` or
   * `closed`.
   */
  readonly shunsVisits?: boolean;

  /** At most 128 bytes for the HELLO of each new session. The peer may not be authenticated yet. */
  greeting?(): Uint8Array | undefined;

  /**
   * At most `budget` bytes to piggyback on the next message to the peer. It is called for each PING, PONG,
   * FIND-NODE and NODES that has room, so return quickly when there is nothing to send.
   */
  outgoing(peer: Contact, budget: number): Uint8Array | undefined;

  /**
   * Receives bytes from the peer's extension with the same tag. You may keep them.
   *
   * For a request, return at most `budget` bytes for the reply. A promise delays the reply, and `undefined`
   * makes the node call `outgoing` instead. For a reply, the result is ignored.
   */
  incoming(
    peer: Contact,
    bytes: Uint8Array,
    isRequest: boolean,
    budget: number,
  ): Uint8Array | undefined | Promise<Uint8Array | undefined>;

  /**
   * The extension's contact for an id. `node.find` calls it before it tries the cache and the network. With
   * `fresh`, the node also asks the network, and the arbiter decides.
   */
  find?(id: ContactId): Contact | undefined;
  /**
   * The registrations that the result of `find` is merged from, by the node ids of their hosts. The node uses them for a set
   * with leases, so that it can leave out a part of which it has a later version.
   */
  parts?(id: ContactId): ReadonlyMap<ContactId, Contact>;
  /** The newest known version of an id, even if `find` omits it. `node.register` creates a newer one. */
  latest?(id: ContactId): Contact | undefined;
  /** The contact of an id that a living or restarting host has, even if `find` omits it. No claim wins. */
  withheld?(id: ContactId): Contact | undefined;
  /**
   * Checks whether a copy from a holder or from the cache is stale. If you define it, the node accepts the
   * results of your `find` unchecked, so check them yourself with `host.refusalOf`.
   */
  vet?(copy: Contact): Staleness | undefined;
  /** Whether `find` knows all contacts of that node. If so, that node's stored parts of sets are ignored. */
  covers?(node: ContactId): boolean;

  /**
   * Decides the rights of each authenticated peer. It runs after the node's `admit` option, and again at each
   * `host.judge`. The node asks all its extensions. `hasKey` is true if the peer has proved the key of its
   * id. Default: every authenticated peer is a member.
   */
  readonly admit?:
    | ((peer: Contact, greeting: Uint8Array | undefined, hasKey: boolean) => Admission)
    | undefined;

  /** A session with the peer has opened. `greeting` comes from the peer's extension. */
  opened?(peer: Contact, greeting: Uint8Array | undefined): void;
  closed?(peer: Contact, how: SessionEnd): void;

  /** Replaces `greeting` in a HELLO to a twin, which is another process with this node's id. */
  twinGreeting?(): Uint8Array | undefined;
  /** A process at another address has proved this node's id. The link to it closes after the call. */
  metTwin?(twin: Contact, greeting: Uint8Array | undefined): void;

  /**
   * The node is closing: cancel your timers. `isLeaving` is true if the node will not return soon
   * (`close({ withdraw })`), so you may notify peers. Sessions stay open until the promise settles, for at
   * most a second.
   */
  closing?(isLeaving: boolean): Promise<void> | void;
}

export interface AskOptions {
  readonly signal?: AbortSignal;
  /** Rejects with `ERR_TIMEOUT` after this time. Default: derived from the peer's round-trip time. */
  readonly timeoutMs?: number;
  /** Uses a new link even if a session is open. Default false. */
  readonly anew?: boolean;
  /**
   * Makes a new link a visit: it closes after the answer and adds neither node to the other's routing table.
   * Use it if the peer may have joined another network. Default false.
   */
  readonly visit?: boolean;
}

/** The node as an attached extension sees it. */
export interface ExtensionHost {
  /** The node's current contact. */
  readonly contact: Contact;
  /** The node's clock, timers and randomness. They are virtual in a simulation. */
  readonly runtime: Runtime;
  /**
   * Sends a PING with at most 4,096 bytes. Resolves to the bytes in the PONG, which `incoming` does not see,
   * or to `undefined` if the peer lacks this extension.
   * @throws as `node.ping`.
   */
  ask(peer: Contact, bytes: Uint8Array | undefined, options?: AskOptions): Promise<Uint8Array | undefined>;
  /** Peers with an open session. */
  peers(): readonly Contact[];
  /** Runs `admit` again for each open session. Call it when the rights of peers may have changed. */
  judge(): void;
  /**
   * Reports a node as dead. It leaves the routing table, and finds omit the contacts that it hosted until a
   * node answers at its address. With `isSilent`, it may be running behind a partition. So it counts as a silent node
   * when a find decides whether an id is missing.
   */
  gone(contact: Contact, options?: { readonly isSilent?: boolean }): void;
  /** Reports a node as alive, so that the routing table need not ping it. */
  answered(contact: Contact): void;
  /** Reports that `find` gives something else for the id now, so that the node's readers get their notices. */
  changed(id: ContactId): void;
  /** Whether the application has recently passed the contact to `node.unreachable`. */
  isUnreachable(contact: Contact): boolean;
  /** Resolves two contacts of one id with the node's arbiter. */
  arbitrate(incumbent: Contact, candidate: Contact): Contact;
  /** Whether `other` shares the id with `own`, as the hosts of a set do, instead of replacing it. */
  isShared(own: Contact, other: Contact): boolean;
  readonly registrations: Registrations;
  /** Detaches the extension from the node. Idempotent. */
  detach(): void;
}

/** The result of `node.extend`. If you need less, depend on `ExtensionHost`, which is easier to fake. */
export interface NodeExtensionHost extends ExtensionHost {
  /** Whether the contact is one host's part of a set. A host's new part replaces its old one directly. */
  isPart(contact: Contact): boolean;
  /** The code with which `arbiterAdmission` refuses a remote contact. Absent without that option. */
  readonly refusalOf:
    | ((contact: Contact, known: Contact | undefined, isListed?: boolean) => FaultCode | undefined)
    | undefined;
  readonly versions: Versions & IdRules;
  /** Adds a warning to the node. Each warning is logged once. */
  warn(warning: DisgoverError): void;
}

/** The node's registrations as a log of numbered changes. */
export interface Registrations {
  /** The number of the last change. */
  readonly number: number;
  /**
   * At most `most` changes after `number`, in order, with only the last change of each id. Returns
   * `undefined` if the log no longer reaches back that far: then read again from 0. Numbers are safe
   * integers, and are higher after a restart.
   */
  changesAfter(number: number, most: number): readonly RegistrationChange[] | undefined;
  /** Makes future numbers higher than `number`, which peers remember from an earlier run of this node. */
  continueAfter(number: number): void;
  /** Calls `listener` synchronously at each change. Returns a function that removes the listener. */
  onChange(listener: (change: RegistrationChange) => void): () => void;
}

/** The steps of `node.register`, for an extension that stores each version before it is announced. */
export interface Versions {
  /** The version that this node hosts, holds or has seen withdrawn, or that an extension knows. */
  latest(id: ContactId): Contact | undefined;
  /** Builds the version after `known`, with address and arbiter fields. @throws as `node.register`. */
  next(contact: ContactInput, known: Contact | undefined): PackedContact;
  /** What the arbiter makes of the contact, which must not change afterwards. */
  kindOf(contact: Contact): ContactKind;
  /** Whether the version adds to a grow-only set, but does not fit into the part that is registered here. */
  beginsNewPart(version: PackedContact): boolean;
  /** Adds an earlier part of this node to the grow-only set that it hosts, and has the holders checked for it. */
  addToSet(version: PackedContact): void;
  /** If the version is one of a grow-only set, later finds of this node have its elements until the set expires. */
  rememberRead(version: PackedContact): void;
  /** If the contact adds to a grow-only set, returns the function that reads this set from its holders. */
  readerOfSet(
    contact: ContactInput & { readonly id: ContactId },
  ): (() => Promise<Contact | undefined>) | undefined;
  /** @throws DisgoverError if `arbiterAdmission` refuses the version, or the set that was read cannot take it. */
  check(version: PackedContact, foundSet: Contact | undefined): void;
  /** The version that is registered here. */
  own(id: ContactId): PackedContact | undefined;
  /** The rival: a contact or, by default, a withdrawal that holders prefer to the version registered here. */
  rival(id: ContactId, withWithdrawals?: boolean): Contact | undefined;
  /** Whether another host announced the rival after our registration. The rival is then the later write. */
  isOvertaken(id: ContactId): boolean;
  /** Registers exactly this version. `onAnnounced` runs when the holders have answered. */
  publish(contact: PackedContact, onAnnounced?: () => void): void;
  /** Sends the registered version to its holders again. `onDone` runs when they have answered, or the send is aborted. */
  announce(id: ContactId, onDone: () => void): void;
  /** Makes the registered version current again on this node after its rival has ended. Sends nothing. */
  reinstate(id: ContactId): void;
  /** Ends the registration at once, and notifies the holders in the background. `onDone` is as for `announce`. */
  withdraw(id: ContactId, onDone?: () => void): void;
  /** Withdraws a version that an earlier process of this node announced. */
  retract(contact: PackedContact): void;
}

export interface RegistrationChange {
  readonly number: number;
  readonly id: ContactId;
  /** Absent if the registration has ended. */
  readonly contact?: PackedContact;
}

/** A contact with its wire encoding. */
export interface PackedContact {
  readonly bytes: Uint8Array;
  /** Parsed when it is first read. */
  readonly contact: Contact;
}
