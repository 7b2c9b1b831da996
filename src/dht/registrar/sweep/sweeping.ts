// Announces and withdraws many registrations together. A node that nobody can dial, a page for instance, tells its relays one by one.

import type { ContactId } from '../../../base/id/contact-id.js';
import { limits } from '../../../base/limits.js';
import type { Abortable } from '../../../base/runtime/abort.js';
import { TickBudget } from '../../../base/runtime/tick-budget.js';
import type { OnSwept } from '../announce-queue.js';
import type { AnnounceParts } from '../publish/announce.js';
import type { RegistrarParts } from '../registrar.js';
import { Sweep, type SweepParts, type SweepTask } from './sweep.js';
import { SweptAnswers, type SweptAnswersParts } from './swept-answers.js';

/** From here on a sweep asks less than one announce after the other does. */
const IDS_IN_REGION = 2;

export class Sweeping {
  readonly #parts: RegistrarParts;
  readonly #deps: SweepParts & SweptAnswersParts;
  /** A region in one turn of the event loop: a thousand callers go on then, and the next region is told. */
  readonly #settling: TickBudget;

  constructor(parts: RegistrarParts, deps: AnnounceParts) {
    this.#parts = parts;
    const { alarms, arbitration, options, reports } = parts;
    this.#settling = new TickBudget(options.runtime, 1);
    this.#deps = {
      ...deps,
      runtime: options.runtime,
      alarms,
      findNode: (contact, query, signal) => parts.findNode(contact, query, { signal }),
      decide: (incumbent, candidate) => arbitration.decide(incumbent, candidate),
      count: (what) => reports.count(what),
    };
  }

  /** Whether so many ids cost fewer requests in a sweep: where its regions have two of them and more. */
  isWorth(count: number): boolean {
    const { options, self, routing } = this.#parts;
    // Where a node walks several networks at once, each has holders of its own.
    const isOneNetwork = options.transports.length === 1;
    if (count <= limits.announcesAtOnce || !isOneNetwork || self.isDialOnly) return false;
    return count * options.k >= IDS_IN_REGION * routing.networkSize;
  }

  /** @throws the signal's reason. */
  async announce(ids: readonly ContactId[], onSwept: OnSwept, signal: Abortable): Promise<void> {
    const { contacts } = this.#deps;
    const answers = new SweptAnswers(this.#deps, signal);
    const task: SweepTask = {
      how: 'announced',
      ids,
      isOwn: (id) => contacts.hosted(id) !== undefined,
      contactOf: (id) => contacts.registrations.own(id),
      onAnswer: (nodes, from, told) => answers.hear(nodes, from, told),
      onRefused: (own) => answers.refused(own),
      onSwept: async (swept, ackLevel) => {
        await answers.settle();
        await this.#settling.next();
        onSwept(swept, ackLevel);
      },
    };
    await new Sweep(task, this.#deps, signal).run();
    await answers.end();
  }

  /** @throws the signal's reason. */
  withdraw(
    contactOf: SweepTask['contactOf'],
    ids: readonly ContactId[],
    onSwept: OnSwept,
    signal: Abortable,
  ): Promise<void> {
    const task: SweepTask = {
      how: 'withdrawn',
      ids,
      isOwn: (id) => this.#deps.contacts.hosted(id) !== undefined,
      contactOf,
      onAnswer: () => {},
      onRefused: () => {},
      onSwept: async (swept, ackLevel) => {
        await this.#settling.next();
        onSwept(swept, ackLevel);
      },
    };
    return new Sweep(task, this.#deps, signal).run();
  }
}
