// The book of one receiver: the contacts and withdrawals that it has not acknowledged, and the only code that sends them.
//
// `send` packs them into frames. What the receiver misses stays in the backlog, which is sent again after a quarter of a
// second, and then less and less often, down to every 5 seconds. The backlog is given up 3 minutes after its last entry.
//
// Invariant: an id stays in a book until a receipt for its latest state, until nothing is left to send, or until the receiver is
// given up. That state is checked for each frame, so one that has been replaced is never sent.
//
// Memory bounds that. Only limits.backlogs books have a backlog at a time, each with at most MAX_WITHDRAWALS withdrawals. What
// a further receiver misses waits for the id's next placement.

import { DisgoverError } from '../../../../base/errors.ts';
import type { ContactId } from '../../../../base/id/contact-id.ts';
import { invariant } from '../../../../base/invariant.ts';
import { type Abortable, AbortScope } from '../../../../base/runtime/abort.ts';
import type { Alarm, Alarms } from '../../../../base/runtime/alarms.ts';
import { backoffMs } from '../../../../base/runtime/backoff.ts';
import { LatestMap } from '../../../../base/runtime/latest-map.ts';
import { LazyMap } from '../../../../base/runtime/lazy-map.ts';
import type { EncodedContact } from '../../../../base/wire/contact-codec.ts';
import { framesOf, isFull } from '../../../../base/wire/frames.ts';
import type { Nodes } from '../../../../base/wire/messages.ts';
import { times } from '../../../times.ts';
import { type Change, isReached, mustResend, type Receipt, receiptOf, receiptOfError } from './receipt.ts';

export type Contacts = readonly EncodedContact[];

/** Puts a frame on the wire, and reads the conflicts in the response. */
export type Request = (change: Change, frame: Contacts, signal?: Abortable) => Promise<Nodes>;

export interface BookDeps {
  readonly now: () => number;
  readonly alarms: Alarms;
  /** How long the backlog is kept after its last entry. */
  readonly retryForMs: number;
  /** What has to be sent by now in place of this contact or withdrawal, if anything. */
  readonly latestOf: (change: Change, contact: EncodedContact) => EncodedContact | undefined;
  /** Whether one more book may have a backlog. */
  readonly hasRoom: () => boolean;
  readonly onStored?: (frame: Contacts, response: Nodes) => void;
  /** Nothing is under way, and nothing is left. */
  readonly onSettled?: () => void;
}

export const CHANGES = ['withdrawn', 'announced'] as const;

const FIRST_PAUSE_MS = 250;
/** A receiver that limits our rate is alive, so the sender waits for it. These attempts take 8 seconds. */
const RATE_LIMITED_ATTEMPTS = 6;
/** A holder that misses a withdrawal still asks the host before it returns a copy that is 30 seconds old. */
const MAX_WITHDRAWALS = 4_096;

export class Book {
  /** Sends the backlog. */
  request: Request;
  readonly #deps: BookDeps;
  // At most one announced contact for each registration.
  readonly #backlog = {
    announced: new LazyMap<ContactId, EncodedContact>(),
    withdrawn: new LatestMap<ContactId, EncodedContact>(MAX_WITHDRAWALS),
  };
  #runningSends = 0;
  /** The next retry, or the running one. */
  #retry: Alarm | undefined;
  #failedRetries = 0;
  #giveUpAt = 0;

  constructor(request: Request, deps: BookDeps) {
    this.request = request;
    this.#deps = deps;
  }

  get hasBacklog(): boolean {
    return this.#retry !== undefined;
  }

  /** Sends the contacts now, and keeps what the receiver misses. Resolves to the worst receipt, and never rejects. */
  async send(change: Change, contacts: Iterable<EncodedContact>, request = this.request): Promise<Receipt> {
    this.#runningSends++;
    let worst: Receipt = 'stored';
    for (const frame of framesOf(contacts)) {
      const receipt: Receipt = isReached(worst) ? await this.#sendFrame(change, frame, request) : worst;
      if (mustResend(receipt)) this.keep(change, frame);
      worst = worseOf(worst, receipt);
    }
    this.#runningSends--;
    this.#reportIfSettled();
    return worst;
  }

  /** Adds the contacts to the backlog. */
  keep(change: Change, contacts: Contacts): void {
    if (!this.hasBacklog && !this.#deps.hasRoom()) return this.#reportIfSettled();
    for (const contact of contacts) this.#backlog[change].set(contact.id, contact);
    this.#giveUpAt = this.#deps.now() + this.#deps.retryForMs;
    this.#retry ??= this.#retryLater();
  }

  /** Retries now, and begins the backoff anew. Never rejects. */
  async hurry(): Promise<void> {
    this.#failedRetries = 0;
    if (this.#retry === undefined) return;
    this.#retry.cancel();
    await this.#sendBacklog();
  }

  /** Brings each entry of the backlog up to date, and yields those that still have to be sent. */
  *lacking(change: Change): Iterable<EncodedContact> {
    const backlog = this.#backlog[change];
    for (const [id, missed] of backlog) {
      const latest = this.#deps.latestOf(change, missed);
      if (latest === undefined) backlog.delete(id);
      else if (latest !== missed) backlog.set(id, latest);
      if (latest !== undefined) yield latest;
    }
  }

  #retryLater(): Alarm {
    return this.#deps.alarms.after(pauseMsAfter(this.#failedRetries), () => void this.#sendBacklog());
  }

  async #sendBacklog(): Promise<void> {
    const scope = new AbortScope();
    this.#retry = { cancel: () => scope.abort(new DisgoverError('CLOSED', 'the retry is outdated')) };
    await this.#sendUntilMissed(scope);
    if (scope.aborted) return;
    const { announced, withdrawn } = this.#backlog;
    if (announced.size + withdrawn.size > 0 && this.#deps.now() < this.#giveUpAt) {
      this.#failedRetries++;
      this.#retry = this.#retryLater();
      return;
    }
    for (const change of CHANGES) this.#backlog[change].clear();
    this.#retry = undefined;
    this.#failedRetries = 0;
    this.#reportIfSettled();
  }

  async #sendUntilMissed(signal: Abortable): Promise<void> {
    const request: Request = (change, frame) => this.request(change, frame, signal);
    for (const change of CHANGES)
      for (const frame of framesOf(this.lacking(change)))
        if (signal.aborted || mustResend(await this.#sendFrame(change, frame, request))) return;
  }

  /** Sends those of the contacts that are still current, and takes them out of the backlog unless they must be sent again. */
  async #sendFrame(change: Change, contacts: Contacts, request: Request, attempt = 1): Promise<Receipt> {
    const frame = contacts.filter((contact) => this.#deps.latestOf(change, contact) === contact);
    if (frame.length === 0) return 'stored';
    let receipt: Receipt;
    let isAmbiguous: boolean;
    try {
      const response = await request(change, frame);
      receipt = receiptOf(response, change);
      isAmbiguous = change === 'announced' && isFull(response);
      if (receipt === 'stored') this.#deps.onStored?.(frame, response);
    } catch (error) {
      if ((error as DisgoverError).code === 'ERR_RATE_LIMITED' && attempt < RATE_LIMITED_ATTEMPTS) {
        await this.#deps.alarms.sleep(pauseMsAfter(attempt - 1));
        return this.#sendFrame(change, frame, request, attempt + 1);
      }
      receipt = receiptOfError(error);
      isAmbiguous = receipt === 'refused';
    }
    if (isAmbiguous && frame.length > 1) return this.#sendHalves(change, frame, request);
    if (!mustResend(receipt) && this.hasBacklog) this.#strikeOut(change, frame);
    return receipt;
  }

  /** Either the response had no room for all conflicts, or the receiver has refused a contact without saying which. */
  async #sendHalves(change: Change, frame: Contacts, request: Request): Promise<Receipt> {
    const middle = Math.ceil(frame.length / 2);
    const first = await this.#sendFrame(change, frame.slice(0, middle), request);
    if (!isReached(first)) return first;
    return worseOf(first, await this.#sendFrame(change, frame.slice(middle), request));
  }

  #strikeOut(change: Change, frame: Contacts): void {
    const backlog = this.#backlog[change];
    for (const contact of frame) {
      const missed = backlog.get(contact.id);
      if (missed && this.#deps.latestOf(change, missed) === contact) backlog.delete(contact.id);
    }
  }

  #reportIfSettled(): void {
    invariant(
      'what a receiver has missed is due to be sent again',
      () => this.hasBacklog || CHANGES.every((change) => this.#backlog[change].size === 0),
    );
    if (this.#runningSends === 0 && !this.hasBacklog) this.#deps.onSettled?.();
  }
}

function pauseMsAfter(failures: number): number {
  return backoffMs(FIRST_PAUSE_MS, failures, times.redeliveryMs);
}

/** `earlier` has reached the receiver, or equals `later`. */
function worseOf(earlier: Receipt, later: Receipt): Receipt {
  return earlier === 'stored' || !isReached(later) || later === 'deferred' ? later : earlier;
}
