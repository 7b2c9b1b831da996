// Nodes that have recently left a request unanswered. Lookups skip them, so a find must remember them to tell
// "absent" from "not reached". A node that refuses the connection is gone, and is not among them.

import { type DisgoverError, isRefused } from '../../base/errors.js';
import type { ContactId } from '../../base/id/contact-id.js';
import { limits } from '../../base/limits.js';
import { LatestMap } from '../../base/runtime/latest-map.js';
import type { EncodedContact } from '../../base/wire/contact-codec.js';

/** After this time a node of our table counts as gone, unless a reply still names it. */
const SILENT_MS = 30_000;

const UNANSWERED: ReadonlySet<string> = new Set(
  [
    'TIMEOUT',
    'HANDSHAKE_TIMEOUT',
    'DIAL_FAILED',
    'DIAL_DENIED',
    'HOSTNAME_NOT_ALLOWED',
    'BUSY',
    'RATE_LIMITED',
  ].map((fault) => `ERR_${fault}`),
);

/** Whether the node may be running, although the request has failed. */
export function isSilence(error: DisgoverError): boolean {
  return UNANSWERED.has(error.code) && !isRefused(error);
}

export class SilentNodes {
  // `until` is in the past for a node that we have only heard of, since a liar may have made it up.
  readonly #nodes = new LatestMap<ContactId, { readonly node: EncodedContact; readonly until: number }>(
    limits.silentHosts,
  );

  get size(): number {
    return this.#nodes.size;
  }

  /** `isKnown`: the node is in the routing table. */
  failed(node: EncodedContact, error: DisgoverError, now: number, isKnown: boolean): void {
    const until = isKnown ? now + SILENT_MS : (this.#nodes.get(node.id)?.until ?? now);
    if (isSilence(error)) this.#nodes.set(node.id, { node, until });
    else this.forget(node);
  }

  forget({ id }: EncodedContact): void {
    this.#nodes.delete(id);
  }

  /** The silent nodes that count for a lookup whose replies have named these nodes. */
  among(named: readonly EncodedContact[], now: number): readonly EncodedContact[] {
    const ids = new Set(this.#nodes.size === 0 ? [] : named.map(({ id }) => id));
    return [...this.#nodes.values()].flatMap(({ node, until }) =>
      now < until || ids.has(node.id) ? node : [],
    );
  }
}
