// Reads and compares the addresses in a contact: those of its host and those of its relays.

import { endpoint } from '../address/host.ts';
import type { TransportInfo } from '../contracts/transport.ts';
import { orThrow, quote, Refusal } from '../errors.ts';
import { binaryText, utf8 } from '../id/bytes.ts';
import { type ContactId, checkContactId } from '../id/contact-id.ts';
import { EncodedContact } from './contact-codec.ts';
import { canonicalJson, isSameJson } from './json.ts';

/** The id and the address of a relay, which forwards PINGs to a host that cannot be dialled. */
export interface RelayAddress {
  readonly via: ContactId;
  readonly address: TransportInfo;
}

/** The addresses of a contact, except those of relays. A target that is no contact is returned as a list. */
export function addressesOf(
  target: EncodedContact | TransportInfo | readonly TransportInfo[],
): readonly TransportInfo[] {
  if (!(target instanceof EncodedContact)) return Array.isArray(target) ? target : [target as TransportInfo];
  const { addresses } = target;
  for (const address of addresses)
    if (isRelayed(address)) return addresses.filter((other) => !isRelayed(other));
  return addresses;
}

/** The id of a target that is a contact. */
export function idOfTarget(target: Parameters<typeof addressesOf>[0]): ContactId | undefined {
  return target instanceof EncodedContact ? target.id : undefined;
}

/** The relays of a contact. Entries with an invalid id are skipped. */
export function relaysOf(contact: EncodedContact): readonly RelayAddress[] {
  return contact.addresses.flatMap(({ via, ...address }) => {
    const id = via === undefined ? undefined : checkContactId(via);
    return id === undefined || id instanceof Refusal ? [] : [{ via: id, address }];
  });
}

/** Whether the contact is reachable only through relays. */
export function isRelayedOnly(contact: EncodedContact): boolean {
  const { addresses } = contact;
  return addresses.length > 0 && addresses.every(isRelayed);
}

/** Whether two contacts of a client-only host are one version, which has moved to other relays. */
export function differOnlyInRelays(a: EncodedContact, b: EncodedContact): boolean {
  if (!isRelayedOnly(a) || !isRelayedOnly(b)) return false;
  return isSameJson({ ...a.contact, transport: null }, { ...b.contact, transport: null });
}

/** Caches `addressKey` for frozen addresses, because each request looks up its session by that key. */
const keys = new WeakMap<TransportInfo, string>();

/** A map key for an address. It is JSON because a peer may send a `host` that cannot become a string. */
export function addressKey(address: TransportInfo): string {
  const known = keys.get(address);
  if (known !== undefined) return known;
  const { type, host, port, path, via } = address;
  const key = JSON.stringify(host === undefined ? address : { type, host, port, path, via });
  if (Object.isFrozen(address)) keys.set(address, key);
  return key;
}

/** Whether two contacts have the same set of addresses. */
export function haveSameAddresses(a: EncodedContact, b: EncodedContact): boolean {
  if (a === b) return true;
  const [one, other] = [a.addresses, b.addresses];
  // Each find compares a new contact with this node's, so it is worth saving the keys.
  if (one.length === 1 && other.length === 1 && areApart(one[0] as TransportInfo, other[0] as TransportInfo))
    return false;
  return placeOf(a) === placeOf(b);
}

function areApart({ host, port }: TransportInfo, other: TransportInfo): boolean {
  return (typeof host === 'string' && host !== other.host) || (Number.isInteger(port) && port !== other.port);
}

const TRANSPORT = '"transport":';
/** The field `transport` of each node's contact, as encoded. */
const transportFields = new WeakMap<EncodedContact, string>();

/**
 * A quick test, which does not parse the contact. It is true only if the contact's `transport` is that of the node,
 * or if it has none. If it is false, `haveSameAddresses` must decide.
 */
export function isSurelyAt({ bytes }: EncodedContact, node: EncodedContact): boolean {
  let field = transportFields.get(node);
  if (field === undefined) {
    field = binaryText(utf8(TRANSPORT + orThrow(canonicalJson(node.contact.transport ?? null))));
    transportFields.set(node, field);
  }
  const text = binaryText(bytes);
  const at = text.indexOf(TRANSPORT);
  return text.startsWith(field, at) && !text.includes(TRANSPORT, at + 1);
}

/** A map key for all addresses of a contact. Empty if it has none. */
export function placeOf({ addresses }: EncodedContact): string {
  if (addresses.length === 1) return addressKey(addresses[0] as TransportInfo);
  return addresses.map(addressKey).sort().join();
}

/** A map key for the process of a node: its id and its addresses, since two processes may share a key. It sorts as ids do. */
export function processOf(node: EncodedContact): string {
  return `${node.id} ${placeOf(node)}`;
}

function isRelayed({ via }: TransportInfo): boolean {
  return via !== undefined;
}

/** The addresses for a message, such as `tcp://10.0.0.7:6742`. They may come from a peer, so they are escaped. */
export function placeTextOf({ addresses }: { readonly addresses: readonly TransportInfo[] }): string {
  const textOf = (address: TransportInfo) =>
    typeof address.host === 'string' && typeof address.port === 'number'
      ? `${address.type}://${endpoint(address.host, address.port)}`
      : JSON.stringify(address);
  return quote(addresses.map(textOf).join(', '), PLACE_TEXT_LENGTH).slice(1, -1);
}

const PLACE_TEXT_LENGTH = 200;
