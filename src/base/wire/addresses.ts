// The addresses in a contact: those of its host, those of its relays, and when two addresses are the same.

import type { TransportInfo } from '../contracts/transport.js';
import { Refusal } from '../errors.js';
import { equalBytes } from '../id/bytes.js';
import { type ContactId, checkContactId } from '../id/contact-id.js';
import { EncodedContact } from './contact-codec.js';

/** A node that passes PINGs on to a host that cannot be dialled, and where that node is. */
export interface RelayAddress {
  readonly via: ContactId;
  readonly address: TransportInfo;
}

/** The addresses at which a contact says it can be dialled, none when it cannot be parsed; or those that are given. */
export function addressesOf(
  target: EncodedContact | TransportInfo | readonly TransportInfo[],
): readonly TransportInfo[] {
  if (!(target instanceof EncodedContact)) return Array.isArray(target) ? target : [target as TransportInfo];
  const { addresses } = target;
  for (const address of addresses)
    if (isRelayed(address)) return addresses.filter((other) => !isRelayed(other));
  return addresses;
}

/** The relays that a contact names; one whose id is none is passed over. */
export function relaysOf(contact: EncodedContact): readonly RelayAddress[] {
  return contact.addresses.flatMap(({ via, ...address }) => {
    const id = via === undefined ? undefined : checkContactId(via);
    return id === undefined || id instanceof Refusal ? [] : [{ via: id, address }];
  });
}

/** Whether there are addresses, and all of them are of relays: the host itself cannot be dialled. */
export function isRelayedOnly(contact: EncodedContact): boolean {
  const { addresses } = contact;
  return addresses.length > 0 && addresses.every(isRelayed);
}

/** Of addresses that cannot change: a request to an address looks for its session by this. */
const keys = new WeakMap<TransportInfo, string>();

/** As JSON, which is total for what came as JSON: a peer may send a `host` that no template could turn into text. */
export function addressKey(address: TransportInfo): string {
  const known = keys.get(address);
  if (known !== undefined) return known;
  const { type, host, port, path, via } = address;
  const key = JSON.stringify(host === undefined ? address : { type, host, port, path, via });
  if (Object.isFrozen(address)) keys.set(address, key);
  return key;
}

/** Whether two contacts are at the same place: each address of one is an address of the other. */
export function haveSameAddresses(a: EncodedContact, b: EncodedContact): boolean {
  return a === b || placeOf(a) === placeOf(b);
}

/** Whether a contact is another one at a new place: both are equal but for their addresses. */
export function isRelocated(before: EncodedContact, now: EncodedContact): boolean {
  if (equalBytes(before.bytes, now.bytes) || haveSameAddresses(before, now)) return false;
  const [a, b] = [before, now].map(({ id, contact }) => EncodedContact.encodeEntity(id, contact));
  before.forgetParsed();
  return a instanceof EncodedContact && b instanceof EncodedContact && a.equals(b);
}

/** A text that contacts at the same place share; empty where there is no address. */
export function placeOf({ addresses }: EncodedContact): string {
  return addresses.map(addressKey).sort().join();
}

function isRelayed({ via }: TransportInfo): boolean {
  return via !== undefined;
}
