// What this node's requests have shown about other nodes: one record for each, which only `Dispatcher` writes.
//
// A node is *silent* from a request that it leaves unanswered until its next answer. It may be running behind a
// partition. A node that refuses the connection or says goodbye is *gone*. Lookups skip both, so finds and claims
// need these records to tell "absent" from "not reached".

import type { Runtime } from '../../base/contracts/runtime.js';
import { type DisgoverError, isRefused } from '../../base/errors.js';
import type { ContactId } from '../../base/id/contact-id.js';
import { limits } from '../../base/limits.js';
import { LatestMap } from '../../base/runtime/latest-map.js';
import type { EncodedContact } from '../../base/wire/contact-codec.js';
import { wasNotDialled } from '../../net/session/dial-policy.js';
import { times } from '../times.js';

interface Silence {
  readonly node: EncodedContact;
  /** In the past for a node that we have only heard of, since a liar may have made it up. */
  readonly until: number;
}

/** A time in which nodes have failed, and none has answered. */
export interface Outage {
  readonly ms: number;
  /** How many nodes have failed, up to OUTAGE_NODES. */
  readonly nodes: number;
}

/** If this many nodes fail in a row, the fault is probably at this node. */
export const OUTAGE_NODES = 3;

const UNANSWERED: ReadonlySet<string> = new Set([
  'ERR_TIMEOUT',
  'ERR_HANDSHAKE_TIMEOUT',
  'ERR_DIAL_FAILED',
  'ERR_DIAL_DENIED',
  'ERR_HOSTNAME_NOT_ALLOWED',
  'ERR_BUSY',
  'ERR_RATE_LIMITED',
]);

/** Whether the node may be running, although the request has failed. */
export function isSilence(error: DisgoverError): boolean {
  return UNANSWERED.has(error.code) && !isRefused(error);
}

export class Liveness {
  readonly #runtime: Pick<Runtime, 'now'>;
  readonly #records = new LatestMap<ContactId, Silence>(limits.silentHosts);
  // The nodes that have failed since the last answer of any node. Bounded by OUTAGE_NODES.
  #outage: { readonly since: number; readonly ids: Set<ContactId> } | undefined;

  constructor(runtime: Pick<Runtime, 'now'>) {
    this.#runtime = runtime;
  }

  get size(): number {
    return this.#records.size;
  }

  /** A request has been answered; by `node`, if it was sent to one. Returns the outage that this ends. */
  answered(node: EncodedContact | undefined): Outage | undefined {
    if (node !== undefined) this.#records.delete(node.id);
    const outage = this.#outage;
    this.#outage = undefined;
    return outage && { ms: this.#runtime.now() - outage.since, nodes: outage.ids.size };
  }

  /** `isKnown`: the node is in the routing table. */
  failed(node: EncodedContact, error: DisgoverError, isKnown: boolean): void {
    const now = this.#runtime.now();
    const until = isKnown ? now + times.silentNodeMs : (this.#records.get(node.id)?.until ?? now);
    if (isSilence(error)) this.#records.set(node.id, { node, until });
    else this.gone(node);
    if (wasNotDialled(error)) return;
    this.#outage ??= { since: now, ids: new Set() };
    if (this.#outage.ids.size < OUTAGE_NODES) this.#outage.ids.add(node.id);
  }

  gone({ id }: EncodedContact): void {
    this.#records.delete(id);
  }

  /** The silent nodes that count for a lookup whose replies have named these nodes. `isOfAnyAge`: all count. */
  silent(named: readonly EncodedContact[] = [], isOfAnyAge = false): readonly EncodedContact[] {
    const now = this.#runtime.now();
    const ids = new Set(this.#records.size === 0 ? [] : named.map(({ id }) => id));
    return [...this.#records.values()].flatMap(({ node, until }) =>
      isOfAnyAge || now < until || ids.has(node.id) ? node : [],
    );
  }
}
