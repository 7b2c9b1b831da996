// Hand-over moves replicas to new holders when nodes join and leave, so that contacts survive churn. A holder
// stores a handed-over replica only after the contact's host has confirmed it.

import { contactIdOfBytes } from '../../base/id/contact-id.js';
import { isClaimOf } from '../../base/wire/claims.js';
import type { EncodedContact } from '../../base/wire/contact-codec.js';
import type { Claim, HandedOver } from '../../base/wire/messages.js';
import type { RpcClient } from '../../net/rpc/client.js';
import type { SessionPool } from '../../net/session/session-pool.js';
import type { Contacts } from '../contacts/contacts.js';
import type { Known } from '../contacts/held-contacts.js';
import type { OwnNode } from '../own-node.js';
import type { Routing } from '../routing/routing.js';
import { HandOverReceiver } from './hand-over-receiver.js';
import { HandOverSender, type HandOverSenderParts } from './hand-over-sender.js';
import { SetCompletion, type SetCompletionParts } from './set-completion.js';
import { StaleReplicas } from './stale-replicas.js';

/** The constructor may use only the parts that `Engine` has already created. */
export interface HandOverParts extends HandOverSenderParts, SetCompletionParts {
  readonly self: Pick<OwnNode, 'contact' | 'canDial' | 'isDialOnly'>;
  readonly routing: Pick<Routing, 'closest' | 'isTooFarToHold' | 'known' | 'size'>;
  readonly contacts: Pick<Contacts, 'held' | 'registrations' | 'handedOver'>;
  readonly client: Pick<RpcClient, 'ping' | 'findNode' | 'confirm'>;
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
  readonly #sender: HandOverSender;
  readonly #receiver: HandOverReceiver;
  readonly #staleReplicas: StaleReplicas;
  readonly #sets: SetCompletion;
  readonly #startedAt: number;

  constructor(parts: HandOverParts) {
    this.#parts = parts;
    const { alarms, options, self } = parts;
    const now = () => options.runtime.now();
    this.#startedAt = now();
    this.#sets = new SetCompletion(parts);
    this.#sender = new HandOverSender(parts);
    this.#staleReplicas = new StaleReplicas({
      alarms,
      k: options.k,
      own: self.contact.key,
      held: parts.contacts.held,
      nodes: () => parts.routing.closest(self.contact.key, parts.routing.size),
      onReturned: (stale) => this.#reconfirm(stale),
    });
    this.#receiver = new HandOverReceiver({
      now,
      alarms,
      isWanted: (contact) => this.#isWanted(contact),
      onOffered: (contact) => this.#sets.onOffered(contact),
      confirm: (host, claims) => {
        const afterMark = parts.contacts.held.tombstones.mark;
        return parts.client.confirm(host, self.contact.idBytes, claims, ({ confirmed = [] }, { peer }) => ({
          confirmed,
          host: peer as EncodedContact,
          afterMark,
        }));
      },
      hold: (contact, ttlMs, host, afterMark) => {
        parts.contacts.handedOver(contact, { ttlMs, from: host, announcer: host.id, afterMark });
        this.#sets.onHeld(contact.id);
      },
    });
  }

  /** The number of replicas that wait for their host's confirmation. */
  get unconfirmed(): number {
    return this.#receiver.size;
  }

  /** Called when `node` has said that it is joining the network. */
  joined(node: EncodedContact): void {
    this.#sender.joined(node);
  }

  /** Called when `node` has left the routing table. */
  left(node: EncodedContact): void {
    this.#sender.left(node);
    this.#staleReplicas.reviewSoon();
  }

  /** Called when a node has entered the routing table, or entries may have stopped or resumed answering. */
  onNodesChanged(): void {
    this.#staleReplicas.reviewSoon();
  }

  /** Whether we are among the k closest but our replica is stale. If so, its host is asked soon. */
  isInDoubt(contact: EncodedContact): boolean {
    const { contacts, routing } = this.#parts;
    if (!contacts.held.hasLapsed(contact.id) || routing.isTooFarToHold(contact.key)) return false;
    this.#staleReplicas.reviewSoon();
    return true;
  }

  take(handedOver: readonly HandedOver[]): void {
    this.#receiver.take(handedOver);
  }

  /** Whether the claim matches a registration of this node. New holders ask before they store a replica. */
  isAnnounced(claim: Claim): boolean {
    const own = this.#parts.contacts.registrations.own(contactIdOfBytes(claim.id));
    return own !== undefined && isClaimOf(claim, own);
  }

  /**
   * Opens sessions to our neighbours before we close, so that they get our goodbye and stop counting us as a
   * holder. Returns `undefined` if no session needs opening. The promise never rejects.
   */
  greetNeighbours(): Promise<void> | undefined {
    const { alarms, options, self, routing, contacts, client, pool } = this.#parts;
    const isVisitor = contacts.held.size === 0 && options.runtime.now() - this.#startedAt < VISIT_MS;
    // No routing table has a node that only dials.
    if (isVisitor || self.isDialOnly || routing.size < 2) return undefined;
    const neighbours = routing.closest(self.contact.key, GOODBYE_NODES);
    const unconnected = neighbours.filter((node) => pool.get(node) === undefined);
    if (unconnected.length === 0) return undefined;
    const greeted = Promise.allSettled(unconnected.map((node) => client.ping(node, node.idBytes)));
    return new Promise((resolve) => {
      void greeted.then(() => resolve());
      alarms.after(GOODBYE_MS, resolve);
    });
  }

  close(): void {
    this.#sender.close();
    this.#staleReplicas.close();
    this.#receiver.close();
  }

  /** Asks the host to confirm a stale replica. The replica stays stale if this node cannot dial the host. */
  #reconfirm({ contact, ttlMs }: Known): void {
    const { self, contacts } = this.#parts;
    if (!self.canDial(contact)) return;
    contacts.held.drop(contact);
    this.#receiver.take([{ contact, ttlSeconds: Math.floor(ttlMs / 1_000) }]);
  }

  /** Whether this node is one of the k closest, as far as it knows, and does not hold the contact yet. */
  #isWanted(contact: EncodedContact): boolean {
    const { routing, contacts } = this.#parts;
    return !routing.isTooFarToHold(contact.key) && !contacts.held.has(contact);
  }
}
