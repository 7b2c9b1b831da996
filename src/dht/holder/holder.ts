// Stores and removes replicas when other nodes announce and withdraw contacts. The contacts of a new sender
// wait until a dial-back has verified its address.

import { Refusal } from '../../base/errors.js';
import { limits } from '../../base/limits.js';
import type { TickBudget } from '../../base/runtime/tick-budget.js';
import type { EncodedContact } from '../../base/wire/contact-codec.js';
import type { FindNode } from '../../base/wire/messages.js';
import type { Session } from '../../net/session/session.js';
import type { Observed } from '../contacts/contact-rules.js';
import type { Contacts } from '../contacts/contacts.js';
import type { RelayService } from '../relay/relay-service.js';
import type { Reports } from '../reports.js';
import { reachOf } from '../routing/reach.js';
import { AddressVerifier, type AddressVerifierParts } from './address-verifier.js';

export interface HolderParts extends AddressVerifierParts {
  readonly tickBudget: TickBudget;
  readonly contacts: Contacts;
  readonly relayService: Pick<RelayService, 'announced' | 'withdrawn'>;
  readonly reports: Pick<Reports, 'refused'>;
}

type How = 'announced' | 'withdrawn';

/** The id's previous contact if it differs from the announced one, or the reason for a refusal. */
type Outcome = EncodedContact | Refusal | undefined;

/** A running dial-back to a sender. */
interface DialBack {
  readonly done: Promise<void>;
  /** Only the sender's first request waits for the dial-back. Later requests are answered at once. */
  hasWaited: boolean;
  /** The announces and withdrawals that wait for the result. */
  readonly waiting: (readonly [How, EncodedContact, afterMark: number | undefined])[];
}

/** A request waits at most this long for a dial-back, so that its sender does not think that we are dead. */
const ANSWER_MS = 250;

export class Holder {
  readonly #parts: HolderParts;
  readonly #verifier: AddressVerifier;
  // Bounded by limits.verifications and limits.claimsAtOnce.
  readonly #dialBacks = new Map<Session, DialBack>();
  // The size of all waiting contacts. Bounded by limits.announcedWaitingBytes.
  #waitingBytes = 0;

  constructor(parts: HolderParts) {
    this.#parts = parts;
    this.#verifier = new AddressVerifier(parts);
  }

  /** Resolves when the dial-back has ended, or after ANSWER_MS. `undefined` if the request need not wait. */
  ready({ announced, withdrawn }: FindNode, session: Session): Promise<void> | undefined {
    if (announced.length + withdrawn.length === 0) return undefined;
    const { contacts } = this.#parts;
    const { id } = session.peer as EncodedContact;
    // A node may withdraw its own announces without a dial-back.
    const isForeign = (contact: EncodedContact) => {
      const announcer = contacts.held.announcerOf(contact.id);
      return announcer !== undefined && announcer !== id;
    };
    if (announced.length === 0 && !withdrawn.some(isForeign)) return undefined;
    if (!this.#dialBacks.has(session) && this.#verifier.statusOf(session) !== undefined) return undefined;
    const dialBack = this.#dialBacks.get(session) ?? this.#startDialBack(session);
    if (dialBack.hasWaited) return undefined;
    dialBack.hasWaited = true;
    return this.#within(ANSWER_MS, dialBack.done);
  }

  /** Whether the sender's last dial-back has failed. Its announces are then dropped. */
  isUnreached(session: Session): boolean {
    return this.#verifier.isSilent(session);
  }

  announced(contact: EncodedContact, session: Session, afterMark?: number): Outcome {
    const dialBack = this.#dialBacks.get(session);
    if (dialBack !== undefined) return this.#defer(dialBack, 'announced', contact, afterMark);
    return this.#store(contact, session, afterMark);
  }

  withdrawn(contact: EncodedContact, session: Session): Refusal | undefined {
    const dialBack = this.#dialBacks.get(session);
    if (dialBack !== undefined) return this.#defer(dialBack, 'withdrawn', contact);
    return this.#remove(contact, session);
  }

  #store(contact: EncodedContact, session: Session, afterMark?: number): Outcome {
    const observed = this.#observe('announced', contact, session, afterMark);
    if (observed instanceof Refusal) return this.#refused(observed, session);
    if (!observed.isEcho) this.#parts.relayService.announced(contact, session);
    return observed.before?.id === contact.id ? observed.before : undefined;
  }

  #remove(contact: EncodedContact, session: Session): Refusal | undefined {
    const observed = this.#observe('withdrawn', contact, session);
    if (observed instanceof Refusal) return observed;
    this.#parts.relayService.withdrawn(contact, session);
    return undefined;
  }

  #observe(how: How, contact: EncodedContact, session: Session, afterMark?: number): Observed | Refusal {
    const status = this.#verifier.statusOf(session);
    return this.#parts.contacts[how](contact, {
      from: session.peer as EncodedContact,
      isAddressProved: status === 'proved',
      isAddressTaken: status === 'undiallable',
      reach: reachOf(session),
      afterMark,
    });
  }

  /** The refusal to send. A failed dial-back is only logged, or the sender would think that we are broken. */
  #refused(refusal: Refusal, session: Session): Refusal | undefined {
    if (refusal.code !== 'DIAL_FAILED') return refusal;
    if (this.#verifier.statusOf(session) === 'busy')
      return new Refusal('RATE_LIMITED', 'too many sender addresses are being verified');
    this.#parts.reports.refused(session.remote, refusal);
    return undefined;
  }

  #startDialBack(session: Session): DialBack {
    const done = this.#verifier.verify(session).then(() => this.#applyWaiting(session));
    const dialBack: DialBack = { done, hasWaited: false, waiting: [] };
    this.#dialBacks.set(session, dialBack);
    return dialBack;
  }

  /** Applies the waiting contacts in their order of arrival, one batch at a time. */
  async #applyWaiting(session: Session): Promise<void> {
    const { waiting } = this.#dialBacks.get(session) as DialBack;
    while (waiting.length > 0) {
      await this.#parts.tickBudget.next();
      for (const [how, contact, afterMark] of waiting.splice(0, limits.contactsInPart)) {
        this.#waitingBytes -= contact.bytes.length;
        const outcome =
          how === 'announced' ? this.#store(contact, session, afterMark) : this.#remove(contact, session);
        if (outcome instanceof Refusal) this.#parts.reports.refused(session.remote, outcome);
        contact.forgetParsed();
      }
    }
    this.#dialBacks.delete(session);
  }

  #defer(dialBack: DialBack, how: How, contact: EncodedContact, afterMark?: number): Refusal | undefined {
    if (this.#waitingBytes + contact.bytes.length > limits.announcedWaitingBytes)
      return new Refusal('RATE_LIMITED', 'too many contacts wait for address verification');
    this.#waitingBytes += contact.bytes.length;
    dialBack.waiting.push([how, contact, afterMark]);
    return undefined;
  }

  #within(ms: number, done: Promise<void>): Promise<void> {
    return new Promise((resolve) => {
      const alarm = this.#parts.alarms.after(ms, resolve);
      void done.then(() => {
        alarm.cancel();
        resolve();
      });
    });
  }
}
