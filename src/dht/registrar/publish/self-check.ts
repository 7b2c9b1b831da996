// After its first registration a node asks one of the holders for it. A node that names an address at which nobody reaches it is held
// nowhere, and would not hear of that: holders answer its announces before they have asked there.

import type { ContactId } from '../../../base/id/contact-id.js';
import type { Alarms } from '../../../base/runtime/alarms.js';
import type { RpcClient } from '../../../net/rpc/client.js';
import type { Contacts } from '../../contacts/contacts.js';
import type { OwnNode } from '../../own-node.js';
import type { Routing } from '../../routing/routing.js';
import type { AckLevel } from '../ack-level.js';
import type { Refusals } from './refusals.js';

interface SelfCheckParts {
  readonly alarms: Alarms;
  readonly client: RpcClient;
  readonly contacts: Contacts;
  readonly routing: Routing;
  readonly self: OwnNode;
}

/** Holders need some seconds to find out that nobody answers. The session with them is still open then. */
const CHECKS_MS = [10_000, 30_000];

export class SelfCheck {
  readonly #parts: SelfCheckParts;
  readonly #refusals: Refusals;
  #checks = 0;

  constructor(parts: SelfCheckParts, refusals: Refusals) {
    this.#parts = parts;
    this.#refusals = refusals;
  }

  /** So many holders have heard of the registrations. */
  told([id]: readonly ContactId[], ackLevel: AckLevel): void {
    const isFirst = this.#checks === 0 && ackLevel !== 'none' && !this.#parts.self.isDialOnly;
    if (isFirst && id !== undefined) this.#checkLater(id);
  }

  #checkLater(id: ContactId): void {
    const ms = CHECKS_MS[this.#checks++];
    if (ms !== undefined) this.#parts.alarms.after(ms, () => void this.#check(id));
  }

  async #check(id: ContactId): Promise<void> {
    const { client, contacts, routing } = this.#parts;
    const own = contacts.registrations.own(id);
    const [holder] = own === undefined ? [] : routing.closest(own.key, 1);
    if (own === undefined || holder === undefined) return;
    try {
      const nodes = await client.findNode(holder, { target: { id: own.idBytes }, exactWillDo: true });
      if (nodes.unreached) this.#refusals.refused(own, holder, 'DIAL_FAILED');
      else if (nodes.exact === undefined) this.#checkLater(id);
    } catch {
      // The next announce tells how many holders there are.
    }
  }
}
