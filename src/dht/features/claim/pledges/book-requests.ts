// Sends the requests of one book.
//
// A keeper sends one request at a time, and a dial to a machine that is down hangs for seconds. The node could be back and
// ready before that dial fails, and the deploy would stop the next node. So each renewal repeats such a request over
// another link, and the first response counts. The first dial goes on, because it may just be slow.
//
// Invariant: a repeat has the number of its request, so a node's book takes only one of them. The receipt counts from when
// the first was sent.

import { limits } from '../../../../base/limits.js';
import { AbortScope } from '../../../../base/runtime/abort.js';
import { withResolvers } from '../../../../base/runtime/with-resolvers.js';
import type { EncodedContact } from '../../../../base/wire/contact-codec.js';
import type { BookChanges, Pledged } from '../../../../base/wire/messages.js';
import type { RpcClient } from '../../../../net/rpc/client.js';
import type { SessionPool } from '../../../../net/session/session-pool.js';

export interface BookRequestsDeps {
  readonly client: Pick<RpcClient, 'keepBook'>;
  readonly pool: Pick<SessionPool, 'get' | 'now'>;
}

/** A request that has begun with a dial. */
interface Dialling {
  readonly node: EncodedContact;
  readonly changes: BookChanges;
  readonly resolve: (response: Pledged | undefined) => void;
  triedAt: number;
  repeat?: AbortScope;
}

export class BookRequests {
  readonly #deps: BookRequestsDeps;
  // An entry ends with its first attempt at the latest.
  readonly #dialling = new Set<Dialling>();

  constructor(deps: BookRequestsDeps) {
    this.#deps = deps;
  }

  /** See `RpcClient.keepBook`. */
  send(node: EncodedContact, changes: BookChanges): Promise<Pledged | undefined> {
    const { client, pool } = this.#deps;
    if (pool.get(node) !== undefined) return client.keepBook(node, changes);
    const { promise, resolve, reject } = withResolvers<Pledged | undefined>();
    const request: Dialling = { node, changes, resolve, triedAt: pool.now() };
    this.#dialling.add(request);
    client.keepBook(node, changes).then(resolve, reject);
    return promise.finally(() => {
      this.#dialling.delete(request);
      request.repeat?.abort(undefined);
    });
  }

  repeatStuck(): void {
    const { client, pool } = this.#deps;
    for (const request of this.#dialling) {
      if (pool.now() < request.triedAt + limits.requestFloorMs) continue;
      request.triedAt = pool.now();
      const hasLink = pool.get(request.node) !== undefined;
      // An attempt that may have reached the node must be heard out, since the node ignores later ones.
      if (hasLink) this.#dialling.delete(request);
      else request.repeat?.abort(undefined);
      request.repeat = new AbortScope();
      const options = { signal: request.repeat, anew: !hasLink };
      client.keepBook(request.node, request.changes, options).then(request.resolve, () => {});
    }
  }
}
