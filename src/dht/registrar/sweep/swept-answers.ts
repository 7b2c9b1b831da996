// Handles the holders' answers during a sweep. Such an answer names previous contacts, but not whether the
// holder has kept them. If that is in doubt, the holder is asked again for the single id.

import type { TransportInfo } from '../../../base/contracts/transport.js';
import { Refusal } from '../../../base/errors.js';
import type { ContactId } from '../../../base/id/contact-id.js';
import { limits } from '../../../base/limits.js';
import type { Abortable } from '../../../base/runtime/abort.js';
import type { EncodedContact } from '../../../base/wire/contact-codec.js';
import { framesOf } from '../../../base/wire/frames.js';
import type { Nodes } from '../../../base/wire/messages.js';
import type { NodesQuery } from '../../../net/rpc/client.js';
import { type AnnounceParts, announce, announceQuery } from '../publish/announce.js';
import { Answers } from '../publish/answers.js';

export interface SweptAnswersParts extends AnnounceParts {
  readonly findNode: (contact: EncodedContact, query: NodesQuery, signal: Abortable) => Promise<Nodes>;
  /** Returns the contact that the arbiter prefers. */
  readonly decide: (incumbent: EncodedContact, candidate: EncodedContact) => EncodedContact;
}

interface Question {
  readonly own: EncodedContact;
  readonly before: EncodedContact;
  readonly from: EncodedContact;
}

interface FormerHost {
  readonly host: TransportInfo;
  readonly contacts: Set<EncodedContact>;
}

export class SweptAnswers {
  readonly #parts: SweptAnswersParts;
  readonly #signal: Abortable;
  readonly #answers: Answers;
  // The conflicts of one region. Bounded by limits.sweepRegionIds times k.
  #questions: Question[] = [];
  // The contacts of one region that a holder has refused. Bounded by limits.sweepRegionIds.
  #refused = new Set<EncodedContact>();
  // Bounded by limits.sweepHosts. Each has at most limits.contactsInAnnounce contacts plus those of a region.
  readonly #formerHosts = new Map<string, FormerHost>();

  constructor(parts: SweptAnswersParts, signal: Abortable) {
    this.#parts = parts;
    this.#signal = signal;
    this.#answers = new Answers(parts, (own, host) => this.#addFormerHost(own, host));
  }

  handle(nodes: Nodes, from: EncodedContact, sent: readonly EncodedContact[]): void {
    if (nodes.conflicts.length === 0) return;
    const byId = new Map<ContactId, EncodedContact>(sent.map((own) => [own.id, own]));
    for (const before of nodes.conflicts) {
      const own = byId.get(before.id);
      // An id that was registered again meanwhile gets its own announce.
      if (own === undefined || this.#parts.contacts.registrations.own(own.id) !== own) continue;
      const parsed = before.parse();
      if (parsed instanceof Refusal) this.#parts.onBadAnswer(from, parsed);
      // If the arbiter prefers our contact or a merge, the holder has stored that, so we need not ask it.
      else if (this.#parts.decide(before, own) !== before)
        this.#answers.handlePrevious(own, before, limits.registrationMs, from);
      else this.#ask({ own, before, from });
      own.forgetParsed(); // saves memory with many registrations
    }
  }

  refused(own: EncodedContact): void {
    this.#refused.add(own);
  }

  /** Resolves the conflicts and refusals of one region. Rejects only when the signal aborts. */
  async settle(): Promise<void> {
    const [questions, refused] = [this.#questions, this.#refused];
    this.#questions = [];
    this.#refused = new Set();
    await this.#forEachLimited(questions, (question) => this.#askAgain(question));
    await this.#forEachLimited([...refused], (own) => announce(own, this.#parts, { signal: this.#signal }));
    for (const { host, contacts } of this.#formerHosts.values())
      if (contacts.size >= limits.contactsInAnnounce) await this.#notifyHost(host, contacts);
  }

  /** Notifies the remaining former hosts. */
  async end(): Promise<void> {
    const hosts = [...this.#formerHosts.values()];
    await this.#forEachLimited(hosts, ({ host, contacts }) => this.#notifyHost(host, contacts));
  }

  #ask(question: Question): void {
    const isAsked = this.#questions.some(
      ({ own, before }) => own === question.own && before.equals(question.before),
    );
    if (!isAsked) this.#questions.push(question);
  }

  async #askAgain({ own, before, from }: Question): Promise<void> {
    const nodes = await this.#parts.findNode(from, announceQuery([own]), this.#signal);
    const isRepeated = nodes.conflicts.some((again) => again.equals(before));
    const conflicts = isRepeated ? nodes.conflicts : [before, ...nodes.conflicts];
    this.#answers.handle(own, { ...nodes, conflicts }, from);
  }

  #addFormerHost(own: EncodedContact, host: TransportInfo): void {
    const key = JSON.stringify(host);
    const former = this.#formerHosts.get(key) ?? { host, contacts: new Set() };
    if (this.#formerHosts.size >= limits.sweepHosts && !this.#formerHosts.has(key)) return;
    this.#formerHosts.set(key, former);
    former.contacts.add(own);
  }

  async #notifyHost(host: TransportInfo, contacts: Set<EncodedContact>): Promise<void> {
    const frames = [...framesOf(contacts)];
    contacts.clear();
    for (const frame of frames) await this.#parts.notifyHost(host, announceQuery(frame), this.#signal);
  }

  /** Runs a limited number of items at once. Failures are ignored, since the next republish retries them. */
  async #forEachLimited<Item>(items: readonly Item[], run: (item: Item) => Promise<unknown>): Promise<void> {
    const rest = items.values();
    const worker = async () => {
      for (const item of rest) await run(item).catch(() => this.#signal.throwIfAborted());
    };
    await Promise.all(Array.from({ length: limits.announcesAtOnce }, worker));
  }
}
