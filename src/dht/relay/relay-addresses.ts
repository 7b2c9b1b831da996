// The addresses of relays, which the contact of an entity has in place of an address of its host. Pure.

import { compareText } from '../../base/arbiter/text.js';
import type { TransportInfo } from '../../base/contracts/transport.js';
import { limits } from '../../base/limits.js';
import { addressesOf } from '../../base/wire/addresses.js';
import type { EncodedContact } from '../../base/wire/contact-codec.js';

/**
 * One address of each relay, of as many types as possible, since not every node dials every type. The order of the relays does not
 * matter: a changed order would be a changed contact, which is announced anew.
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
