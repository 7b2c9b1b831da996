// Hand-over moves replicas to new holders when nodes join and leave, so that contacts survive churn. A holder
// stores a handed-over replica only after the contact's host has confirmed it.

import { contactIdOfBytes } from '../../base/id/contact-id.js';
import { isClaimOf } from '../../base/wire/claims.js';
import type { EncodedContact } from '../../base/wire/contact-codec.js';
import type { Claim } from '../../base/wire/messages.js';
import type { SessionPool } from '../../net/session/session-pool.js';
import type { HostChecks } from '../confirm/host-checks.js';
import { HandOverReceiver } from './hand-over-receiver.js';
import { HandOverSender, type HandOverSenderParts } from './hand-over-sender.js';
import { MAYBE_DEAD } from './holder.js';
import { SetCompletion, type SetCompletionParts } from './set-completion.js';

/** The constructor may use only the parts that `Engine` has already created. */
export interface HandOverParts extends HandOverSenderParts, SetCompletionParts {
  readonly hostChecks: Pick<HostChecks, 'ask'>;
  readonly pool: Pick<SessionPool, 'get'>;
}

/** How long a closing node may take to connect to its neighbours. */
const GOODBYE_MS = 1_500;
/** How many neighbours learn that we close. Even with a small k it is 20: dead entries isolate newcomers. */
const GOODBYE_NODES = 20;
/** A node that closes within this time and holds nothing was only a short-lived client. */
const VISIT_MS = 30_000;

export class HandOver {
  readonly #parts: HandOverParts;
  readonly sender: HandOverSender;
  readonly receiver: HandOverReceiver;
  readonly #sets: SetCompletion;
  readonly #startedAt: number;

  constructor(parts: HandOverParts) {
    this.#parts = parts;
    const { alarms, options } = parts;
    const now = () => options.runtime.now();
    this.#startedAt = now();
    this.#sets = new SetCompletion(parts);
    this.sender = new HandOverSender(parts);
    this.receiver = new HandOverReceiver({
      now,
      alarms,
      heldBytes: options.heldBytes,
      isWanted: (contact) => this.#isWanted(contact),
      onOffered: (contact) => this.#sets.onOffered(contact),
      ask: (copy) => parts.hostChecks.ask(copy),
      hold: (copy) => {
        parts.contacts.replicas.handedOver(copy);
        this.#sets.onHeld(copy.contact.id);
      },
    });
  }

  /** Whether the claim matches a registration of this node that no other contact outranks. */
  isAnnounced(claim: Claim): boolean {
    const { registrations } = this.#parts.contacts;
    const own = registrations.own(contactIdOfBytes(claim.id));
    const rival = own && registrations.rival(own.id);
    return own !== undefined && (rival === undefined || rival.isMerge === true) && isClaimOf(claim, own);
  }

  /**
   * Opens sessions to our neighbours before we close, so that they get our goodbye and stop counting us as a
   * holder. Returns `undefined` if no session needs opening. The promise never rejects.
   */
  greetNeighbours(): Promise<unknown> | undefined {
    const { alarms, options, self, routing, contacts, client, pool } = this.#parts;
    const isVisitor = contacts.held.size === 0 && options.runtime.now() - this.#startedAt < VISIT_MS;
    // No routing table has a node that only dials.
    if (isVisitor || self.isDialOnly || routing.size < 2) return undefined;
    const neighbours = routing.closest(self.contact.key, GOODBYE_NODES);
    const unconnected = neighbours.filter((node) => pool.get(node) === undefined);
    if (unconnected.length === 0) return undefined;
    const greeted = Promise.allSettled(unconnected.map((node) => client.ping(node, node.idBytes)));
    return Promise.race([greeted, alarms.sleep(GOODBYE_MS)]);
  }

  close(): void {
    this.sender.close();
    this.receiver.close();
  }

  /** Whether this node may be one of the k closest, and does not hold the contact yet. */
  #isWanted(contact: EncodedContact): boolean {
    const { routing, contacts } = this.#parts;
    return !routing.isTooFarToHold(contact.key, undefined, MAYBE_DEAD) && !contacts.held.has(contact);
  }
}
