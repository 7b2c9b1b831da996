// Asks nodes whether they are there: entries of the table over any session, newcomers at the address that they name.

import { DisgoverError } from '../../base/errors.js';
import type { ContactId } from '../../base/id/contact-id.js';
import { compareDistance } from '../../base/id/distance.js';
import type { Key } from '../../base/id/key.js';
import { limits } from '../../base/limits.js';
import type { EncodedContact } from '../../base/wire/contact-codec.js';
import { wasNotDialled } from '../../net/session/dial-policy.js';
import type { RoutingParts } from './parts.js';
import { Verifier } from './verifier.js';

/** The routing table, as far as checks read and change it. */
export interface CheckedTable {
  /** The entry of the contact's node. */
  known(contact: EncodedContact): EncodedContact | undefined;
  closest(target: Key, count: number): readonly EncodedContact[];
  /** Whether a contact that another node has named may be asked: it is no entry, and did not fail lately. */
  isCandidate(contact: EncodedContact): boolean;
  /** The node has answered at an address of the contact. */
  add(contact: EncodedContact): void;
  remove(id: ContactId): void;
  /** Asks at the contact's address, unless that was done a moment ago. */
  verify(contact: EncodedContact): void;
  /** The node does not answer at the address that was named for it. `wasAsked`: false where this node did not get to ask. */
  claimFailed(contact: EncodedContact, wasAsked: boolean): void;
}

/** Faults that, beside those of a dial which was not made, say that the node was not asked. */
const NOT_ASKED: ReadonlySet<string> = new Set(['ERR_BUSY', 'ERR_CLOSED']);

export class NodeChecks {
  readonly #parts: RoutingParts;
  readonly #table: CheckedTable;
  /** Checks of entries, and of nodes that may take their place. */
  readonly #entries: Verifier;
  /** Checks of contacts that peers have named. Apart, so that they cannot hold up those of entries. */
  readonly #claims: Verifier;
  // Bounded by limits.verifications.
  readonly #contested = new Set<ContactId>();
  #isClosed = false;

  constructor(parts: RoutingParts, table: CheckedTable) {
    this.#parts = parts;
    this.#table = table;
    const time = { now: () => parts.runtime.now(), alarms: parts.alarms };
    this.#entries = new Verifier({ ...time, atOnce: limits.checksAtOnce, check: (it) => this.#check(it) });
    this.#claims = new Verifier({
      ...time,
      atOnce: limits.claimsAtOnce,
      check: (it) => this.#checkClaim(it),
    });
  }

  /** How many checks wait. */
  get size(): number {
    return this.#entries.size + this.#claims.size;
  }

  /** Asks soon whether an entry, or a node that waits for a place, is there. */
  add(contact: EncodedContact): void {
    this.#entries.add(contact);
  }

  /** Whether the contact is being asked at its address, or waits for that. */
  isClaimPending(contact: EncodedContact): boolean {
    return this.#claims.pending(contact) !== undefined;
  }

  /**
   * Asks at the contact's address, whether the node is known or not. Resolves to the fault where it does not answer there. `undefined` when
   * too many checks wait. `isAtAsker`: the contact names the host that has dialled this node.
   */
  addClaim(contact: EncodedContact, isAtAsker: boolean): Promise<unknown> | undefined {
    return this.#claims.pending(contact) ?? this.#claims.add(contact, isAtAsker);
  }

  /** Cancels the checks of the contact that have not begun. */
  drop(contact: EncodedContact): void {
    this.#entries.drop(contact);
    this.#claims.drop(contact);
  }

  /** Resolves once the contacts that are being asked at their address now have answered, or have not. */
  settled(): Promise<void> {
    return this.#claims.settled();
  }

  /** The arbiter prefers the known contact of a node to the one that it has now. The newcomer wins once the node no longer answers there. */
  async contest(incumbent: EncodedContact, newcomer: EncodedContact): Promise<void> {
    const { id } = incumbent;
    if (this.#contested.has(id) || this.#contested.size >= limits.verifications) return;
    this.#contested.add(id);
    try {
      await this.#parts.peers.pingAddress(incumbent);
    } catch (error) {
      if (this.#isClosed || wasNotAsked(error)) return;
      this.#table.remove(id);
      this.#table.add(newcomer);
    } finally {
      this.#contested.delete(id);
    }
  }

  close(): void {
    this.#isClosed = true;
    this.#entries.close();
    this.#claims.close();
  }

  /** An entry may answer over any session. */
  async #check(contact: EncodedContact): Promise<unknown> {
    const { own, k, peers } = this.#parts;
    if (!this.#table.known(contact)?.equals(contact)) return this.#checkClaim(contact);
    const neighbours = this.#table.closest(own, k);
    try {
      if (neighbours.includes(contact)) await this.#askNeighbour(contact, neighbours);
      else this.#table.add(await peers.ping(contact));
    } catch {
      // The client has counted the failure.
    }
    return undefined;
  }

  /** Neighbours are also asked which nodes they know near this one: a walk home would ask all of them in one minute. */
  async #askNeighbour(neighbour: EncodedContact, neighbours: readonly EncodedContact[]): Promise<void> {
    const { own, k, peers } = this.#parts;
    const furthest = neighbours[k - 1];
    for (const contact of await peers.findNode(neighbour, own)) {
      const isNear = furthest === undefined || compareDistance(own, contact.key, furthest.key) < 0;
      if (isNear && this.#table.isCandidate(contact)) this.#table.verify(contact);
    }
  }

  /** The node must answer at the address in the contact, though its id is known. Resolves to the fault where it does not. */
  async #checkClaim(contact: EncodedContact): Promise<unknown> {
    try {
      this.#table.add(await this.#parts.peers.pingAddress(contact));
      return undefined;
    } catch (error) {
      this.#table.claimFailed(contact, !wasNotAsked(error));
      return error;
    }
  }
}

/** Whether this node did not get to ask, which says nothing of the other one. */
function wasNotAsked(error: unknown): boolean {
  return error instanceof DisgoverError && (wasNotDialled(error) || NOT_ASKED.has(error.code));
}
