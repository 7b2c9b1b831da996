// Piggybacks the bytes of extensions on messages, delivers incoming bytes to them, and catches their errors.

import type { Contact } from '../base/contracts/contact.ts';
import type { Admission, Extension, SessionEnd, Staleness } from '../base/contracts/extension.ts';
import { DisgoverError, quoteThrown, Refusal } from '../base/errors.ts';
import type { ContactId } from '../base/id/contact-id.ts';
import { limits } from '../base/limits.ts';
import { microtask } from '../base/microtask.ts';
import type { Alarms } from '../base/runtime/alarms.ts';
import { EncodedContact } from '../base/wire/contact-codec.ts';
import { DIGEST_HASH_BYTES, extensionTags } from '../base/wire/layout.ts';
import { isAnnouncing, type Part, type Reply, type Request } from '../base/wire/messages.ts';
import type { Session } from './session/session.ts';

type Carrier = Exclude<Request | Reply, { type: 'error' }>;

/** Close codes that do not indicate a failure of the link or the peer. */
const BENIGN_CODES: ReadonlySet<string> = new Set(['IDLE', 'TOO_MANY_SESSIONS', 'CLOSED']);

export class Extensions {
  // At most one for each tag.
  #attached: readonly Extension[] = [];
  // The extension parts of each peer's HELLO.
  readonly #greetings = new WeakMap<Session, readonly Part[]>();
  readonly #onError: (error: DisgoverError) => void;

  constructor(onError: (error: DisgoverError) => void) {
    this.#onError = onError;
  }

  get isEmpty(): boolean {
    return this.#attached.length === 0;
  }

  /** @throws DisgoverError `ERR_BAD_OPTION`. */
  attach(extension: Extension): void {
    const { tag } = extension;
    const { first, last } = extensionTags;
    if (!Number.isInteger(tag) || tag < first || tag > last)
      throw new DisgoverError('BAD_OPTION', `the tag of an extension must be 64 to ${last}, got ${tag}`);
    if (this.has(tag))
      throw new DisgoverError('BAD_OPTION', `the node has an extension of tag ${tag} already`);
    this.#attached = [...this.#attached, extension];
  }

  /** Whether requests and replies must wait until the peer is admitted. */
  get isStrict(): boolean {
    return this.#attached.some((extension) => extension.admit !== undefined);
  }

  /** The strictest of the rights that the extensions give the peer. An extension that throws refuses it. */
  admission(session: Session): Admission {
    const { contact } = session.peer as EncodedContact;
    let admission: Admission = 'member';
    for (const extension of this.#attached) {
      if (extension.admit === undefined) continue;
      const greeting = this.#greetingOf(session, extension);
      const ask = () => extension.admit?.(contact, greeting, session.hasProvedKey);
      const verdict = this.#guard(extension.tag, ask) ?? 'NOT_ADMITTED';
      if (verdict !== 'member' && verdict !== 'guest' && verdict !== 'reader') return verdict;
      if (verdict !== 'member' && admission !== 'guest') admission = verdict;
    }
    return admission;
  }

  detach(extension: Extension): void {
    this.#attached = this.#attached.filter((other) => other !== extension);
  }

  has(tag: number): boolean {
    return this.#attached.some((extension) => extension.tag === tag);
  }

  /** The contact from the first extension that knows the id. */
  find(id: ContactId): EncodedContact | undefined {
    return this.#ask('find', id);
  }

  /** The hosts' parts of what `find` returns. `undefined` if no extension names them. */
  partsOf(id: ContactId): readonly (readonly [host: ContactId, part: EncodedContact])[] | undefined {
    for (const extension of this.#attached) {
      const parts = this.#guard(extension.tag, () => extension.parts?.(id));
      if (!parts?.size) continue;
      return [...parts].flatMap(([host, contact]) => {
        const part = encodedAs(id, contact);
        return part === undefined ? [] : [[host, part] as const];
      });
    }
    return undefined;
  }

  latest(id: ContactId): EncodedContact | undefined {
    return this.#ask('latest', id) ?? this.find(id);
  }

  reservedForAbsentHost(id: ContactId): EncodedContact | undefined {
    return this.#ask('withheld', id);
  }

  /** Whether the extensions check the results of `find` themselves, so the node need not (see `vet`). */
  get areVetted(): boolean {
    return this.#attached.every(({ find, vet }) => find === undefined || vet !== undefined);
  }

  stalenessOf(copy: EncodedContact): Staleness | undefined {
    for (const extension of this.#attached) {
      if (extension.vet === undefined || copy.parse() instanceof Refusal) continue;
      const staleness = this.#guard(extension.tag, () => extension.vet?.(copy.contact));
      if (staleness === 'ended' || staleness === 'doubtful') return staleness;
    }
    return undefined;
  }

  hasListOf(node: ContactId): boolean {
    return this.#attached.some((extension) => this.#guard(extension.tag, () => extension.covers?.(node)));
  }

  #ask(method: 'find' | 'latest' | 'withheld', id: ContactId): EncodedContact | undefined {
    for (const extension of this.#attached) {
      if (extension[method] === undefined) continue;
      const contact = this.#guard(extension.tag, () => extension[method]?.(id));
      const encoded = contact === undefined ? undefined : encodedAs(id, contact);
      if (encoded !== undefined) return encoded;
    }
    return undefined;
  }

  /** The parts for our HELLO. */
  greeting(isForTwin = false): readonly Part[] | undefined {
    return this.#collect(limits.greetingBytes, (extension) =>
      isForTwin ? extension.twinGreeting?.() : extension.greeting?.(),
    );
  }

  get meetsTwins(): boolean {
    return this.#attached.some(({ metTwin }) => metTwin !== undefined);
  }

  metTwin(session: Session): void {
    const { contact } = session.peer as EncodedContact;
    for (const extension of this.#attached)
      this.#guard(extension.tag, () => extension.metTwin?.(contact, this.#greetingOf(session, extension)));
  }

  greeted(session: Session, parts: readonly Part[]): void {
    this.#greetings.set(session, parts);
  }

  /** Piggybacks the outgoing bytes of each extension that has no part in `message.extra` yet. */
  fill<Message extends Request | Reply>(message: Message, session: Session): Message {
    if (message.type === 'error') return message;
    const { extra = [] } = message as Carrier;
    const room = roomBeside(message as Carrier) - extra.reduce((sum, [, bytes]) => sum + bytes.length, 0);
    const peer = session.peer as EncodedContact;
    const others = this.#collect(Math.min(room, limits.extensionBytes), (extension, budget) =>
      extra.some(([tag]) => tag === extension.tag) || ignoresVisit(extension, session)
        ? undefined
        : extension.outgoing(peer.contact, budget),
    );
    return others === undefined ? message : { ...message, extra: [...extra, ...others] };
  }

  /** Delivers the parts of a request, and sends the reply with the answers of the extensions. */
  answer(session: Session, reply: Reply, parts: readonly Part[]): void {
    if (reply.type === 'error') return session.send(reply);
    let room = roomBeside(reply);
    const answers = parts.map(([tag, bytes]) => this.#hear(session, tag, bytes, true, room));
    const send = (answers: readonly (Uint8Array | undefined)[]) => {
      const extra: Part[] = [];
      for (const [i, answer] of answers.entries()) {
        const [tag] = parts[i] as Part;
        if (answer === undefined || !this.#isWithin(room, tag, answer)) continue;
        room -= answer.length;
        extra.push([tag, answer]);
      }
      session.send(extra.length === 0 ? reply : { ...reply, extra });
    };
    if (answers.some((answer) => answer instanceof Promise)) void Promise.all(answers).then(send);
    else send(answers as readonly (Uint8Array | undefined)[]);
  }

  /** Delivers the parts of a reply. */
  hear(session: Session, parts: readonly Part[]): void {
    for (const [tag, bytes] of parts) void this.#hear(session, tag, bytes, false, 0);
  }

  opened(session: Session): void {
    this.#notify(session, (hooks, peer) => hooks.opened?.(peer, this.#greetingOf(session, hooks)));
  }

  closed(session: Session): void {
    const how = endOf(session);
    if (session.isProved) this.#notify(session, (hooks, peer) => hooks.closed?.(peer, how));
  }

  /** Calls a hook of each extension in a microtask, so that the pool has indexed the session by then. */
  #notify(session: Session, call: (hooks: Extension, peer: Contact) => void): void {
    if (this.isEmpty) return;
    const { contact } = session.peer as EncodedContact;
    microtask(() => {
      for (const extension of this.#attached)
        if (!ignoresVisit(extension, session)) this.#guard(extension.tag, () => call(extension, contact));
    });
  }

  /** Waits up to limits.lastWordMs for the `closing` hooks. `undefined` if none returns a promise. */
  closing(alarms: Alarms, isLeaving: boolean): Promise<void> | undefined {
    const results = this.#attached.map((extension) =>
      this.#guard(extension.tag, () => extension.closing?.(isLeaving)),
    );
    const awaited = results.filter((result) => result instanceof Promise);
    if (awaited.length === 0) return undefined;
    return new Promise((resolve) => {
      void Promise.all(awaited).then(() => resolve());
      alarms.after(limits.lastWordMs, resolve);
    });
  }

  #greetingOf(session: Session, { tag }: Extension): Uint8Array | undefined {
    return this.#greetings.get(session)?.find(([of]) => of === tag)?.[1];
  }

  #hear(session: Session, tag: number, bytes: Uint8Array, isRequest: boolean, budget: number) {
    const extension = this.#attached.find((other) => other.tag === tag);
    const peer = session.peer as EncodedContact;
    return this.#guard(tag, () => extension?.incoming(peer.contact, bytes, isRequest, budget));
  }

  #collect(
    budget: number,
    ask: (extension: Extension, budget: number) => Uint8Array | undefined,
  ): readonly Part[] | undefined {
    let parts: Part[] | undefined;
    let room = budget;
    for (const extension of this.#attached) {
      if (room <= 0) break;
      const { tag } = extension;
      const bytes = this.#guard(tag, () => ask(extension, room));
      if (bytes === undefined || !this.#isWithin(room, tag, bytes)) continue;
      room -= bytes.length;
      parts ??= [];
      parts.push([tag, bytes]);
    }
    return parts;
  }

  #isWithin(room: number, tag: number, bytes: Uint8Array): boolean {
    if (bytes instanceof Uint8Array && bytes.length <= room) return true;
    const got = bytes instanceof Uint8Array ? `${bytes.length} B > ${room} B` : 'no Uint8Array';
    this.#failed(tag, `returned ${got}`);
    return false;
  }

  /** Returns the result of `run`. An exception or a rejection is reported and becomes `undefined`. */
  #guard<Result>(tag: number, run: () => Result): Result | undefined {
    const failed = (cause: unknown) => this.#failed(tag, `threw ${quoteThrown(cause)}`, cause);
    try {
      const result = run();
      return result instanceof Promise ? (result.catch(failed) as Result) : result;
    } catch (cause) {
      return failed(cause);
    }
  }

  #failed(tag: number, what: string, cause?: unknown): undefined {
    this.#onError(new DisgoverError('EXTENSION_FAILED', `the extension of tag ${tag} ${what}`, { cause }));
  }
}

/** The bytes that a message has left for extension parts. It is 0 if its own fields may fill the frame. */
function roomBeside(message: Carrier): number {
  switch (message.type) {
    case 'ping':
      return message.question === undefined && !message.digests?.length ? limits.partsBytes : 0;
    case 'pong':
      return message.confirmation === undefined ? limits.partsBytes - (message.confirmed?.length ?? 0) : 0;
    case 'findNode': {
      const { freshness, share, known = [], has = [] } = message;
      if (isAnnouncing(message) || share?.ids.length) return 0;
      const listBytes = 4 * known.length + DIGEST_HASH_BYTES * has.length;
      return limits.partsBytes - listBytes - ((freshness ?? share) ? limits.envelopeBytes : 0);
    }
    case 'nodes': {
      const { exact, contacts, conflicts, copy, declined } = message;
      let room = limits.frameBytes - 2 * limits.envelopeBytes - (exact?.contact.bytes.length ?? 0);
      for (const { bytes } of contacts) room -= bytes.length + 2;
      for (const { bytes } of conflicts) room -= bytes.length + 2;
      for (const { bytes } of message.gateways ?? []) room -= bytes.length + 2;
      const own = (copy ? limits.envelopeBytes + limits.idBytes : 0) + 2 * (declined?.length ?? 0);
      return Math.max(0, Math.min(room, limits.partsBytes) - own);
    }
  }
}

export function ignoresVisit({ shunsVisits }: Extension, { isVisit }: Session): boolean {
  return isVisit && shunsVisits === true;
}

function endOf({ isGoodbye, endedBy }: Session): SessionEnd {
  if (isGoodbye) return 'goodbye';
  return endedBy !== undefined && BENIGN_CODES.has(endedBy.code) ? 'idle' : 'lost';
}

/** `undefined` if an extension has returned something that is no contact of the id. */
function encodedAs(id: ContactId, contact: Contact): EncodedContact | undefined {
  const encoded = EncodedContact.encode(contact);
  return encoded instanceof EncodedContact && encoded.id === id ? encoded : undefined;
}
