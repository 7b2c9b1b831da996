// Long-polls one holder for change notices about all ids that we watch there. A failed poll also tells us
// that the holder is gone. `watches.ts` has the design.

import type { ContactId } from '../../base/id/contact-id.js';
import type { Abortable } from '../../base/runtime/abort.js';
import type { Alarms } from '../../base/runtime/alarms.js';
import type { EncodedContact } from '../../base/wire/contact-codec.js';
import { idsInPart } from '../../base/wire/frames.js';
import type { RpcClient } from '../../net/rpc/client.js';
import { times } from '../times.js';

export interface ListenerDeps {
  readonly now: () => number;
  readonly alarms: Alarms;
  readonly client: Pick<RpcClient, 'poll'>;
  readonly signal: Abortable;
  /**
   * Whether a holder's notices cover every change. False if some hosts use another transport, which ends the
   * polling.
   */
  readonly areHoldersEnough: () => Promise<boolean>;
  readonly onNotice: (id: ContactId, listener: Listener) => void;
  /** The listener has ended, and its ids get no more notices. */
  readonly onEnd: (listener: Listener) => void;
}

/** The minimum time between two polls. Notices from that time are batched into one frame. */
const GAP_MS = 20;

export class Listener {
  readonly node: EncodedContact;
  /** The holder's token for our subscriptions. If the holder no longer accepts it, the subscriptions are lost. */
  readonly token: number;
  // The ids that we watch at this holder. This set and `#ended` have at most one entry for each watch.
  readonly ids = new Set<ContactId>();
  /** The ids to unsubscribe from in the next poll. */
  readonly #ended = new Set<ContactId>();
  /** When the holder last responded. */
  heardAt: number;

  constructor(node: EncodedContact, lease: number, deps: ListenerDeps) {
    this.node = node;
    this.token = lease;
    this.heardAt = deps.now();
    void this.#run(deps);
  }

  add(id: ContactId): void {
    this.ids.add(id);
    this.#ended.delete(id);
  }

  remove(id: ContactId): void {
    this.ids.delete(id);
    this.#ended.add(id);
  }

  /** Polls until no ids are left, a poll fails, or the notices can no longer be relied on. Then calls `onEnd`. */
  async #run({
    now,
    alarms,
    client,
    signal,
    areHoldersEnough,
    onNotice,
    onEnd,
  }: ListenerDeps): Promise<void> {
    // Number the polls from the clock. An earlier listener may have used this lease, and the holder would
    // treat a reused number as a retry.
    let number = Math.floor(now()) >>> 0;
    while ((await areHoldersEnough()) && this.ids.size > 0) {
      const gap = alarms.sleep(GAP_MS);
      const poll = { lease: this.token, number, ended: idsInPart(this.#ended) };
      const news = await client.poll(this.node, poll, times.pollMs, signal).catch(() => undefined);
      if (!news?.isLeased) break;
      this.heardAt = now();
      for (const id of news.changed) onNotice(id, this);
      await gap;
      number = (number + 1) >>> 0;
    }
    onEnd(this);
  }
}
