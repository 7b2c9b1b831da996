// Authorisation: only a contact's host and the relays that it names may announce and withdraw it.

import { sha256 } from '#platform';
import type { Contact } from '../../base/contracts/contact.js';
import { Refusal } from '../../base/errors.js';
import { base64Of } from '../../base/id/base64.js';
import type { ContactId } from '../../base/id/contact-id.js';
import { isRelayedOnly, relaysOf } from '../../base/wire/addresses.js';
import type { EncodedContact } from '../../base/wire/contact-codec.js';
import { canonicalJson } from '../../base/wire/json.js';
import type { Reach } from '../routing/reach.js';

/** The node that announces or withdraws a contact. */
export interface Sender {
  readonly from: EncodedContact;
  /** Whether the sender has answered at the addresses in its contact. Default false. */
  readonly isAddressProved?: boolean;
  /** Whether this node cannot dial these addresses and accepts them unverified. Default false. */
  readonly isAddressTaken?: boolean;
  /** The sender's transports. Default: those of this node. */
  readonly reach?: Reach;
  /** The announce is newer than all tombstones up to this number. If absent, it may be older than any. */
  readonly afterMark?: number | undefined;
}

/**
 * A Refusal unless the sender may announce the contact. It may if the contact has no address or the sender's
 * verified one. A relayed contact must come from an undialable node or from one of the contact's relays.
 */
export function refusalOfAnnounce(contact: EncodedContact, sender: Sender): Refusal | undefined {
  const { from, isAddressProved, isAddressTaken } = sender;
  const refusal = refusalIfForeign(contact, sender);
  if (refusal !== undefined || isAddressProved || isAddressTaken || !isAt(contact, from)) return refusal;
  return new Refusal('DIAL_FAILED', `${from.id} does not answer at its address`);
}

/** Refuses a contact that the sender cannot host, even if the sender's own address is true. */
export function refusalIfForeign(contact: EncodedContact, { from }: Sender): Refusal | undefined {
  if (contact.contact.transport === undefined || isAt(contact, from)) return undefined;
  if (from.contact.transport === undefined && isRelayedOnly(contact)) return undefined;
  if (isRelayFor(contact, from)) return undefined;
  return new Refusal('FOREIGN_TRANSPORT', `${contact.id} is not hosted at ${from.id}`);
}

/**
 * Whether the sender may withdraw `current`. The sender must be the contact's announcer or one of its relays,
 * or must have answered at the contact's address (a host that restarted with another id).
 */
export function mayWithdraw(current: EncodedContact, announcer: ContactId | undefined, sender: Sender) {
  return announcer === sender.from.id || isHostOrRelay(current, sender);
}

/** Whether the sender has answered at the contact's address, or is one of the contact's relays. */
export function isHostOrRelay(contact: EncodedContact, { from, isAddressProved }: Sender): boolean {
  return (isAddressProved === true && isAt(contact, from)) || isRelayFor(contact, from);
}

/**
 * A key for the host of a part: its address, or its node id if it cannot be dialled. A relay may announce
 * parts for several hosts, so those keys also have a hash of the part.
 */
export function hostOf(part: EncodedContact, announcer: ContactId): string {
  if (!isRelayedOnly(part)) return textOf(part.contact.transport) ?? announcer;
  const isByRelay = relaysOf(part).some(({ via }) => via === announcer);
  return isByRelay ? `${announcer} ${base64Of(sha256(part.bytes))}` : announcer;
}

/** Whether the contact has addresses, and they are those of the node. */
function isAt(contact: EncodedContact, node: EncodedContact): boolean {
  const [a, b] = [contact, node].map((each) => textOf(each.contact.transport));
  return a !== undefined && a === b;
}

/** Caches the JSON of frozen addresses, which are compared with each contact that their host announces. */
const texts = new WeakMap<object, string | undefined>();

function textOf(transport: Contact['transport']): string | undefined {
  if (transport === undefined || texts.has(transport)) return texts.get(transport as object);
  const json = canonicalJson(transport);
  const text = typeof json === 'string' ? json : undefined;
  if (Object.isFrozen(transport)) texts.set(transport, text);
  return text;
}

/** Whether the contact is reachable only through relays, and the node is one of them. */
function isRelayFor(contact: EncodedContact, node: EncodedContact): boolean {
  return isRelayedOnly(contact) && relaysOf(contact).some(({ via }) => via === node.id);
}
