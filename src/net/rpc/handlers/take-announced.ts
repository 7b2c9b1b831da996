// Stores the contacts that a FIND-NODE announces and withdraws. It works in batches and yields between them,
// so that neither a large republish nor a flood blocks the event loop.

import { Refusal } from '../../../base/errors.js';
import { limits } from '../../../base/limits.js';
import type { EncodedContact } from '../../../base/wire/contact-codec.js';
import type { FindNode } from '../../../base/wire/messages.js';
import type { Session } from '../../session/session.js';

export interface TakeParts {
  /** Returns `undefined` if the request may be processed now, or else a promise to wait for. */
  ready(request: FindNode, session: Session): Promise<void> | undefined;
  /** Returns `undefined` if the next batch may be processed now, or else a promise to wait for. */
  turn(): Promise<void> | undefined;
  /** Stores an announced contact. Returns the other contacts of its id, or a Refusal. */
  announced(contact: EncodedContact, session: Session, request: FindNode): Taken;
  withdrawn(contact: EncodedContact, session: Session, request: FindNode): Refusal | undefined;
}

/** The other contacts of the announced ids, or the refusal of the request. */
export type Taken = readonly EncodedContact[] | Refusal;

/** Stores the request's contacts. While the work waits, the session is paused (backpressure). */
export function takeAnnounced(request: FindNode, session: Session, parts: TakeParts): Taken | Promise<Taken> {
  const intake = new BatchedIntake(request, session, parts);
  const ready = parts.ready(request, session);
  if (intake.isDone) return ready === undefined ? [] : ready.then(() => []);
  return intake.run(ready) ?? intake.outcome;
}

class BatchedIntake {
  readonly #request: FindNode;
  readonly #session: Session;
  readonly #parts: TakeParts;
  readonly #before: EncodedContact[] = [];
  #refusal: Refusal | undefined;
  /** The index of the next contact. The withdrawn contacts come first, then the announced ones. */
  #at = 0;

  constructor(request: FindNode, session: Session, parts: TakeParts) {
    this.#request = request;
    this.#session = session;
    this.#parts = parts;
  }

  get isDone(): boolean {
    const { announced, withdrawn } = this.#request;
    return this.#refusal !== undefined || this.#at >= withdrawn.length + announced.length;
  }

  get outcome(): Taken {
    return this.#refusal ?? this.#before;
  }

  /** Runs synchronously as far as possible. Returns a promise if it has to wait. */
  run(ready: Promise<void> | undefined): Promise<Taken> | undefined {
    let turn = ready ?? this.#parts.turn();
    while (turn === undefined) {
      this.#takeBatch();
      if (this.isDone) return undefined;
      turn = this.#parts.turn();
    }
    return this.#runPaused(turn, ready !== undefined);
  }

  async #runPaused(first: Promise<void>, hasWaited: boolean): Promise<Taken> {
    this.#session.pause();
    try {
      await first;
      if (hasWaited) await this.#parts.turn();
      // Stop if the session has ended. The peer gets no reply, so it will announce again.
      while (this.#session.endedBy === undefined) {
        this.#takeBatch();
        if (this.isDone) break;
        await this.#parts.turn();
      }
    } finally {
      this.#session.resume();
    }
    return this.outcome;
  }

  #takeBatch(): void {
    const { withdrawn } = this.#request;
    const end = this.#at + limits.contactsInPart;
    for (; this.#at < end && !this.isDone; this.#at++) {
      const i = this.#at - withdrawn.length;
      this.#refusal = i < 0 ? this.#takeWithdrawn(this.#at) : this.#takeAnnounced(i);
    }
  }

  #takeWithdrawn(i: number): Refusal | undefined {
    const contact = this.#request.withdrawn[i] as EncodedContact;
    return this.#parts.withdrawn(contact, this.#session, this.#request)?.within(`withdrawn[${i}]`);
  }

  #takeAnnounced(i: number): Refusal | undefined {
    const contact = this.#request.announced[i] as EncodedContact;
    const outcome = this.#parts.announced(contact, this.#session, this.#request);
    // Keep only the bytes: 3 KB of empty arrays take 40 KB when parsed.
    contact.forgetParsed();
    if (outcome instanceof Refusal) return outcome.within(`announced[${i}]`);
    this.#before.push(...outcome);
    return undefined;
  }
}
