// What nodes say to each other, as one tagged union. docs/PROTOCOL.md is the same in bytes.

import type { FaultCode } from '../errors.js';
import type { Key } from '../id/key.js';
import type { EncodedContact } from './contact-codec.js';

/** The versions of the protocol that this engine speaks. */
export const protocolVersions = { min: 1, max: 1 } as const;

/** The first bytes of every HELLO after its kind: `DSGV`. */
export const MAGIC: Uint8Array = Uint8Array.of(0x44, 0x53, 0x47, 0x56);

export const NONCE_BYTES = 16;

/** The first byte of each frame. Replies have the highest bit. */
export const Kind = {
  hello: 0x01,
  proof: 0x02,
  close: 0x03,
  ping: 0x10,
  findNode: 0x11,
  pong: 0x90,
  nodes: 0x91,
  error: 0x9f,
} as const;

/** The optional parts of HELLO, by tag. */
export const HelloPart = { key: 1, exchangeKey: 2, remembered: 3, secret: 4, arbiter: 5, visit: 6 } as const;

/** The optional parts of PING, and of PONG. */
export const PingPart = { claims: 1 } as const;
export const PongPart = { confirmed: 1 } as const;

/** The optional parts of FIND-NODE, and of NODES. */
export const FindNodePart = {
  onBehalf: 1,
  exactWillDo: 2,
  lifetimes: 3,
  isJoining: 4,
  handedOver: 5,
  afterMark: 6,
} as const;
export const NodesPart = { beyond: 1, unreached: 2, mark: 3 } as const;

/** Tags of the parts that carry what extensions say: those of disgover's own, and from 64 on those of applications. */
export const extensionTags = { first: 32, last: 127 } as const;

/** An optional part as it travels. */
export type Part = readonly [tag: number, bytes: Uint8Array];

/** Of each lifetime in the part of FIND-NODE. */
export const LIFETIME_BYTES = 4;
export const PUBLIC_KEY_BYTES = 32;
export const KEYED_HASH_BYTES = 32;
export const SIGNATURE_BYTES = 64;
/** The first bytes of the SHA-256 of a contact, in a claim. */
export const CLAIM_HASH_BYTES = 16;

/** Names the sending node, and the node that it expects at the other end. The first frame of both sides, once. */
export interface Hello {
  readonly type: 'hello';
  readonly minVersion: number;
  readonly maxVersion: number;
  /** 16 bytes, fresh for every link. */
  readonly nonce: Uint8Array;
  readonly group: string;
  /** The bytes of the id that was dialled; absent for a seed known by its address only, and from the side that was dialled. */
  readonly expectedId?: Uint8Array;
  readonly contact: EncodedContact;
  /** The Ed25519 public key that the id is made of: a PROOF by it follows. */
  readonly key?: Uint8Array;
  /** The X25519 public key that keyed proofs are agreed on with; the same for as long as the process runs. Beside `key` only. */
  readonly exchangeKey?: Uint8Array;
  /** The exchange key of the other end, where it has proved that it is its own: a keyed proof will do. */
  readonly remembered?: Uint8Array;
  /** A PROOF of the group's secret follows. */
  readonly provesSecret?: boolean;
  /** The arbiter by which the node decides, as `arbiterText` names it. Nodes of earlier releases do not say. */
  readonly arbiter?: string;
  /** The link serves only the dialler's questions. Neither node enters the other in its routing table. */
  readonly isVisit?: boolean;
  /** What extensions say. Decoders give it to their caller, here and in requests and replies. */
  readonly extra?: readonly Part[] | undefined;
}

/** Proves what HELLO claims, over the HELLOs of both sides. Sent once, by a side whose HELLO has announced it. */
export interface Proof {
  readonly type: 'proof';
  readonly identity?: { readonly how: 'signed' | 'keyed'; readonly bytes: Uint8Array };
  /** 32 bytes. */
  readonly secret?: Uint8Array;
}

/** The last frame on a link: why it ends. */
export interface Close {
  readonly type: 'close';
  readonly code: string;
}

/** A contact that another node says the receiver has announced. */
export interface Claim {
  readonly id: Uint8Array;
  /** `CLAIM_HASH_BYTES` of the hash of the contact's bytes. */
  readonly hash: Uint8Array;
}

/** Asks whether the node hosts the id. */
export interface Ping {
  readonly type: 'ping';
  readonly requestId: number;
  readonly id: Uint8Array;
  /** Asks of each, too, whether the node announces that contact. */
  readonly claims?: readonly Claim[] | undefined;
  readonly extra?: readonly Part[] | undefined;
}

/** The current contact of the id, or that the node does not host it. */
export interface Pong {
  readonly type: 'pong';
  readonly requestId: number;
  readonly contact?: EncodedContact;
  /** Which of the claims are true, in their order. Absent from nodes of earlier releases. */
  readonly confirmed?: readonly boolean[];
  readonly extra?: readonly Part[] | undefined;
}

/** A contact that the sender holds for its host, and for how many seconds more. */
export interface HandedOver {
  readonly contact: EncodedContact;
  readonly ttlSeconds: number;
}

/** An id, which may be found exactly, or a bare key, which is only approached (refresh, sweeps). */
export type Target = { readonly id: Uint8Array } | { readonly key: Key };

/** Asks for the id and for the closest nodes; may announce contacts that the sender hosts, and withdraw such. */
export interface FindNode {
  readonly type: 'findNode';
  readonly requestId: number;
  readonly target: Target;
  /** Contacts that the sender hosts, each with its `lifetimeSeconds`. */
  readonly announced: readonly EncodedContact[];
  readonly withdrawn: readonly EncodedContact[];
  /** The receiver is to look for the id itself, among those too that the sender cannot dial. */
  readonly onBehalf?: boolean;
  /** A node that has the exact contact need not name nodes. */
  readonly exactWillDo?: boolean;
  /** The sender is joining: its neighbours are to hand over to it what it should hold. */
  readonly isJoining?: boolean;
  /** Contacts that the receiver should hold from now on. */
  readonly handedOver?: readonly HandedOver[] | undefined;
  /** The sender has hosted the announced contacts since it got this `mark` of the receiver. */
  readonly afterMark?: number | undefined;
  readonly extra?: readonly Part[] | undefined;
}

/** Whether the request says something of contacts, which only a peer that has proved itself may do. */
export function isAnnouncing({ announced, withdrawn, handedOver }: FindNode): boolean {
  return announced.length + withdrawn.length > 0 || handedOver !== undefined;
}

export interface Nodes {
  readonly type: 'nodes';
  readonly requestId: number;
  /** The contact of exactly the target id, where the node hosts or holds it, and the seconds for which it will. */
  readonly exact?: { readonly contact: EncodedContact; readonly ttlSeconds: number };
  /** The k nodes closest to the target that the answering node has verified; neither itself nor the asker. None where the exact will do. */
  readonly contacts: readonly EncodedContact[];
  /** For announced contacts: what the node held for the id before, where that was another contact. */
  readonly conflicts: readonly EncodedContact[];
  /** The answering node knows nodes that the asker cannot dial. */
  readonly beyond?: boolean;
  /** The asker does not answer at the address in its contact: the answering node holds nothing that is announced there. */
  readonly unreached?: boolean;
  /** The number of the answering node's last tombstone. Present if the asker may lift one with `afterMark`. */
  readonly mark?: number;
  readonly extra?: readonly Part[] | undefined;
}

/** The answer to a request that is refused. */
export interface Fault {
  readonly type: 'error';
  readonly requestId: number;
  readonly code: string;
}

export type Request = Ping | FindNode;
export type Reply = Pong | Nodes | Fault;
export type Message = Hello | Proof | Close | Request | Reply;

/** A frame that cannot be understood: why, and what could be read of it. */
export interface BadFrame {
  readonly type: 'bad';
  readonly code: FaultCode;
  readonly detail: string;
  /** What the frame would have been. An unknown kind is taken for a request; `other`: no kind, HELLO, PROOF or CLOSE. */
  readonly of: 'request' | 'reply' | 'other';
  /** Absent when the frame ends before it. */
  readonly requestId?: number;
}
