// What one peer may have this node do. Strangers, which can have as many ids as they like, are told apart by where they come from; peers of
// the same machine, network or closed group by their id, since a whole cluster may share an address.

import { hostOfEndpoint } from '../../base/address/host.js';
import { subnetOf } from '../../base/address/oldest-of-most.js';
import type { Runtime } from '../../base/contracts/runtime.js';
import { Refusal } from '../../base/errors.js';
import { limits } from '../../base/limits.js';
import type { Alarms } from '../../base/runtime/alarms.js';
import type { EncodedContact } from '../../base/wire/contact-codec.js';
import type { Request } from '../../base/wire/messages.js';
import type { DialPolicy } from './dial-policy.js';
import type { Session } from './session.js';
import { type Allowance, TokenBuckets } from './token-buckets.js';

/** The neighbours of this part in the node. Its constructor may use only those that `Engine` makes earlier. */
export interface RateLimiterParts {
  readonly options: { readonly runtime: Pick<Runtime, 'now' | 'randomBytes'> };
  readonly alarms: Alarms;
  readonly dialPolicy: Pick<DialPolicy, 'isStranger'>;
}

interface Standing {
  readonly isStranger: boolean;
  readonly name: string;
  /** The slot of its requests. */
  readonly requests: number;
  /** That of the contacts in them, once there were any. */
  contacts: number | undefined;
}

/** In requests: what a PING takes of the processor beside a FIND-NODE, and what a search on behalf of the peer does. */
const PING_COST = 0.02;
const SEARCH_COST = 8;

/** So long after the request a refusal leaves, and nothing else is read of the peer until then: or it would ask again at once, without end. */
const REFUSED_AFTER_MS = 250;

export class RateLimiter {
  readonly #parts: RateLimiterParts;
  readonly #buckets: TokenBuckets;
  readonly #standings = new WeakMap<Session, Standing>();

  constructor(parts: RateLimiterParts) {
    this.#parts = parts;
    const { runtime } = parts.options;
    this.#buckets = new TokenBuckets((count) => runtime.randomBytes(count));
  }

  /** How many buckets are in use. */
  get size(): number {
    return this.#buckets.size;
  }

  /** Resolves to a refusal where the peer, which has proved itself, has asked for more than its share. `undefined` where it has not. */
  excess(request: Request, session: Session): Promise<Refusal> | undefined {
    const standing = this.#standingOf(session);
    const { requests, contacts } = standing.isStranger ? limits.strangerShare : limits.peerShare;
    const count = contactsIn(request);
    const now = this.#parts.options.runtime.now();
    const isWithin =
      this.#buckets.take(standing.requests, costOf(request), requests, now) &&
      (count === 0 || this.#buckets.take(this.#contactsOf(standing), count, contacts, now));
    return isWithin ? undefined : this.#refuse(session, count > 0 ? 'announces' : 'requests');
  }

  /** Whether one more connection from there is taken. `remote`: the other end of a link. */
  mayConnect(remote: string): boolean {
    return this.#mayStranger('links', remote, limits.strangerShare.links);
  }

  /** Whether the node dials one more address that is not shown to be the peer's, because the peer says that it is there. */
  mayClaim({ remote }: Session): boolean {
    return this.#mayStranger('claims', remote, limits.strangerShare.claims);
  }

  #mayStranger(kind: string, remote: string, allowance: Allowance): boolean {
    const host = hostOfEndpoint(remote);
    if (!this.#parts.dialPolicy.isStranger(host)) return true;
    const slot = this.#buckets.slotOf(`${kind} ${subnetOf(host)}`);
    return this.#buckets.take(slot, 1, allowance, this.#parts.options.runtime.now());
  }

  #standingOf(session: Session): Standing {
    const known = this.#standings.get(session);
    if (known !== undefined) return known;
    const host = hostOfEndpoint(session.remote);
    const isStranger = this.#parts.dialPolicy.isStranger(host);
    const name = isStranger ? subnetOf(host) : (session.peer as EncodedContact).id;
    const requests = this.#buckets.slotOf(`requests ${name}`);
    const standing = { isStranger, name, requests, contacts: undefined };
    this.#standings.set(session, standing);
    return standing;
  }

  #contactsOf(standing: Standing): number {
    standing.contacts ??= this.#buckets.slotOf(`contacts ${standing.name}`);
    return standing.contacts;
  }

  #refuse(session: Session, what: string): Promise<Refusal> {
    session.pause();
    return new Promise((resolve) => {
      this.#parts.alarms.after(REFUSED_AFTER_MS, () => {
        session.resume();
        resolve(new Refusal('RATE_LIMITED', `too many ${what}`));
      });
    });
  }
}

function costOf(request: Request): number {
  if (request.type === 'ping') return PING_COST;
  return request.onBehalf ? SEARCH_COST : 1;
}

/** What it says of contacts, and asks of them. */
function contactsIn(request: Request): number {
  if (request.type === 'ping') return request.claims?.length ?? 0;
  const { announced, withdrawn, handedOver = [] } = request;
  return announced.length + withdrawn.length + handedOver.length;
}
