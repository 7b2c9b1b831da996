// Forwards copies that a closing node left here because their proper holders were unresponsive.
//
// Those holders may be back soon, and would lack the copies. So we retry each holder until it accepts them or is
// gone. A holder that stays unresponsive leaves the routing table, and gets its copies from `handoff-sender.ts`
// when it returns.

import type { DisgoverError } from '../../base/errors.js';
import { closestOf } from '../../base/id/closest-list.js';
import type { ContactId } from '../../base/id/contact-id.js';
import { keyOfId } from '../../base/id/key.js';
import { limits } from '../../base/limits.js';
import type { Alarm } from '../../base/runtime/alarms.js';
import type { EncodedContact } from '../../base/wire/contact-codec.js';
import type { NodesQuery } from '../../net/rpc/client.js';
import type { NodeDeps } from '../deps.js';
import { isSilence } from '../liveness/liveness.js';
import { times } from '../times.js';
import { addForReceiver, sendCopies } from './handoff-frames.js';
import { type Holdings, hostExcludedFromHolding } from './holdings.js';

export type StandInDeps = Pick<NodeDeps, 'alarms' | 'options' | 'self' | 'routing' | 'client'>;

/** A closing node has usually exited within this time after sending its last copy. */
const SENDER_EXIT_MS = limits.closeMs / 2;

export class StandIn {
  readonly #deps: StandInDeps;
  readonly #holdings: Holdings;
  // The ids that closing nodes have handed off: at most limits.heldEntries. Further ids reach their holders when
  // the hosts republish.
  readonly #queuedIds: ContactId[] = [];
  #alarm: Alarm | undefined;

  constructor(deps: StandInDeps, holdings: Holdings) {
    this.#deps = deps;
    this.#holdings = holdings;
  }

  /**
   * Queues an id that a closing node has handed off. Forwarding is delayed by SENDER_EXIT_MS, because the routing
   * table shows the id's proper holders only after that node has exited.
   */
  forwardLater(id: ContactId): void {
    if (this.#queuedIds.length >= limits.heldEntries) return;
    this.#queuedIds.push(id);
    this.#alarm?.cancel();
    this.#alarm = this.#deps.alarms.after(SENDER_EXIT_MS, () => void this.#forwardQueued());
  }

  /** Sends each queued id to its holders, unless this node is one of them. */
  async #forwardQueued(): Promise<void> {
    const queuedIds = this.#queuedIds.splice(0);
    const idsByHolder = new Map<EncodedContact, ContactId[]>();
    await this.#holdings.scan((id) => {
      for (const holder of this.#holdersToForwardTo(id)) addForReceiver(idsByHolder, holder, id);
    }, queuedIds);
    for (const [holder, ids] of idsByHolder) void this.#deliver(holder, ids);
  }

  /** The id's holders, or none if this node is one of them. */
  #holdersToForwardTo(id: ContactId): readonly EncodedContact[] {
    const { self, routing, options } = this.#deps;
    const key = keyOfId(id);
    const excludedHost = hostExcludedFromHolding(this.#holdings.copiesOf(id));
    // One extra, in case the excluded host is among them.
    const closestNodes = routing.closest(key, options.replicas + 1);
    const candidates = [self.contact, ...closestNodes.filter((node) => node.id !== excludedHost)];
    const holders = closestOf(key, candidates, options.replicas);
    return holders.includes(self.contact) ? [] : holders;
  }

  /** Sends the ids' copies to one holder. While it does not respond, retries for up to times.silentNodeMs. */
  async #deliver(to: EncodedContact, ids: readonly ContactId[]): Promise<void> {
    const { options, client, alarms } = this.#deps;
    const request = (query: NodesQuery) => client.findNode(to, query);
    const deadline = options.runtime.now() + times.silentNodeMs;
    while (options.runtime.now() < deadline) {
      try {
        return await sendCopies(this.#holdings.copiesToSend(ids), { to, request }, alarms);
      } catch (error) {
        // Retry only after an error that may pass, such as a timeout. After any other error, give up.
        if (!isSilence(error as DisgoverError)) return;
      }
      await alarms.sleep(times.probeMs);
    }
  }
}
