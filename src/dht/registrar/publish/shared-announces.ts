// Announces contacts whose holders are already known, because they have just voted on the contacts' claims. It needs no
// lookup, and contacts that are announced together share one request to each holder.
//
// It handles only the usual case. If a holder refuses, is closing or knows of another holder, or if too few respond,
// the contact takes the ordinary way of `announce.ts`, which also replaces holders.

import { isContactRefused } from '../../../base/errors.js';
import { provesExit } from '../../../base/evidence.js';
import type { ContactId } from '../../../base/id/contact-id.js';
import { compareDistance } from '../../../base/id/distance.js';
import { prefixOf } from '../../../base/id/prefix.js';
import { microtask } from '../../../base/microtask.js';
import { type Abortable, AbortScope } from '../../../base/runtime/abort.js';
import type { EncodedContact } from '../../../base/wire/contact-codec.js';
import { framesOf, isFull } from '../../../base/wire/frames.js';
import type { SweepDeps } from '../sweep/sweep.js';
import { ackLevelOf } from './acks.js';
import { announceQuery } from './announce.js';
import { Answers, type AnswersDeps } from './answers.js';

type SharedAnnouncesDeps = AnswersDeps & Pick<SweepDeps, 'findNode' | 'lookupRunner'>;

interface Announce {
  readonly holders: readonly EncodedContact[];
  readonly signal: Abortable;
  readonly resolve: (isDone: boolean) => void;
  /** The holders that have not responded yet. */
  pending: number;
  acks: number;
  isUnusual: boolean;
}

/** What a holder has made of a request. */
type Outcome = 'acked' | 'missed' | 'unusual';

export class SharedAnnounces {
  readonly #deps: SharedAnnouncesDeps;
  // Emptied in the next microtask.
  #queued: Map<EncodedContact, Announce> | undefined;

  constructor(deps: SharedAnnouncesDeps) {
    this.#deps = deps;
  }

  /** Resolves to whether enough holders have the contact, and nothing calls for an ordinary announce. Never rejects. */
  send(contact: EncodedContact, holders: readonly EncodedContact[], signal: Abortable): Promise<boolean> {
    return new Promise((resolve) => {
      if (this.#queued === undefined) microtask(() => this.#flush());
      this.#queued ??= new Map();
      this.#queued.set(contact, {
        holders,
        signal,
        resolve,
        pending: holders.length,
        acks: 0,
        isUnusual: false,
      });
    });
  }

  #flush(): void {
    const announces = this.#queued as Map<EncodedContact, Announce>;
    const byHolder = new Map<ContactId, { holder: EncodedContact; contacts: EncodedContact[] }>();
    this.#queued = undefined;
    for (const [contact, { holders, signal, resolve }] of announces) {
      if (signal.aborted) resolve(false);
      for (const holder of signal.aborted ? [] : holders) {
        const entry = byHolder.get(holder.id) ?? { holder, contacts: [] };
        byHolder.set(holder.id, entry);
        entry.contacts.push(contact);
      }
    }
    const answers = new Answers(this.#deps);
    for (const { holder, contacts } of byHolder.values())
      for (const frame of framesOf(contacts)) {
        const { holders, signal } = announces.get(frame[0] as EncodedContact) as Announce;
        const sent = this.#sendFrame(
          holder,
          frame,
          holders,
          answers,
          frame.length > 1 ? new AbortScope() : signal,
        );
        void sent.then((outcome) => {
          for (const contact of frame)
            this.#count(contact, announces.get(contact) as Announce, holder, outcome);
        });
      }
  }

  /** The request targets the first contact, so that the response names any holder of it that we have missed. */
  async #sendFrame(
    holder: EncodedContact,
    frame: readonly EncodedContact[],
    holdersOfFirst: readonly EncodedContact[],
    answers: Answers,
    signal: Abortable,
  ): Promise<Outcome> {
    const known = holdersOfFirst.map(({ key }) => prefixOf(key));
    try {
      const response = await this.#deps.findNode(holder, { ...announceQuery(frame), known }, signal);
      if (frame.length > 1) answers.handleBatch(response, holder, frame);
      else answers.handleSingle(response, holder, frame[0] as EncodedContact);
      const [{ key }, furthest] = [frame[0], holdersOfFirst.at(-1)] as [EncodedContact, EncodedContact];
      const hasRoom = holdersOfFirst.length < this.#deps.lookupRunner.replicas;
      const isHolder = (node: EncodedContact) => hasRoom || compareDistance(key, node.key, furthest.key) < 0;
      const isUnusual = response.unsure === 'closing' || response.contacts.some(isHolder) || isFull(response);
      return isUnusual ? 'unusual' : 'acked';
    } catch (error) {
      return isContactRefused(error) || provesExit(error) ? 'unusual' : 'missed';
    }
  }

  #count({ id }: EncodedContact, announce: Announce, holder: EncodedContact, outcome: Outcome): void {
    if (outcome === 'acked') announce.acks++;
    else if (outcome === 'unusual') announce.isUnusual = true;
    else if (!announce.signal.aborted) this.#deps.redelivery.toHolder(holder, id);
    if (--announce.pending > 0) return;
    announce.resolve(!announce.isUnusual && ackLevelOf(announce.acks, announce.holders.length) === 'enough');
  }
}
