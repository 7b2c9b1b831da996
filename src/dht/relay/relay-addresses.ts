// Chooses the relay addresses for the contact of an entity whose host cannot be dialled.

import { compareText } from '../../base/arbiter/text.js';
import type { TransportInfo } from '../../base/contracts/transport.js';
import { limits } from '../../base/limits.js';
import { addressesOf } from '../../base/wire/addresses.js';
import type { EncodedContact } from '../../base/wire/contact-codec.js';

/**
 * One address per relay, covering as many transports as possible. The relays are sorted by id, because a
 * different order would change the contact and cause a new announce.
 */
export function relayAddresses(relays: readonly EncodedContact[]): readonly TransportInfo[] {
  const types = new Set<string>();
  const chosen: TransportInfo[] = [];
  const inOrder = [...relays].sort((a, b) => compareText(a.id, b.id));
  for (const relay of inOrder.slice(0, limits.addressesInContact)) {
    const addresses = addressesOf(relay);
    const address = addresses.find(({ type }) => !types.has(type)) ?? addresses[0];
    if (address === undefined) continue;
    types.add(address.type);
    chosen.push({ ...address, via: relay.id });
  }
  return chosen;
}
