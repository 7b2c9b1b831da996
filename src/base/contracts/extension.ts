// What rides on the messages of a node: membership, a directory, a protocol of your own. The engine carries the bytes and does not know what
// they mean. Without an extension nothing is added to any message.

import type { DisgoverError, FaultCode } from '../errors.js';
import type { ContactId } from '../id/contact-id.js';
import type { Contact, ContactInput } from './contact.js';
import type { Runtime } from './runtime.js';

/** How a session has ended: the peer's node closes, the link broke or fell silent, or nobody needed the session any more. */
export type SessionEnd = 'goodbye' | 'lost' | 'idle';

/**
 * What a peer may do here. `'guest'`: ask extensions, by PINGs that carry bytes for them, and nothing else; it is in no table and holds nothing.
 * `'reader'`: a guest that may also ping and find. A code: the session ends with it.
 */
export type Admission = 'member' | 'guest' | 'reader' | FaultCode;

/** `ended`: finds leave the copy out. `doubtful`: they return it only if its host confirms it. */
export type Staleness = 'ended' | 'doubtful';

/**
 * Attached by `node.extend`. Peers are nodes that have proved themselves, as far as the group asks for it. What a function throws is
 * reported as `ERR_EXTENSION_FAILED`, and the node goes on without its bytes.
 */
export interface Extension {
  /** Of the optional part that carries the bytes: 64 to 127. disgover's own have 32 to 63. One extension of a node has a tag. */
  readonly tag: number;

  /**
   * A visit is a link to an address that a stranger may have by now, such as that of a contact's host. True: its peer is none of
   * `host.peers()`, and it causes no call of `outgoing`, `opened` or `closed`.
   */
  readonly shunsVisits?: boolean;

  /** Bytes for the HELLO of each new session, at most 128. The peer may not have proved itself yet. */
  greeting?(): Uint8Array | undefined;

  /**
   * Bytes for the next message to the peer, at most `budget`. Asked for each PING, PONG, FIND-NODE and NODES that has room, so it must
   * return quickly when there is no news.
   */
  outgoing(peer: Contact, budget: number): Uint8Array | undefined;

  /**
   * Bytes that the peer's extension of the same tag has sent; they may be kept. For a request, the result, at most `budget` bytes, travels
   * with the reply, which waits where it is a promise. `undefined`: `outgoing` is asked. For a reply, the result is ignored.
   */
  incoming(
    peer: Contact,
    bytes: Uint8Array,
    isRequest: boolean,
    budget: number,
  ): Uint8Array | undefined | Promise<Uint8Array | undefined>;

  /**
   * What the extension knows of an id: `node.find` asks before it looks into its cache and asks the network. With `fresh` it asks the network, too,
   * and the arbiter decides.
   */
  find?(id: ContactId): Contact | undefined;
  /** The newest known version of an id, even if `find` leaves it out. `node.register` follows it. */
  latest?(id: ContactId): Contact | undefined;
  /**
   * Checks a copy from a holder or from the cache. An extension with this function checks the contacts of its
   * own `find` with `host.refusalOf`; the node takes them as they are.
   */
  vet?(copy: Contact): Staleness | undefined;
  /** Whether `find` has all that a node hosts. Held parts of sets from that node then give way to `find`. */
  covers?(node: ContactId): boolean;

  /**
   * Decides about each peer that has proved itself, after the node's option `admit`, and again whenever `host.judge` is called. Of several extensions all
   * are asked. `hasKey`: it has proved that it has the key of its id. Absent: every such peer is a member.
   */
  readonly admit?:
    | ((peer: Contact, greeting: Uint8Array | undefined, hasKey: boolean) => Admission)
    | undefined;

  /** A session with the peer has begun. `greeting`: what its extension has said in HELLO. */
  opened?(peer: Contact, greeting: Uint8Array | undefined): void;
  closed?(peer: Contact, how: SessionEnd): void;

  /** Replaces `greeting` in a HELLO to a node with this node's id. */
  twinGreeting?(): Uint8Array | undefined;
  /** Another process, at another address, has proved this node's id. Its link ends afterwards. */
  metTwin?(twin: Contact, greeting: Uint8Array | undefined): void;

  /**
   * The node closes: timers must end. `isLeaving`: others may be told, since the node does not come back at once (`close({ withdraw })`).
   * Sessions stay open until the promise settles, for at most a second.
   */
  closing?(isLeaving: boolean): Promise<void> | void;
}

export interface AskOptions {
  readonly signal?: AbortSignal;
  /** Fails with `ERR_TIMEOUT` after so many milliseconds. Default: by the peer's usual time. */
  readonly timeoutMs?: number;
  /** Over a new link, also where a session is open. Default false. */
  readonly anew?: boolean;
  /** A new link ends with the answer, and introduces neither node to the other: the peer may be of another network by now. Default false. */
  readonly visit?: boolean;
}

/** What an attached extension can ask of its node. */
export interface ExtensionHost {
  /** The node's own contact as it is now. */
  readonly contact: Contact;
  /** Clock, timers and chance of the node; virtual in a simulation. */
  readonly runtime: Runtime;
  /**
   * Sends a PING with the bytes, at most 4,096. Resolves to the bytes in the PONG, which `incoming` does not get. Where the peer has no such
   * extension, to `undefined`. @throws as `node.ping`.
   */
  ask(peer: Contact, bytes: Uint8Array | undefined, options?: AskOptions): Promise<Uint8Array | undefined>;
  /** Peers with an open session. */
  peers(): readonly Contact[];
  /** Asks `admit` again about each open session: guests may have become members, and members may be none any more. */
  judge(): void;
  /** The node of the contact is dead: it leaves the routing table, and what it has hosted is not found until a node answers at its address. */
  gone(contact: Contact): void;
  /** The node of the contact is known to live: the routing table need not check it. */
  answered(contact: Contact): void;
  /** Whether the application has reported the contact by `node.unreachable`, a moment ago. */
  isUnreachable(contact: Contact): boolean;
  /** Which contact stands of two for one id, by the node's arbiter. */
  arbitrate(incumbent: Contact, candidate: Contact): Contact;
  /** Whether both have their part in what stands of the id, as hosts of a set have, and `other` does not stand in the place of `own`. */
  isShared(own: Contact, other: Contact): boolean;
  readonly registrations: Registrations;
  /** Takes the extension off the node. Idempotent. */
  detach(): void;
}

/** What `node.extend` returns. An extension that needs less can ask for `ExtensionHost`, which is easier to fake. */
export interface NodeExtensionHost extends ExtensionHost {
  /** The answer of `arbiterParts`: such a contact replaces its host's former one without the arbiter. */
  isPart(contact: Contact): boolean;
  /** Why `arbiterAdmission` refuses a contact from another node. Absent if the node has no such option. */
  readonly refusalOf:
    | ((contact: Contact, known: Contact | undefined, isListed?: boolean) => FaultCode | undefined)
    | undefined;
  readonly versions: Versions;
  /** Adds a warning of the node, which is logged once. */
  warn(warning: DisgoverError): void;
}

/** The registrations of the node as a numbered list of changes. */
export interface Registrations {
  /** Of the last change. */
  readonly number: number;
  /**
   * What has changed after the change with this number, in order and at most `most`; of an id its last change alone. `undefined` where that
   * is not known any more: read all from 0. Numbers are safe integers, and those of a restarted node are higher.
   */
  changesAfter(number: number, most: number): readonly RegistrationChange[] | undefined;
  /** Numbers of changes to come are higher than this: others remember it from an earlier run. */
  continueAfter(number: number): void;
  /** Calls `listener` at each change, within the call that makes it. Returns what removes it. */
  onChange(listener: (change: RegistrationChange) => void): () => void;
}

/** The steps of `node.register`, for an extension that stores each version before it is announced. */
export interface Versions {
  /** The version that this node hosts, holds or has seen withdrawn, or that an extension knows. */
  latest(id: ContactId): Contact | undefined;
  /** Adds the address, and the arbiter's fields of the version after `known`. @throws as `node.register`. */
  next(contact: ContactInput, known: Contact | undefined): PackedContact;
  /** The version that is registered here. */
  own(id: ContactId): PackedContact | undefined;
  /** The contact or the withdrawal that holders prefer to the registered version. */
  rival(id: ContactId): Contact | undefined;
  /** Registers exactly this version. `onAnnounced` runs when the holders have answered. */
  publish(contact: PackedContact, onAnnounced?: () => void): void;
  /** The registered version counts again at this node, since its rival has ended. Sends nothing. */
  reinstate(id: ContactId): void;
  /** Ends the registration at once, and tells the holders in the background. */
  withdraw(id: ContactId): void;
  /** Tells the holders that a version has ended which an earlier process of this node has announced. */
  retract(contact: PackedContact): void;
}

export interface RegistrationChange {
  readonly number: number;
  readonly id: ContactId;
  /** Absent where the registration has ended. */
  readonly contact?: PackedContact;
}

/** A contact with its bytes, as contacts travel. */
export interface PackedContact {
  readonly bytes: Uint8Array;
  /** Parsed when it is first read. */
  readonly contact: Contact;
}
