// A link with a peer: HELLO and PROOF once, the hook `admit`, then frames, which go to the one door of rpc.

import type { Contact } from '../../base/contracts/contact.js';
import type { Admission } from '../../base/contracts/extension.js';
import type { Link, LinkCloseReason, TransportInfo } from '../../base/contracts/transport.js';
import {
  DisgoverError,
  type FaultCode,
  faultOfPeer,
  quoteThrown,
  Refusal,
  SAID_BY_PEER,
} from '../../base/errors.js';
import type { ContactId } from '../../base/id/contact-id.js';
import { limits } from '../../base/limits.js';
import type { Alarm, Alarms } from '../../base/runtime/alarms.js';
import { addressesOf, addressKey, haveSameAddresses } from '../../base/wire/addresses.js';
import type { EncodedContact } from '../../base/wire/contact-codec.js';
import { decode } from '../../base/wire/decode.js';
import { encode } from '../../base/wire/encode.js';
import {
  type BadFrame,
  type Hello,
  isAnnouncing,
  Kind,
  type Message,
  type Part,
  type Proof,
  type Reply,
  type Request,
} from '../../base/wire/messages.js';
import { Handshake, type HandshakeContext } from './handshake.js';
import { type Asking, PendingRequests } from './pending-requests.js';
import { RoundTrip } from './round-trip.js';

/** What extensions of the node say and hear on a session. */
export interface Riders {
  readonly isEmpty: boolean;
  /** Whether peers have to be admitted before anything is asked or answered. */
  readonly isStrict: boolean;
  /** Whether the peer, which has proved itself, may come in. */
  admission(session: Session): Admission;
  /** The message with what extensions have for the peer. */
  fill<Message extends Request | Reply>(message: Message, session: Session): Message;
  /** The peer's extensions have said this in HELLO. */
  greeted(session: Session, parts: readonly Part[]): void;
  /** Whether an extension wants to know of other processes with this node's id. */
  readonly meetsTwins?: boolean;
  /** The peer has proved this node's id. */
  metTwin?(session: Session): void;
}

/** What a session needs of the node that it belongs to. */
export interface SessionHost {
  readonly now: () => number;
  readonly alarms: Alarms;
  readonly handshake: HandshakeContext;
  /** Whether a peer that has proved itself may come in. Absent: every peer that has proved itself may. */
  readonly admit?: Admit | undefined;
  /** Whether one more link from there is taken. Absent: all are. */
  readonly mayConnect?: ((remote: string) => boolean) | undefined;
  readonly extensions?: Riders | undefined;
  /** Round trips of all peers together: what to expect of one that was never asked. */
  readonly roundTrip: RoundTrip;
  /** The peer has proved itself, as far as the group asks for it, and was admitted. */
  onOpen(session: Session): void;
  /** The peer was a guest, and is a member now. */
  onMember(session: Session): void;
  /** A whole frame after HELLO. In a group that asks for no proof, also of a peer that has not proved itself yet. */
  onFrame(session: Session, frame: Uint8Array): void;
  /** The peer did what it must not; the session goes on or ends by itself. */
  onRefused(session: Session, refusal: Refusal): void;
  onClosed(session: Session): void;
  /** A fault of our own, met while a frame was handled. */
  onFault(fault: unknown): void;
}

/** Why a peer ends a session when nobody is at fault. */
const FAULTLESS: ReadonlySet<FaultCode> = new Set(['IDLE', 'TOO_MANY_SESSIONS', 'LINK_LOST']);
/** What a node says on each of its sessions when it closes. */
const NODE_CLOSES: FaultCode = 'CLOSED';

/** The application's veto: whether the peer may come in. `remote`: the other end of its link. */
export type Admit = (contact: Contact, from: { readonly remote: string }) => boolean | Promise<boolean>;

export interface Dialled {
  readonly address: TransportInfo;
  /** Absent for a seed that is known by its address only. */
  readonly id: ContactId | undefined;
  /** As `Session.isVisit`. */
  readonly isVisit?: boolean | undefined;
}

interface HeldFrame {
  /** Of a request of ours: it goes when nobody waits for the answer any more. */
  readonly requestId: number | undefined;
  readonly frame: Uint8Array;
}

/** Why an extension does not admit a peer, where its code is one of clusters. */
const reasons: Partial<Record<FaultCode, string>> = {
  CLUSTER_MISMATCH: 'it belongs to another control plane',
  EPOCH_MISMATCH: 'it was away while another epoch began',
};

export class Session implements Asking {
  /** The node at the other end, by its own word: known once its HELLO was accepted. */
  peer: EncodedContact | undefined;
  /** Whether the peer has proved itself, as far as the group asks for it, and was admitted. Stays so when the session has ended. */
  isProved = false;
  /** Whether the peer may ask extensions, and nothing else. */
  isGuest = false;
  /** Whether the peer is a guest that may also ping and find. */
  isReader = false;
  /** The link serves questions to an address that a stranger may have by now. Neither node learns of the other by it. */
  isVisit: boolean;
  /** Whether the address in the peer's contact is known to be the peer's: we dialled it, or the link shows it. */
  isAddressProved = false;
  /** Addresses in the peer's contact at which it is known to answer: it was dialled there, or the link shows host and port. */
  reachedAt: readonly TransportInfo[] = [];
  /** Whether the peer has proved that it has the key of its id. A peer without a key may name any id. */
  hasProvedKey = false;
  /** Whether the peer has ended the session because its node closes. */
  isGoodbye = false;
  /** Whether it has answered a request. */
  hasAnswered = false;
  /** The nonce of a HELLO that claims to be this node. It is, if that nonce is ours; otherwise somebody else has our id. */
  claimedNonce: Uint8Array | undefined;
  /** Whether the other end is an end of this node, too. Known before it refuses this one. */
  isOurselves = false;
  readonly isDialled: boolean;
  /** The name of the transport that its link is of. */
  readonly linkType: string;
  /** For dialled sessions: where, and for which id where one was known. */
  readonly dialledAddress: TransportInfo | undefined;
  readonly dialledId: ContactId | undefined;
  readonly pending: PendingRequests;
  readonly roundTrip = new RoundTrip();
  /** When a frame last came in. What we send does not count: a link whose other end is gone would be used for ever. */
  lastUsedAt: number;
  lastRequestId = 0;
  unsolicitedReplies = 0;

  readonly #link: Link;
  readonly #host: SessionHost;
  readonly #handshake: Handshake;
  #endedBy: Refusal | undefined;
  #handshakeAlarm: Alarm | undefined;
  #frameAlarm: Alarm | undefined;
  #stuckAlarm: Alarm | undefined;
  /** Whether the peer's HELLO has this node's id and another address. */
  #isTwin = false;
  #pauses = 0;
  #sentEarly = 0;
  #receivedEarly = 0;
  // Frames that may only leave once the peer is known. Bounded by limits.requestsInFlightPerPeer, and for answers by
  // limits.framesBeforeHello.
  #held: HeldFrame[] = [];
  // Frames that are only read once the peer is known. Bounded by limits.framesBeforeHello.
  #unread: Uint8Array[] = [];

  constructor(link: Link, linkType: string, host: SessionHost, dialled?: Dialled) {
    this.#link = link;
    this.linkType = linkType;
    this.#host = host;
    this.isDialled = dialled !== undefined;
    this.dialledAddress = dialled?.address;
    this.dialledId = dialled?.id;
    this.isVisit = dialled?.isVisit === true;
    this.#handshake = new Handshake(host.handshake, this.isDialled, this.dialledId);
    this.lastUsedAt = host.now();
    this.pending = new PendingRequests(this, host);
  }

  /** Starts to read; a dialler says HELLO at once, so that its first request can follow in the same write. */
  start(): void {
    this.#handshakeAlarm = this.#host.alarms.after(limits.handshakeMs, () => {
      const missing = this.peer === undefined ? 'HELLO' : 'PROOF';
      this.refuse('HANDSHAKE_TIMEOUT', `no ${missing} in ${limits.handshakeMs} ms`);
    });
    if (this.isDialled) this.#sendHello();
    this.#link.open({
      onFrame: (frame) => this.#onFrame(frame),
      onPartialFrame: () => this.#onPartialFrame(),
      onClose: (reason) => this.#onClose(reason),
    });
  }

  get remote(): string {
    return this.#link.remote;
  }

  get isOpen(): boolean {
    return this.isProved && this.#endedBy === undefined;
  }

  /** Of the HELLO that was sent. */
  get nonce(): Uint8Array | undefined {
    return this.#handshake.nonce;
  }

  /** Why the session has ended; `undefined` while it has not. */
  get endedBy(): Refusal | undefined {
    return this.#endedBy;
  }

  /** Encodes and sends. Before the peer is known, what a stranger must not get, or cannot take, waits. */
  send(message: Message): void {
    if (this.#endedBy !== undefined) return;
    if (this.isProved || message.type === 'close') return this.#transmit(encode(this.#filled(message)));
    const frame = encode(message);
    if (this.#held.length > 0 || !this.#maySendEarly(message, frame)) {
      const isRequest = message.type === 'ping' || message.type === 'findNode';
      this.#held.push({ requestId: isRequest ? message.requestId : undefined, frame: frame.slice() });
    } else {
      this.#sentEarly++;
      this.#transmit(frame);
    }
  }

  #filled(message: Message): Message {
    const { extensions } = this.#host;
    const isCarrier = message.type !== 'close' && message.type !== 'hello' && message.type !== 'proof';
    return extensions !== undefined && !extensions.isEmpty && isCarrier
      ? extensions.fill(message, this)
      : message;
  }

  /** Requests may travel with HELLO, and answers to such, unless the group wants proofs first. What is announced is for peers that are known. */
  #maySendEarly(message: Message, frame: Uint8Array): boolean {
    // What extensions say is for peers that are known.
    if (this.#isStrict || (message.type === 'ping' && message.extra !== undefined)) return false;
    if (!this.isDialled) return true;
    if (message.type === 'findNode' && isAnnouncing(message))
      return !this.#handshake.announcesProof && this.#fitsEarly(frame);
    return this.#fitsEarly(frame);
  }

  #fitsEarly(frame: Uint8Array): boolean {
    return this.#sentEarly < limits.framesBeforeHello && frame.length <= limits.frameBeforeHelloBytes;
  }

  /** Nothing is asked and nothing answered before both sides have proved themselves. */
  get #isStrict(): boolean {
    const { handshake, admit, extensions } = this.#host;
    const isJudged = admit !== undefined || extensions?.isStrict === true || this.#isTwin;
    return handshake.requiresIdentity || handshake.secrets.isRequired || isJudged;
  }

  /** The session ends where the peer has read nothing for 10 s. */
  #transmit(frame: Uint8Array): void {
    if (this.#link.send(frame)) {
      this.#stuckAlarm?.cancel();
      this.#stuckAlarm = undefined;
      return;
    }
    this.#stuckAlarm ??= this.#host.alarms.after(limits.linkStuckMs, () => {
      this.#stuckAlarm = undefined;
      if (this.#link.isCongested) this.refuse('SLOW_READER', `nothing read in ${limits.linkStuckMs} ms`);
    });
  }

  /** A request that is given up before it could leave is not sent. */
  onAbandoned(requestId: number): void {
    if (this.#held.length > 0) this.#held = this.#held.filter((held) => held.requestId !== requestId);
  }

  onSpent(): void {
    this.close('IDLE', 'all request ids are used');
  }

  /** Reads nothing more of the peer, until `resume` was called as often. */
  pause(): void {
    if (this.#pauses++ === 0) this.#link.pause();
  }

  resume(): void {
    if (--this.#pauses === 0 && this.#endedBy === undefined) this.#link.resume();
  }

  /** Ends the session. The peer receives only `sentCode`, never the detail. Idempotent. */
  close(code: FaultCode, detail: string, sentCode = code): void {
    if (this.#endedBy !== undefined) return;
    this.send({ type: 'close', code: sentCode });
    this.#end(new Refusal(code, detail));
    this.#link.close();
  }

  /** Reports a protocol violation or a rejection of the peer, and ends the session. */
  refuse(code: FaultCode, detail: string): void {
    if (this.#endedBy !== undefined) return;
    this.#host.onRefused(this, new Refusal(code, detail));
    this.close(code, detail);
  }

  /** Ends a link that died silently (a firewall dropped it, the peer lost power). Its requests time out. */
  endSilent(): void {
    this.close('TIMEOUT', 'nothing came in while an answer was due', 'IDLE');
  }

  /** Ends a session that was opened for one request, where neither side has asked for more. */
  closeAfterOne(): void {
    const { sent, size } = this.pending;
    if (sent === 1 && size === 0 && this.lastRequestId === 0)
      this.close('IDLE', 'its one request is answered');
  }

  /** The peer has said CLOSE: nothing more is said. */
  endByPeer(code: string): void {
    if (this.#endedBy !== undefined) return;
    this.isGoodbye = this.isProved && code === NODE_CLOSES;
    const reason = faultOfPeer(code, 'close');
    if (!FAULTLESS.has(reason.code)) this.#host.onRefused(this, new Refusal(reason.code, SAID_BY_PEER));
    this.#end(reason);
    this.#link.close();
  }

  #onFrame(frame: Uint8Array): void {
    if (this.#endedBy !== undefined) return;
    this.#frameAlarm?.cancel();
    this.#frameAlarm = undefined;
    this.lastUsedAt = this.#host.now();
    try {
      if (this.isProved) this.#host.onFrame(this, frame);
      else if (this.peer === undefined) this.#onFirstFrame(frame);
      else this.#onEarlyFrame(frame);
    } catch (fault) {
      this.#fail(fault);
    }
  }

  /** A bug that a peer triggers ends only its session, never the process. */
  #fail(error: unknown): void {
    this.#host.onFault(error);
    this.close('INTERNAL', 'an internal error of this node');
  }

  #onFirstFrame(frame: Uint8Array): void {
    const parts: Part[] = [];
    const { extensions } = this.#host;
    const isHeard = extensions !== undefined && !extensions.isEmpty;
    const message = decode(frame, isHeard ? (tag, bytes) => parts.push([tag, bytes.slice()]) : undefined);
    if (parts.length > 0) extensions?.greeted(this, parts);
    if (message.type === 'close') return this.endByPeer(message.code);
    if (message.type === 'bad' && message.of === 'other') return this.refuse(message.code, message.detail);
    if (message.type !== 'hello')
      return this.refuse('HELLO_EXPECTED', `got ${message.type === 'bad' ? message.of : message.type}`);
    this.#onHello(message, frame);
  }

  #onHello(hello: Hello, frame: Uint8Array): void {
    const own = this.#host.handshake.own();
    const isOwnId = hello.contact.id === own.id && this.#host.extensions?.meetsTwins === true;
    this.#isTwin = isOwnId && !haveSameAddresses(hello.contact, own);
    this.isVisit ||= !this.isDialled && hello.isVisit === true;
    const refusal = this.#handshake.receiveHello(hello, frame, this.#isTwin);
    if (refusal !== undefined) {
      // A node that dialled the wrong id can then say in its error which one is here.
      if (refusal.code === 'ID_MISMATCH' && !this.isDialled) this.#sendHello();
      if (refusal.code === 'SELF_CONNECT') this.claimedNonce = hello.nonce;
      return this.refuse(refusal.code, refusal.detail);
    }
    if (!this.isDialled) this.#sendHello();
    const proof = this.#handshake.makeProof();
    if (proof !== undefined) this.#transmit(proof);
    this.peer = hello.contact;
    if (!this.#handshake.awaitsProof) this.#onKnown();
  }

  /** Between HELLO and the end of the handshake. */
  #onEarlyFrame(frame: Uint8Array): void {
    if (frame[0] === Kind.proof && this.#handshake.awaitsProof)
      return this.#onProof(decode(frame) as Proof | BadFrame);
    if (frame[0] === Kind.close || frame[0] === Kind.hello) return this.#host.onFrame(this, frame);
    // The dialled side proves itself at once.
    if (this.isDialled) return this.refuse('PROOF_REQUIRED', 'another frame came before PROOF');
    const max = limits.framesBeforeHello;
    if (++this.#receivedEarly >= max)
      return this.refuse('HELLO_EXPECTED', `more than ${max} frames before the peer is proved`);
    // In order, also where what the group asks for is changed meanwhile.
    if (this.#isStrict || this.#unread.length > 0) this.#unread.push(frame.slice());
    else this.#host.onFrame(this, frame);
  }

  #onProof(proof: Proof | BadFrame): void {
    const refusal = proof.type === 'proof' ? this.#handshake.receiveProof(proof) : proof;
    if (refusal !== undefined) this.refuse(refusal.code, refusal.detail);
    else this.#onKnown();
  }

  /** The peer has proved its id. What remains is whether it is admitted. */
  #onKnown(): void {
    this.#handshakeAlarm?.cancel();
    this.hasProvedKey = this.#handshake.hasProvedKey;
    const { admit, extensions } = this.#host;
    if (this.#isTwin) {
      extensions?.metTwin?.(this);
      return this.refuse('SELF_CONNECT', 'it is another process with the key of this node');
    }
    if (admit === undefined) return this.#admitted();
    // Nothing is read meanwhile, so that nothing has to be kept; and nothing asked, so that the peer is not late.
    this.pause();
    this.pending.hold();
    this.#handshakeAlarm = this.#host.alarms.after(limits.admitMs, () =>
      this.refuse('NOT_ADMITTED', `no decision in ${limits.admitMs} ms`),
    );
    this.#consult(admit).catch((error) => this.#fail(error));
  }

  async #consult(admit: Admit): Promise<void> {
    let isAdmitted = false;
    let why = 'by the admit hook';
    try {
      isAdmitted = (await admit((this.peer as EncodedContact).contact, { remote: this.remote })) === true;
    } catch (cause) {
      why = `admit threw: ${quoteThrown(cause)}`;
      this.#host.onFault(new DisgoverError('NOT_ADMITTED', why, { cause }));
    }
    if (this.#endedBy !== undefined) return;
    if (!isAdmitted) return this.refuse('NOT_ADMITTED', why);
    this.#handshakeAlarm?.cancel();
    this.pending.release();
    this.#admitted();
    this.resume();
  }

  /** By the hook, if there is one. Extensions have the last word. */
  #admitted(): void {
    const admission = this.#host.extensions?.admission(this) ?? 'member';
    if (admission !== 'member' && admission !== 'guest' && admission !== 'reader')
      return this.refuse(admission, reasons[admission] ?? 'by an extension');
    this.isGuest = admission !== 'member';
    this.isReader = admission === 'reader';
    this.#open();
  }

  /** Extensions may have changed their minds. */
  judge(): void {
    const admission = this.#host.extensions?.admission(this) ?? 'member';
    if (admission === (this.isReader ? 'reader' : this.isGuest ? 'guest' : 'member')) return;
    const code = admission === 'guest' || admission === 'reader' ? 'NOT_ADMITTED' : admission;
    if (code !== 'member') return this.refuse(code, 'the peer is no longer a member');
    this.isGuest = false;
    this.isReader = false;
    this.#host.onMember(this);
  }

  #open(): void {
    const peer = this.peer as EncodedContact;
    this.#link.maxFrameBytes = limits.frameBytes;
    this.isAddressProved = this.#isProvedAt(addressesOf(peer));
    this.reachedAt = addressesOf(peer).filter((address) => this.#isReachedAt(address));
    this.isProved = true;
    this.#handshake.finish();
    for (const { frame } of this.#held.splice(0)) this.#transmit(frame);
    this.#host.onOpen(this);
    for (const frame of this.#unread.splice(0)) this.#onFrame(frame);
  }

  /** A node that answers at one address may still claim another: only the dialled address counts, or the one that the link shows. */
  #isProvedAt(addresses: readonly TransportInfo[]): boolean {
    const dialled = this.dialledAddress && addressKey(this.dialledAddress);
    if (addresses.some((address) => addressKey(address) === dialled)) return true;
    return addresses.length > 0 && addresses.every((address) => this.#link.attests?.(address) ?? false);
  }

  #isReachedAt(address: TransportInfo): boolean {
    const { dialledAddress: dialled } = this;
    const attests = (info: TransportInfo) => this.#link.attests?.(info) ?? false;
    if (dialled !== undefined) {
      if (addressKey(address) === addressKey(dialled)) return true;
      // Dialled by a name of the same host.
      const { host = '' } = dialled;
      return attests(address) && addressKey({ ...address, host }) === addressKey(dialled);
    }
    // Most links know the host alone, and attest any port.
    return attests(address) && !attests({ ...address, port: address.port === 1 ? 2 : 1 });
  }

  #sendHello(): void {
    this.#sentEarly++;
    this.#link.send(this.#handshake.makeHello(this.isDialled && this.isVisit));
  }

  /** From the first byte of a frame to the last: bytes that trickle do not extend it. */
  #onPartialFrame(): void {
    this.#frameAlarm ??= this.#host.alarms.after(limits.frameMs, () =>
      this.refuse('FRAME_TIMEOUT', `a frame took longer than ${limits.frameMs} ms`),
    );
  }

  #onClose(reason: LinkCloseReason | undefined): void {
    if (this.#endedBy !== undefined) return;
    const { code, detail: said = 'the link ended' } = reason ?? { code: 'LINK_LOST' as const };
    const isOfStranger = code === 'FRAME_TOO_LARGE' && !this.isProved;
    const detail = isOfStranger ? `${said} before the peer is proved` : said;
    if (code !== 'LINK_LOST') this.#host.onRefused(this, new Refusal(code, detail));
    this.#end(new Refusal(code, detail));
  }

  #end(told: Refusal): void {
    // That we dialled ourselves we know by our nonce alone: a seed that only says so could keep us from ever dialling it again.
    const isLie = told.code === 'SELF_CONNECT' && this.isDialled && !this.isOurselves;
    const reason = isLie ? new Refusal('ID_MISMATCH', 'another node says that it is this one') : told;
    this.#endedBy = reason;
    this.#handshakeAlarm?.cancel();
    this.#frameAlarm?.cancel();
    this.#stuckAlarm?.cancel();
    this.#held = [];
    this.#unread = [];
    // First: what fails now may be asked again, and not over this one.
    this.#host.onClosed(this);
    this.pending.end(reason);
  }
}
