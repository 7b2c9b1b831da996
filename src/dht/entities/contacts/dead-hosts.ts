// The addresses of hosts that the cluster has declared dead. Their contacts are hidden until a node answers there.

import { limits } from '../../../base/limits.js';
import { LatestMap } from '../../../base/runtime/latest-map.js';
import { placeOf } from '../../../base/wire/addresses.js';
import type { EncodedContact } from '../../../base/wire/contact-codec.js';

export class DeadHosts {
  // For each host that was declared dead: whether it may still be running behind a partition.
  readonly #mayRunByAddress = new LatestMap<string, boolean>(limits.deadHosts);

  get size(): number {
    return this.#mayRunByAddress.size;
  }

  /** @param mayRun True if the host has only stopped responding. False if it is known to have exited. */
  add(node: EncodedContact, mayRun: boolean): void {
    const addressKey = placeOf(node);
    // A contact without an address does not identify a host.
    if (addressKey !== '') this.#mayRunByAddress.set(addressKey, mayRun);
  }

  delete(node: EncodedContact): void {
    if (this.#mayRunByAddress.size > 0) this.#mayRunByAddress.delete(placeOf(node));
  }

  /**
   * Whether the contact's host was declared dead only because it stopped responding. It may still be running, so a
   * claimant must probe it.
   */
  mayRun(contact: EncodedContact): boolean {
    return this.#mayRunByAddress.size > 0 && this.#mayRunByAddress.get(placeOf(contact)) === true;
  }

  /** Whether the contact has the addresses of a dead host. */
  hasHostOf(contact: EncodedContact): boolean {
    return this.#mayRunByAddress.size > 0 && this.#mayRunByAddress.has(placeOf(contact));
  }
}
