// A closing host's last attempt to deliver what outlasts it: additions to sets, and the contacts that it does not withdraw.
//
// Problem: one receipt is enough for a write, because its host goes on sending it to the other holders. A host that closes
// no longer does, so finds could miss the write.
//
// Invariant: such a write that most holders have missed is either delivered to half of them, or reported.

import type { Patience } from '../../../../base/runtime/patience.js';
import type { EncodedContact } from '../../../../base/wire/contact-codec.js';
import { framesOf } from '../../../../base/wire/frames.js';
import type { RegistrarDeps } from '../deps.js';
import { receiptOf } from './acks.js';
import { announceQuery } from './announce.js';

type LastDeliveryDeps = Pick<RegistrarDeps, 'options' | 'routing' | 'alarms' | 'findNode'>;

/** For each contact, the holders that lack it. */
export type Missed = Map<EncodedContact, Set<EncodedContact>>;

/** A holder that has just resumed, or is verifying our address, needs about a second. */
const MAX_ATTEMPTS = 6;
const PAUSE_MS = 250;

/** Resolves to the contacts that most holders still lack, or returns `undefined` if none did. Never rejects. */
export function deliverLast(
  missed: Missed,
  patience: Patience,
  deps: LastDeliveryDeps,
): Promise<EncodedContact[]> | undefined {
  const { options, routing, alarms } = deps;
  const half = Math.min(options.replicas, routing.size) / 2;
  const atRisk = () => [...missed].flatMap(([contact, holders]) => (holders.size > half ? [contact] : []));
  const holders = new Set(atRisk().flatMap((contact) => [...(missed.get(contact) ?? [])]));
  if (holders.size === 0) return undefined;

  async function deliverTo(holder: EncodedContact): Promise<void> {
    const lacking = () => atRisk().filter((contact) => missed.get(contact)?.has(holder));
    for (let attempts = 0; attempts < MAX_ATTEMPTS && lacking().length > 0; attempts++) {
      if (attempts > 0) await alarms.sleep(PAUSE_MS);
      for (const contacts of framesOf(lacking())) {
        const response = await deps.findNode(holder, announceQuery(contacts), {});
        if (receiptOf(response) !== 'stored') break;
        const { declined = [], notHeld = [], setFull = [] } = response;
        const refused = [...declined, ...notHeld, ...setFull];
        for (const [i, contact] of contacts.entries())
          if (!refused.includes(i) && missed.get(contact)?.delete(holder)) patience.onProgress();
      }
    }
  }

  return patience.waitFor(Promise.allSettled(Array.from(holders, deliverTo))).then(atRisk);
}
