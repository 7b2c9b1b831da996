// Delegates a find to bridges: nodes with a transport that we lack. A lookup reaches only nodes that we can
// dial, which may exclude all holders. So after the lookup, a few bridges are asked in turn to search for us.
// If all nodes use the same transport, there are no bridges, and this file sends nothing.
//
// Invariant: a find is delegated only after the lookup has ended. A bridge's own search asks another bridge only for a node
// of a local network, whose gateway is its only way out (`relay-service/finds-for-others.ts`).

import { asDisgoverError } from '../../../base/errors.ts';
import { ClosestList } from '../../../base/id/closest-list.ts';
import type { Key } from '../../../base/id/key.ts';
import { limits } from '../../../base/limits.ts';
import { type Abortable, abortable } from '../../../base/runtime/abort.ts';
import type { EncodedContact } from '../../../base/wire/contact-codec.ts';
import type { Nodes } from '../../../base/wire/messages.ts';
import { isBridging } from '../../../base/wire/reach.ts';
import type { NodesQuery } from '../../../net/rpc/client.ts';
import type { OwnNode } from '../../own-node.ts';
import { type Bridges, bridgesBeyond } from '../bridges/bridges.ts';
import type { LookupEnd } from './lookup.ts';
import { LookupPeer } from './lookup-peer.ts';
import type { DriverDeps, QueryStep, Visit } from './run-lookup.ts';

export interface OnBehalfDeps {
  readonly self: Pick<OwnNode, 'transportNames'>;
  readonly bridges: Pick<Bridges, 'contacts'>;
  /** Asks the bridge to search for the target. Rejects if it refuses or does not answer. */
  findThrough(bridge: EncodedContact, query: NodesQuery, signal: Abortable): Promise<Nodes>;
}

export interface BridgeNeed {
  /**
   * If true when the lookup ends, bridges are asked to search the transports that we lack. This applies even if
   * the lookup has found enough, or has seen no sign of nodes on those transports.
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
  readonly afterCheck: (response: Promise<Nodes>, from: EncodedContact) => Promise<Nodes>;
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
  readonly #listedNodes: (readonly EncodedContact[])[] = [];
  /** The bridges that have responded during the lookup. */
  readonly #reachedBridges: EncodedContact[] = [];

  constructor(deps: OnBehalfDeps, driver: Driver, find: DelegatedFind) {
    this.#deps = deps;
    this.#driver = driver;
    this.#find = find;
    this.#reportingBridges = new ClosestList(find.target, limits.onBehalfAsked);
  }

  /** Collects the bridges to ask from a step of the lookup. */
  recordStep(step: QueryStep): void {
    if (step.type !== 'answered') return;
    const knowsNodesWeCannotDial = step.nodes.knowsOutOfReach;
    if (knowsNodesWeCannotDial) this.#reportingBridges.add(step.peer);
    this.#listedNodes.push(step.nodes.contacts);
    if (this.#isBridge(step.peer.contact)) this.#reachedBridges.push(step.peer.contact);
  }

  /**
   * Whether to search other transports after the lookup. `end` is `undefined` if the lookup found enough, and
   * `needsBridge` then decides. Otherwise this is true, unless no node has answered at all.
   */
  isNeededAfter(end: LookupEnd | undefined): boolean {
    const hasFoundEnough = end === undefined;
    return hasFoundEnough ? this.#find.need.needsBridge : end !== 'no-nodes';
  }

  /**
   * Asks the bridges, one at a time, to search the transports that we lack. Retries after a pause if they are
   * busy. Resolves to true as soon as `visit` ends the search, and to false if it never does.
   * @throws the signal's reason.
   */
  async search(signal: Abortable, visit: Visit): Promise<boolean> {
    if (this.#areOtherTransportsEmpty() && !this.#find.need.needsBridge) return false;
    for (const pauseMs of PAUSES_MS) {
      if (pauseMs > 0) await abortable(this.#driver.alarms.sleep(pauseMs), signal);
      const steps: QueryStep[] = [];
      const peers = [...this.#bridgesToAsk()];
      for (const peer of peers) {
        signal.throwIfAborted();
        const step = await this.#askBridge(peer, signal);
        if (visit(step)) return true;
        steps.push(step);
        if (step.type === 'failed') peers.push(...this.#substitutesFor(peers, steps));
      }
      if (!isWorthRetrying(steps)) break;
    }
    return false;
  }

  /**
   * Whether the transports that we lack seem to have no further nodes: a node that uses each has responded, and no
   * response has reported a node that we cannot dial.
   */
  #areOtherTransportsEmpty(): boolean {
    if (this.#reachedBridges.length === 0 || this.#reportingBridges.items.length > 0) return false;
    return this.#bridgesBeyond(this.#reachedBridges).length === 0;
  }

  /** One known bridge for each transport that neither we nor these nodes have, such as the gateway of another site. */
  #bridgesBeyond(nodes: readonly EncodedContact[]): readonly EncodedContact[] {
    const types = nodes.flatMap(({ addresses }) => addresses.map(({ type }) => type));
    return bridgesBeyond([...this.#deps.self.transportNames, ...types], this.#deps.bridges.contacts);
  }

  /** Whether the node has a transport that we lack, so that it can search there for us. */
  #isBridge(node: EncodedContact): boolean {
    return isBridging(this.#deps.self.transportNames, node);
  }

  #bridgesToAsk(): readonly LookupPeer[] {
    const first = this.#firstBridges();
    const further = this.#bridgesBeyond(first.map(({ contact }) => contact));
    return [...first, ...further.map((contact) => new LookupPeer(contact))];
  }

  /** Further bridges, for the transports to which only failed ones lead. A site may have a second gateway. */
  #substitutesFor(peers: readonly LookupPeer[], steps: readonly QueryStep[]): readonly LookupPeer[] {
    const usable = peers.filter((_, i) => steps[i]?.type !== 'failed');
    return this.#bridgesBeyond(usable.map(({ contact }) => contact))
      .filter(({ id }) => !peers.some(({ contact }) => contact.id === id))
      .map((contact) => new LookupPeer(contact));
  }

  /** The nodes that have reported nodes that we cannot dial, or else other bridges. */
  #firstBridges(): readonly LookupPeer[] {
    if (this.#reportingBridges.items.length > 0) return this.#reportingBridges.items;
    const bridgesById = new Map(this.#fallbackBridges().map((contact) => [contact.id, contact]));
    return [...bridgesById.values()].slice(0, limits.onBehalfAsked).map((contact) => new LookupPeer(contact));
  }

  /** The bridges that this node met earlier or, if there are none, those listed in the lookup's responses. */
  #fallbackBridges(): readonly EncodedContact[] {
    const knownBridges = this.#deps.bridges.contacts;
    if (knownBridges.length > 0) return knownBridges;
    return this.#listedNodes.flat().filter((node) => this.#isBridge(node) && this.#driver.isEligible(node));
  }

  /** Asks one bridge to search. A failure is returned as a step. @throws the signal's reason. */
  async #askBridge(peer: LookupPeer, signal: Abortable): Promise<QueryStep> {
    const { now } = this.#driver;
    const { query, afterCheck } = this.#find;
    const sentAt = now();
    try {
      const nodes = await afterCheck(this.#deps.findThrough(peer.contact, query, signal), peer.contact);
      return { type: 'answered', peer, nodes, ms: now() - sentAt, isOnBehalf: true };
    } catch (error) {
      signal.throwIfAborted();
      return { type: 'failed', peer, error: asDisgoverError(error), ms: now() - sentAt, isOnBehalf: true };
    }
  }
}

/** A round of requests is repeated if no node answered, and at least one was merely busy. */
function isWorthRetrying(steps: readonly QueryStep[]): boolean {
  if (steps.some(({ type }) => type === 'answered')) return false;
  return steps.some((step) => step.type === 'failed' && step.error.code === 'ERR_RATE_LIMITED');
}
