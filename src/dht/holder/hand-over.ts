// What holders hand to each other, so that contacts outlive the nodes that hold them. The hosts have the last word on it.

import { contactIdOfBytes } from '../../base/id/contact-id.js';
import type { Alarms } from '../../base/runtime/alarms.js';
import { isClaimOf } from '../../base/wire/claims.js';
import type { EncodedContact } from '../../base/wire/contact-codec.js';
import type { Claim, HandedOver } from '../../base/wire/messages.js';
import type { RpcClient } from '../../net/rpc/client.js';
import type { SessionPool } from '../../net/session/session-pool.js';
import type { Contacts } from '../contacts/contacts.js';
import type { Known } from '../contacts/held-contacts.js';
import type { ResolvedOptions } from '../options.js';
import type { OwnNode } from '../own-node.js';
import type { Routing } from '../routing/routing.js';
import { HandOverReceiver } from './hand-over-receiver.js';
import { HandOverSender } from './hand-over-sender.js';
import { SetCompletion, type SetCompletionParts } from './set-completion.js';
import { StaleReplicas } from './stale-replicas.js';

/** The neighbours of this part in the node. Its constructor may use only those that `Engine` makes earlier. */
export interface HandOverParts extends SetCompletionParts {
  readonly alarms: Alarms;
  readonly options: Pick<ResolvedOptions, 'k' | 'runtime'>;
  readonly self: Pick<OwnNode, 'contact' | 'canDial'>;
  readonly routing: Pick<Routing, 'closest' | 'isTooFarToHold' | 'known' | 'size'>;
  readonly contacts: Pick<Contacts, 'held' | 'registrations' | 'handedOver'>;
  readonly client: Pick<RpcClient, 'ping' | 'findNode' | 'confirm'>;
  readonly pool: Pick<SessionPool, 'get'>;
}

/** What a holder that closes may take to tell its neighbours. */
const GOODBYE_MS = 1_500;
/** How many neighbours are told, also where k is smaller: a table that is full of the dead isolates the nodes that join through it. */
const GREETED = 20;
/** A node that closes earlier, and holds nothing, has come to ask something. */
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
    this.#sender = new HandOverSender({
      now,
      alarms,
      k: options.k,
      own: () => self.contact,
      closest: (key, count) => parts.routing.closest(key, count),
      isKnown: (node) => parts.routing.known(node) !== undefined,
      held: () => parts.contacts.held.entries(),
      // Asked for itself, a node names no others.
      tell: (node, handedOver) =>
        parts.client.findNode(node, { target: { id: node.idBytes }, exactWillDo: true, handedOver }),
    });
    this.#staleReplicas = new StaleReplicas({
      alarms,
      k: options.k,
      own: self.contact.key,
      held: parts.contacts.held,
      nodes: () => parts.routing.closest(self.contact.key, parts.routing.size),
      onReturned: (lapsed) => this.#takeAgain(lapsed),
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

  /** How many contacts wait until their hosts have confirmed them. */
  get unconfirmed(): number {
    return this.#receiver.size;
  }

  /** The node says that it is joining. */
  joined(node: EncodedContact): void {
    this.#sender.joined(node);
  }

  /** The node has left the table. */
  left(node: EncodedContact): void {
    this.#sender.left(node);
    this.#staleReplicas.reviewSoon();
  }

  /** A node has entered the table, or nodes in it may have stopped or begun to answer. */
  onNodesChanged(): void {
    this.#staleReplicas.reviewSoon();
  }

  /** Whether this node looks like a holder of the contact, and has only a lapsed copy. Then the host is asked soon. */
  isInDoubt(contact: EncodedContact): boolean {
    const { contacts, routing } = this.#parts;
    if (!contacts.held.hasLapsed(contact.id) || routing.isTooFarToHold(contact.key)) return false;
    this.#staleReplicas.reviewSoon();
    return true;
  }

  /** Another node says that this one is to hold these. */
  take(handedOver: readonly HandedOver[]): void {
    this.#receiver.take(handedOver);
  }

  /** Whether this node announces what another one was handed as its contact. */
  isAnnounced(claim: Claim): boolean {
    const own = this.#parts.contacts.registrations.own(contactIdOfBytes(claim.id));
    return own !== undefined && isClaimOf(claim, own);
  }

  /**
   * Opens sessions with the neighbours, which hear by them that the node closes: otherwise they would take it for a holder until they ask it.
   * `undefined` where that is not worth it: for a visitor, and where there is nobody to be told of this node. Does not reject.
   */
  greetNeighbours(): Promise<void> | undefined {
    const { alarms, options, self, routing, contacts, client, pool } = this.#parts;
    const isVisitor = contacts.held.size === 0 && options.runtime.now() - this.#startedAt < VISIT_MS;
    if (isVisitor || routing.size < 2) return undefined;
    const neighbours = routing.closest(self.contact.key, GREETED);
    const unheard = neighbours.filter((node) => pool.get(node) === undefined);
    if (unheard.length === 0) return undefined;
    const greeted = Promise.allSettled(unheard.map((node) => client.ping(node, node.idBytes)));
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

  /** Holds the contact again once its host has confirmed it. A contact whose host this node cannot dial stays in doubt. */
  #takeAgain({ contact, ttlMs }: Known): void {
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
