// This node as a holder: what other nodes announce and withdraw here. It is observed once the sender has answered at its address.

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

/** The neighbours of this part in the node. Its constructor may use only those that `Engine` makes earlier. */
export interface HolderParts extends AddressVerifierParts {
  readonly tickBudget: TickBudget;
  readonly contacts: Contacts;
  readonly relayService: Pick<RelayService, 'announced' | 'withdrawn'>;
  readonly reports: Pick<Reports, 'refused'>;
}

type How = 'announced' | 'withdrawn';

/** A sender that is being asked at its address. */
interface Asked {
  readonly done: Promise<void>;
  /** One of its requests has waited for that: the others are answered at once. */
  hasWaited: boolean;
  /** What it has said since it was answered. */
  readonly waiting: (readonly [How, EncodedContact, afterMark: number | undefined])[];
}

/** A request is answered within this, so that its sender does not take the node for dead. What it says counts later. */
const ANSWER_MS = 250;

export class Holder {
  readonly #parts: HolderParts;
  readonly #senders: AddressVerifier;
  // Bounded by limits.verifications and limits.claimsAtOnce.
  readonly #asked = new Map<Session, Asked>();
  // Of all contacts that wait. Bounded by limits.announcedWaitingBytes.
  #waitingBytes = 0;

  constructor(parts: HolderParts) {
    this.#parts = parts;
    this.#senders = new AddressVerifier(parts);
  }

  /** Resolves when the request can be judged, or has to be answered. `undefined` where that is now. */
  ready({ announced, withdrawn }: FindNode, session: Session): Promise<void> | undefined {
    if (announced.length + withdrawn.length === 0) return undefined;
    const { contacts } = this.#parts;
    const { id } = session.peer as EncodedContact;
    // A node may withdraw what it has announced itself, wherever it is now.
    const isForeign = (contact: EncodedContact) => {
      const announcer = contacts.held.announcerOf(contact.id);
      return announcer !== undefined && announcer !== id;
    };
    if (announced.length === 0 && !withdrawn.some(isForeign)) return undefined;
    if (!this.#asked.has(session) && this.#senders.whereabouts(session) !== undefined) return undefined;
    const asked = this.#asked.get(session) ?? this.#ask(session);
    if (asked.hasWaited) return undefined;
    asked.hasWaited = true;
    return this.#within(ANSWER_MS, asked.done);
  }

  /** Whether the sender did not answer at its address when it was last asked there: nothing that it announces is held. */
  isUnreached(session: Session): boolean {
    return this.#senders.isSilent(session);
  }

  /** What stood here before, where it was another contact; or why it is refused. */
  announced(
    contact: EncodedContact,
    session: Session,
    afterMark?: number,
  ): EncodedContact | Refusal | undefined {
    const asked = this.#asked.get(session);
    if (asked !== undefined) return this.#wait(asked, 'announced', contact, afterMark);
    return this.#announced(contact, session, afterMark);
  }

  #announced(
    contact: EncodedContact,
    session: Session,
    afterMark?: number,
  ): EncodedContact | Refusal | undefined {
    const observed = this.#observe('announced', contact, session, afterMark);
    if (observed instanceof Refusal) return this.#refused(observed, session);
    if (!observed.isEcho) this.#parts.relayService.announced(contact, session);
    return observed.before?.id === contact.id ? observed.before : undefined;
  }

  /** Nothing, or why it is refused. */
  withdrawn(contact: EncodedContact, session: Session): Refusal | undefined {
    const asked = this.#asked.get(session);
    return asked === undefined ? this.#withdrawn(contact, session) : this.#wait(asked, 'withdrawn', contact);
  }

  #withdrawn(contact: EncodedContact, session: Session): Refusal | undefined {
    const observed = this.#observe('withdrawn', contact, session);
    if (observed instanceof Refusal) return observed;
    this.#parts.relayService.withdrawn(contact, session);
    return undefined;
  }

  #observe(how: How, contact: EncodedContact, session: Session, afterMark?: number): Observed | Refusal {
    const whereabouts = this.#senders.whereabouts(session);
    return this.#parts.contacts[how](contact, {
      from: session.peer as EncodedContact,
      isAddressProved: whereabouts === 'proved',
      isAddressTaken: whereabouts === 'unasked',
      reach: reachOf(session),
      afterMark,
    });
  }

  /** A sender that does not answer at its address is told nothing: it would take this node for one that does not work. */
  #refused(refusal: Refusal, session: Session): Refusal | undefined {
    if (refusal.code !== 'DIAL_FAILED') return refusal;
    if (this.#senders.whereabouts(session) === 'busy')
      return new Refusal('RATE_LIMITED', 'too many senders to be asked at their address');
    this.#parts.reports.refused(session.remote, refusal);
    return undefined;
  }

  #ask(session: Session): Asked {
    const done = this.#senders.ask(session).then(() => this.#judge(session));
    const asked: Asked = { done, hasWaited: false, waiting: [] };
    this.#asked.set(session, asked);
    return asked;
  }

  /** In the order in which it was said, a part at a time. */
  async #judge(session: Session): Promise<void> {
    const { waiting } = this.#asked.get(session) as Asked;
    while (waiting.length > 0) {
      await this.#parts.tickBudget.next();
      for (const [how, contact, afterMark] of waiting.splice(0, limits.contactsInPart)) {
        this.#waitingBytes -= contact.bytes.length;
        const outcome =
          how === 'announced'
            ? this.#announced(contact, session, afterMark)
            : this.#withdrawn(contact, session);
        if (outcome instanceof Refusal) this.#parts.reports.refused(session.remote, outcome);
        contact.forgetParsed();
      }
    }
    this.#asked.delete(session);
  }

  #wait(asked: Asked, how: How, contact: EncodedContact, afterMark?: number): Refusal | undefined {
    if (this.#waitingBytes + contact.bytes.length > limits.announcedWaitingBytes)
      return new Refusal(
        'RATE_LIMITED',
        'too many contacts of senders that are being asked at their address',
      );
    this.#waitingBytes += contact.bytes.length;
    asked.waiting.push([how, contact, afterMark]);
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
