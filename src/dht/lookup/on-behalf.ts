// Delegates a find to bridges: nodes with a transport that we lack. A lookup reaches only nodes that we can
// dial, which may exclude all holders. So after the lookup, a few bridges are asked in turn to search for us.

import { asDisgoverError } from '../../base/errors.js';
import { ClosestList } from '../../base/id/closest-list.js';
import type { Key } from '../../base/id/key.js';
import { limits } from '../../base/limits.js';
import { type Abortable, abortable } from '../../base/runtime/abort.js';
import type { EncodedContact } from '../../base/wire/contact-codec.js';
import type { Nodes } from '../../base/wire/messages.js';
import { LookupPeer } from './lookup-peer.js';
import type { DriverDeps, QueryStep, Visit } from './run-lookup.js';

export interface OnBehalfDeps extends Pick<DriverDeps, 'now' | 'alarms' | 'isEligible'> {
  /** Asks the node to search for the target. Rejects if it refuses or does not answer. */
  readonly findThrough: (contact: EncodedContact, signal: Abortable) => Promise<Nodes>;
  /** Whether the node has a transport that we lack. */
  readonly isBridging: (contact: EncodedContact) => boolean;
  /** Known nodes with such a transport, most recently met first. */
  readonly bridges: () => readonly EncodedContact[];
}

/** The pause before each round. Busy bridges are retried, because no other node can see the other transport. */
const PAUSES_MS = [0, 100, 200, 400, 800, 1_600];

export class OnBehalf {
  readonly #deps: OnBehalfDeps;
  /** The closest bridges that have reported nodes that we cannot dial. */
  readonly #reportingBridges: ClosestList<LookupPeer>;
  /** The nodes of each reply. Bounded by the requests of a lookup. */
  readonly #named: (readonly EncodedContact[])[] = [];
  /** Set once a bridge has responded to the lookup. If it reports no nodes beyond our reach, we believe it. */
  #skipsFallback = false;

  constructor(target: Key, deps: OnBehalfDeps) {
    this.#deps = deps;
    this.#reportingBridges = new ClosestList(target, limits.onBehalfAsked);
  }

  /** Collects the nodes to ask from a step of the lookup. */
  note(step: QueryStep): void {
    if (step.type !== 'answered') return;
    if (step.nodes.beyond) this.#reportingBridges.add(step.peer);
    this.#named.push(step.nodes.contacts);
    this.#skipsFallback ||= this.#deps.isBridging(step.peer.contact);
  }

  /**
   * Asks the bridges one at a time, and resolves to true once `visit` returns true. With `mustAsk`, it asks
   * even if no bridge in the lookup reported nodes beyond our reach. @throws the signal's reason.
   */
  async ask(signal: Abortable, visit: Visit, mustAsk = false): Promise<boolean> {
    if (mustAsk) this.#skipsFallback = false;
    for (const pauseMs of PAUSES_MS) {
      if (pauseMs > 0) await abortable(this.#deps.alarms.sleep(pauseMs), signal);
      const steps: QueryStep[] = [];
      for (const peer of this.#bridgesToAsk()) {
        signal.throwIfAborted();
        steps.unshift(await this.#ask(peer, signal));
        if (visit(steps[0] as QueryStep)) return true;
      }
      const isBusy = steps.some((step) => step.type === 'failed' && step.error.code === 'ERR_RATE_LIMITED');
      if (!isBusy || steps.some(({ type }) => type === 'answered')) break;
    }
    return false;
  }

  /**
   * The bridges that reported nodes that we cannot dial. If the lookup reached no bridge, falls back on
   * bridges that we met earlier, and then on those listed in responses.
   */
  #bridgesToAsk(): readonly LookupPeer[] {
    if (this.#reportingBridges.items.length > 0) return this.#reportingBridges.items;
    if (this.#skipsFallback) return [];
    const { bridges, isBridging, isEligible } = this.#deps;
    const met = bridges();
    const known =
      met.length > 0 ? met : this.#named.flat().filter((node) => isBridging(node) && isEligible(node));
    const distinct = new Map(known.map((contact) => [contact.id, contact]));
    return [...distinct.values()].slice(0, limits.onBehalfAsked).map((contact) => new LookupPeer(contact));
  }

  async #ask(peer: LookupPeer, signal: Abortable): Promise<QueryStep> {
    const { now, findThrough } = this.#deps;
    const sentAt = now();
    try {
      const nodes = await findThrough(peer.contact, signal);
      return { type: 'answered', peer, nodes, ms: now() - sentAt, isOnBehalf: true };
    } catch (error) {
      signal.throwIfAborted();
      return { type: 'failed', peer, error: asDisgoverError(error), ms: now() - sentAt, isOnBehalf: true };
    }
  }
}
