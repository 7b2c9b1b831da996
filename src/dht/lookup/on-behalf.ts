// Delegates a find to bridges: nodes with a transport that we lack. A lookup reaches only nodes that we can
// dial, which may exclude all holders. So after the lookup, a few bridges are asked in turn to search for us.
// If all nodes use the same transport, there are no bridges, and this file sends nothing.
//
// Invariant: a find is delegated at most one hop, and only after the lookup has ended. A bridge's own search
// never asks another bridge (`relay-service/relay-service.ts`).

import { asDisgoverError } from '../../base/errors.js';
import { ClosestList } from '../../base/id/closest-list.js';
import type { Key } from '../../base/id/key.js';
import { limits } from '../../base/limits.js';
import { type Abortable, abortable } from '../../base/runtime/abort.js';
import type { EncodedContact } from '../../base/wire/contact-codec.js';
import type { Nodes } from '../../base/wire/messages.js';
import { isBridging, type Reach } from '../../base/wire/reach.js';
import type { NodesQuery } from '../../net/rpc/client.js';
import type { Bridges } from '../relay/bridges.js';
import type { LookupEnd } from './lookup.js';
import { LookupPeer } from './lookup-peer.js';
import type { DriverDeps, QueryStep, Visit } from './run-lookup.js';

export interface OnBehalfDeps {
  readonly self: { readonly transportNames: Reach };
  readonly bridges: Pick<Bridges, 'contacts'>;
  /** Asks the bridge to search for the target. Rejects if it refuses or does not answer. */
  findThrough(bridge: EncodedContact, query: NodesQuery, signal: Abortable): Promise<Nodes>;
}

export interface BridgeNeed {
  /**
   * Read after the lookup. If true, bridges are asked even if the lookup has found enough, and even if none of
   * its responses reported nodes that we cannot dial.
   */
  readonly needsBridge: boolean;
}

/** Asks bridges only if the lookup has not found the target. */
export const ONLY_IF_NOT_FOUND: BridgeNeed = { needsBridge: false };

interface DelegatedFind {
  readonly target: Key;
  readonly query: NodesQuery;
  readonly need: BridgeNeed;
  /** Validates a bridge's response in the same way as the responses of the lookup. */
  readonly checked: (response: Promise<Nodes>, from: EncodedContact) => Promise<Nodes>;
}

type Driver = Pick<DriverDeps, 'now' | 'alarms' | 'isEligible'>;

/**
 * The pause before each round of requests to the bridges. Busy bridges are retried, because only they can reach
 * the other transport.
 */
const PAUSES_MS = [0, 100, 200, 400, 800, 1_600];

export class OnBehalf {
  readonly #deps: OnBehalfDeps;
  readonly #driver: Driver;
  readonly #find: DelegatedFind;
  /** The closest bridges that have reported nodes that we cannot dial. */
  readonly #reportingBridges: ClosestList<LookupPeer>;
  /** The nodes that each reply listed. At most one entry per request. */
  readonly #named: (readonly EncodedContact[])[] = [];
  /** Whether any bridge has responded during the lookup. */
  #hasReachedBridge = false;

  constructor(deps: OnBehalfDeps, driver: Driver, find: DelegatedFind) {
    this.#deps = deps;
    this.#driver = driver;
    this.#find = find;
    this.#reportingBridges = new ClosestList(find.target, limits.onBehalfAsked);
  }

  /** Collects the bridges to ask from a step of the lookup. */
  recordStep(step: QueryStep): void {
    if (step.type !== 'answered') return;
    // `beyond`: the responding node knows nodes that we cannot dial.
    if (step.nodes.beyond) this.#reportingBridges.add(step.peer);
    this.#named.push(step.nodes.contacts);
    this.#hasReachedBridge ||= this.#isBridge(step.peer.contact);
  }

  /** Whether to call `search` after a lookup. `end` is `undefined` if the lookup has found enough. */
  isNeededAfter(end: LookupEnd | undefined): boolean {
    return end === undefined ? this.#find.need.needsBridge : end !== 'no-nodes';
  }

  /**
   * Asks the bridges one at a time, and resolves to true once `visit` returns true.
   * @throws the signal's reason.
   */
  async search(signal: Abortable, visit: Visit): Promise<boolean> {
    const reporting = this.#reportingBridges.items;
    // Bridges took part in the lookup, and none of them knows a node that we cannot dial.
    const isOtherSideEmpty = this.#hasReachedBridge && reporting.length === 0;
    if (isOtherSideEmpty && !this.#find.need.needsBridge) return false;
    for (const pauseMs of PAUSES_MS) {
      if (pauseMs > 0) await abortable(this.#driver.alarms.sleep(pauseMs), signal);
      const steps: QueryStep[] = [];
      for (const peer of reporting.length > 0 ? reporting : this.#fallbackBridges()) {
        signal.throwIfAborted();
        const step = await this.#ask(peer, signal);
        if (visit(step)) return true;
        steps.push(step);
      }
      const isBusy = steps.some((step) => step.type === 'failed' && step.error.code === 'ERR_RATE_LIMITED');
      if (!isBusy || steps.some(({ type }) => type === 'answered')) break;
    }
    return false;
  }

  #isBridge(node: EncodedContact): boolean {
    return isBridging(this.#deps.self.transportNames, node);
  }

  /** The bridges that this node met earlier or, if there are none, those listed in the lookup's responses. */
  #fallbackBridges(): readonly LookupPeer[] {
    const { isEligible } = this.#driver;
    const met = this.#deps.bridges.contacts;
    const known =
      met.length > 0 ? met : this.#named.flat().filter((node) => this.#isBridge(node) && isEligible(node));
    const distinct = new Map(known.map((contact) => [contact.id, contact]));
    return [...distinct.values()].slice(0, limits.onBehalfAsked).map((contact) => new LookupPeer(contact));
  }

  /** Asks one bridge to search. A failure is returned as a step. @throws the signal's reason. */
  async #ask(peer: LookupPeer, signal: Abortable): Promise<QueryStep> {
    const { now } = this.#driver;
    const { query, checked } = this.#find;
    const sentAt = now();
    try {
      const nodes = await checked(this.#deps.findThrough(peer.contact, query, signal), peer.contact);
      return { type: 'answered', peer, nodes, ms: now() - sentAt, isOnBehalf: true };
    } catch (error) {
      signal.throwIfAborted();
      return { type: 'failed', peer, error: asDisgoverError(error), ms: now() - sentAt, isOnBehalf: true };
    }
  }
}
