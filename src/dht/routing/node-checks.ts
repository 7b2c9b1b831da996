// Liveness checks. A table entry may respond over any session, but a newcomer must respond at its advertised address.

import { asDisgoverError, DisgoverError } from '../../base/errors.js';
import type { ContactId } from '../../base/id/contact-id.js';
import { limits } from '../../base/limits.js';
import type { EncodedContact } from '../../base/wire/contact-codec.js';
import { wasNotDialled } from '../../net/session/dial-policy.js';
import type { RoutingDeps } from './deps.js';
import { Verifier } from './verifier.js';

/** The operations of `Routing` that the checks need. `Routing` documents them. */
export interface CheckedTable {
  known(contact: EncodedContact): EncodedContact | undefined;
  isNeighbour(contact: EncodedContact): boolean;
  newNeighbours(named: readonly EncodedContact[]): readonly EncodedContact[];
  add(contact: EncodedContact): void;
  remove(id: ContactId): void;
  verify(contact: EncodedContact): void;
  addressCheckFailed(contact: EncodedContact, wasAsked: boolean, isReplaced: boolean): void;
}

/** Local errors: the request was never sent. */
const NOT_ASKED: ReadonlySet<string> = new Set(['ERR_BUSY', 'ERR_CLOSED']);

export class NodeChecks {
  readonly #deps: RoutingDeps;
  readonly #table: CheckedTable;
  /** Checks of table entries, and of nodes that wait to enter the table. */
  readonly #entries: Verifier;
  /** Checks of unverified addresses. A separate queue keeps them from delaying the other checks. */
  readonly #unverified: Verifier;
  // The nodes whose old address `contest` is pinging: at most limits.verifications.
  readonly #contested = new Set<ContactId>();
  #isClosed = false;

  constructor(deps: RoutingDeps, table: CheckedTable) {
    this.#deps = deps;
    this.#table = table;
    const time = { now: () => deps.runtime.now(), alarms: deps.alarms };
    this.#entries = new Verifier({ ...time, atOnce: limits.checksAtOnce, check: (it) => this.#check(it) });
    this.#unverified = new Verifier({
      ...time,
      atOnce: limits.claimsAtOnce,
      check: (it) => this.#checkAddress(it),
    });
  }

  get size(): number {
    return this.#entries.size + this.#unverified.size;
  }

  /** Whether the address of a node that has dialled us is being checked. */
  get hasUnverified(): boolean {
    return !this.#unverified.isIdle;
  }

  /** Queues a check of a table entry, or of a node that waits to enter the table. */
  add(contact: EncodedContact): void {
    this.#entries.add(contact);
  }

  /** Queues a check of the contact's address; see `Verifier.add`. Resolves to the error if it fails. */
  addUnverified(contact: EncodedContact, isAtAsker: boolean): Promise<unknown> | undefined {
    // Reuse a pending check: our check can make the node dial us back, which would start another one.
    return this.#unverified.pending(contact) ?? this.#unverified.add(contact, isAtAsker);
  }

  /** Cancels the queued checks of the contact. */
  drop(contact: EncodedContact): void {
    this.#entries.drop(contact);
    this.#unverified.drop(contact);
  }

  /** Resolves when the address checks that are pending now have ended. */
  settled(): Promise<void> {
    return this.#unverified.settled();
  }

  /**
   * Called when a known node appears at a new address, but the arbiter prefers its old contact. Pings the old
   * address, and replaces the table entry with `newcomer` if that fails.
   */
  async checkMovedNode(incumbent: EncodedContact, newcomer: EncodedContact): Promise<void> {
    const { id } = incumbent;
    if (this.#contested.has(id) || this.#contested.size >= limits.verifications) return;
    this.#contested.add(id);
    try {
      await this.#deps.peers.pingAddress(incumbent);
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
    this.#unverified.close();
  }

  /** Asks a node for the nodes near us, and verifies the new ones. Never rejects. */
  async askForNeighbours(contact: EncodedContact): Promise<void> {
    const named = await this.#deps.peers.findNode(contact, this.#deps.own).catch(() => []);
    for (const node of this.#table.newNeighbours(named)) this.#table.verify(node);
  }

  /** Checks that a node is alive. Unless the table has exactly this contact, its address is verified too. */
  async #check(contact: EncodedContact): Promise<unknown> {
    if (!this.#table.known(contact)?.equals(contact)) return this.#checkAddress(contact);
    // Check a neighbour with FIND-NODE instead of PING. The reply also reveals new nodes near us, which
    // spreads the work of looking up our own key over time.
    if (this.#table.isNeighbour(contact)) return this.askForNeighbours(contact);
    try {
      this.#table.add(await this.#deps.peers.ping(contact));
    } catch {
      // The RPC client has already reported the failure to the routing table.
    }
    return undefined;
  }

  /** Adds the node to the table if it answers at the contact's address. Otherwise resolves to the error. */
  async #checkAddress(contact: EncodedContact): Promise<unknown> {
    try {
      this.#table.add(await this.#deps.peers.pingAddress(contact));
      return undefined;
    } catch (error) {
      const wasAsked = !wasNotAsked(error);
      const isReplaced = asDisgoverError(error).fault === 'ID_MISMATCH';
      this.#table.addressCheckFailed(contact, wasAsked, isReplaced);
      return error;
    }
  }
}

/** Whether the error is local, and so says nothing about the other node. */
function wasNotAsked(error: unknown): boolean {
  return error instanceof DisgoverError && (wasNotDialled(error) || NOT_ASKED.has(error.code));
}
