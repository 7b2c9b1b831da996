// Takes what a FIND-NODE announces and withdraws: in parts, between which all else has a turn, so that neither a sweep of thousands nor a flood
// keeps anybody waiting for long.

import { Refusal } from '../../../base/errors.js';
import { limits } from '../../../base/limits.js';
import type { EncodedContact } from '../../../base/wire/contact-codec.js';
import type { FindNode } from '../../../base/wire/messages.js';
import type { Session } from '../../session/session.js';

export interface TakeParts {
  /** Resolves when what the request announces and withdraws can be taken. `undefined` where that is now. */
  ready(request: FindNode, session: Session): Promise<void> | undefined;
  /** Resolves when the next part may be taken. `undefined` where that is now. */
  turn(): Promise<void> | undefined;
  /** Takes an announced contact. Returns what stood here before, where that was another, or why it is refused. */
  announced(
    contact: EncodedContact,
    session: Session,
    afterMark?: number,
  ): EncodedContact | undefined | Refusal;
  withdrawn(contact: EncodedContact, session: Session): Refusal | undefined;
}

/** What stood here before, where that was another; or why the request is refused. */
export type Taken = readonly EncodedContact[] | Refusal;

const PART = limits.contactsInPart;

/** Where it has to wait, nothing more is read of the session meanwhile: what else its node announces waits with the system, and takes no memory. */
export function takeAnnounced(request: FindNode, session: Session, parts: TakeParts): Taken | Promise<Taken> {
  const taking = new Taking(request, session, parts);
  const ready = parts.ready(request, session);
  if (taking.isOver) return ready === undefined ? [] : ready.then(() => []);
  return taking.go(ready) ?? taking.outcome;
}

class Taking {
  readonly #request: FindNode;
  readonly #session: Session;
  readonly #parts: TakeParts;
  readonly #before: EncodedContact[] = [];
  #refusal: Refusal | undefined;
  /** Where the next part begins, in what is withdrawn and then in what is announced. */
  #at = 0;

  constructor(request: FindNode, session: Session, parts: TakeParts) {
    this.#request = request;
    this.#session = session;
    this.#parts = parts;
  }

  get isOver(): boolean {
    const { announced, withdrawn } = this.#request;
    return this.#refusal !== undefined || this.#at >= withdrawn.length + announced.length;
  }

  get outcome(): Taken {
    return this.#refusal ?? this.#before;
  }

  /** As far as it goes without waiting; the rest in the promise. */
  go(ready: Promise<void> | undefined): Promise<Taken> | undefined {
    let turn = ready ?? this.#parts.turn();
    while (turn === undefined) {
      this.#takePart();
      if (this.isOver) return undefined;
      turn = this.#parts.turn();
    }
    return this.#goOn(turn, ready !== undefined);
  }

  async #goOn(first: Promise<void>, isReady: boolean): Promise<Taken> {
    this.#session.pause();
    try {
      await first;
      if (isReady) await this.#parts.turn();
      // A node that has left gets no answer, and announces again.
      while (this.#session.endedBy === undefined) {
        this.#takePart();
        if (this.isOver) break;
        await this.#parts.turn();
      }
    } finally {
      this.#session.resume();
    }
    return this.outcome;
  }

  #takePart(): void {
    const { withdrawn } = this.#request;
    const end = this.#at + PART;
    for (; this.#at < end && !this.isOver; this.#at++) {
      const i = this.#at - withdrawn.length;
      this.#refusal = i < 0 ? this.#takeWithdrawn(this.#at) : this.#takeAnnounced(i);
    }
  }

  #takeWithdrawn(i: number): Refusal | undefined {
    const contact = this.#request.withdrawn[i] as EncodedContact;
    return this.#parts.withdrawn(contact, this.#session)?.within(`withdrawn[${i}]`);
  }

  #takeAnnounced(i: number): Refusal | undefined {
    const contact = this.#request.announced[i] as EncodedContact;
    const outcome = this.#parts.announced(contact, this.#session, this.#request.afterMark);
    // Only its bytes are kept from here on. Parsed, 3 KB of empty lists take 40.
    contact.forgetParsed();
    if (outcome instanceof Refusal) return outcome.within(`announced[${i}]`);
    if (outcome !== undefined) this.#before.push(outcome);
    return undefined;
  }
}
