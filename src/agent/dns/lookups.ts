// Looks up names that the cluster does not list. The node's cache keeps the results, and learns of each change.
//
// DNS has no tokens, so the lookups that reach the network are rate-limited. A name that was found is exempt, so that unknown
// names cannot starve it. That is safe because the node caches its result, and a failure is shared for RETRY_MS.

import { DisgoverError } from '../../base/errors.ts';
import { localViewOf } from '../../base/local-view.ts';
import { LatestMap } from '../../base/runtime/latest-map.ts';
import { type Contact, type ContactId, idOf } from '../../index.ts';
import { type Allowance, TokenBuckets } from '../../net/session/token-buckets.ts';
import type { AgentDeps } from '../deps.ts';
import { agentLimits } from '../limits.ts';

/** The node caches no failure, and no miss while it is alone. Such a lookup answers further queries for this time. */
const RETRY_MS = 1_000;
/** Clients ask again after 2 to 5 seconds. */
const TIMEOUT_MS = 2_000;
/** The burst of the rate limiter, in seconds of its rate. */
const BURST_SECONDS = 3;

type Deps = Pick<AgentDeps, 'node' | 'cluster' | 'registry' | 'runtime'>;

interface Lookup {
  readonly result: Promise<Contact | undefined>;
  /** Infinite while the lookup runs. */
  retryAt: number;
}

// The error is shared, because a stack trace would cost more than the answer.
const limited = new DisgoverError('RATE_LIMITED', 'too many lookups');

export class Lookups {
  /** The number of lookups in the network so far. */
  count = 0;
  readonly #deps: Deps;
  readonly #allowance: Allowance;
  /** All lookups share one bucket. */
  readonly #ration: TokenBuckets;
  /** The lookups that run, or whose result the node has not cached. */
  readonly #shared = new LatestMap<string, Lookup>(agentLimits.dns.names);
  /** The names whose last result was a contact. */
  readonly #found = new LatestMap<string, true>(agentLimits.dns.names);

  constructor(deps: Deps, perSecond: number) {
    this.#deps = deps;
    this.#allowance = { atOnce: BURST_SECONDS * perSecond, perSecond };
    this.#ration = new TokenBuckets((count) => deps.runtime.randomBytes(count));
  }

  /** Rejects if the lookup fails, or with `ERR_RATE_LIMITED`. */
  find(name: string): Promise<Contact | undefined> | undefined {
    const { node, cluster, runtime } = this.#deps;
    const id = idOf(name);
    // A grow-only set outlasts its hosts, but their addresses do not.
    const isHostlessSet = cluster.listedParts(id) === undefined && cluster.get(id) !== undefined;
    if (isHostlessSet || this.isFailing(id)) return undefined;
    const isCached = () => localViewOf(node).hasCachedResult(id);
    if (isCached()) return this.#askNode(name, id);
    const now = runtime.now();
    const last = this.#shared.get(name);
    if (last !== undefined && now < last.retryAt) return last.result;
    if (!this.#found.has(name) && !this.#ration.take(0, 1, this.#allowance, now))
      return Promise.reject(limited);
    this.count++;
    const lookup: Lookup = { result: this.#askNode(name, id), retryAt: Number.POSITIVE_INFINITY };
    this.#shared.set(name, lookup);
    const retryLater = () => (lookup.retryAt = runtime.now() + RETRY_MS);
    lookup.result.then(
      (contact) => (contact !== undefined || isCached() ? this.#shared.delete(name) : retryLater()),
      retryLater,
    );
    return lookup.result;
  }

  async #askNode(name: string, id: ContactId): Promise<Contact | undefined> {
    const contact = await this.#deps.registry.find(id, { timeoutMs: TIMEOUT_MS });
    if (contact === undefined) this.#found.delete(name);
    else this.#found.set(name, true);
    return contact;
  }

  /** Whether an entity that the list lacks is known, and fails its check. */
  isFailing(id: ContactId): boolean {
    return this.#deps.cluster.healthOf(id) !== undefined;
  }
}
