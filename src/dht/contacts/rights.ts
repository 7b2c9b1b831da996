// Which nodes may announce and withdraw a contact: the node that hosts it, and the relays that the contact names.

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
  /** Whether the node has answered at the addresses in its contact. Default false: they are a claim. */
  readonly isAddressProved?: boolean;
  /** Whether this node cannot dial these addresses, and takes the sender's word for them. Default false. */
  readonly isAddressTaken?: boolean;
  /** What the sender can dial. Absent: the same as this node. */
  readonly reach?: Reach;
  /** The announce was made after the tombstones up to this number. Absent: it may be older than any. */
  readonly afterMark?: number | undefined;
}

/**
 * Why the sender may not announce the contact. A node announces contacts at its own address, once it has answered there, and
 * contacts without any address. A contact that names relays only comes from a node that cannot be dialled, or from one of the relays.
 */
export function refusalOfAnnounce(contact: EncodedContact, sender: Sender): Refusal | undefined {
  const { from, isAddressProved, isAddressTaken } = sender;
  const refusal = foreign(contact, sender);
  if (refusal !== undefined || isAddressProved || isAddressTaken || !isAt(contact, from)) return refusal;
  return new Refusal('DIAL_FAILED', `${from.id} does not answer at its address`);
}

/** Why the contact cannot be one that the sender hosts, wherever the sender is. */
export function foreign(contact: EncodedContact, { from }: Sender): Refusal | undefined {
  if (contact.contact.transport === undefined || isAt(contact, from)) return undefined;
  if (from.contact.transport === undefined && isRelayedOnly(contact)) return undefined;
  if (isRelayFor(contact, from)) return undefined;
  return new Refusal('FOREIGN_TRANSPORT', `${contact.id} is not hosted at ${from.id}`);
}

/**
 * Whether the sender may withdraw a contact that stands: it has announced the contact itself, is a relay of it, or has answered at its
 * address, as a host that was started anew under another id. `announcer`: the node that has announced the contact, where that is known.
 */
export function mayWithdraw(
  current: EncodedContact,
  announcer: ContactId | undefined,
  sender: Sender,
): boolean {
  return announcer === sender.from.id || isHostOrRelay(current, sender);
}

/** Whether the sender is known to host the contact, or to be one of the relays that it names. */
export function isHostOrRelay(contact: EncodedContact, { from, isAddressProved }: Sender): boolean {
  return (isAddressProved === true && isAt(contact, from)) || isRelayFor(contact, from);
}

/**
 * Tells the host of a part from others of the same id: by its address, where it has answered; by its node id, where it cannot be dialled. A
 * relay may announce the parts of several such hosts, which only their contents tell apart.
 */
export function hostOf(part: EncodedContact, announcer: ContactId): string {
  if (!isRelayedOnly(part)) return textOf(part.contact.transport) ?? announcer;
  const isByRelay = relaysOf(part).some(({ via }) => via === announcer);
  return isByRelay ? `${announcer} ${base64Of(sha256(part.bytes))}` : announcer;
}

/** Whether a contact has the addresses of the node, and there are any. */
function isAt(contact: EncodedContact, node: EncodedContact): boolean {
  const [a, b] = [contact, node].map((each) => textOf(each.contact.transport));
  return a !== undefined && a === b;
}

/** Of addresses that were parsed, and cannot change: those of a host are compared with each contact that it announces. */
const texts = new WeakMap<object, string | undefined>();

function textOf(transport: Contact['transport']): string | undefined {
  if (transport === undefined || texts.has(transport)) return texts.get(transport as object);
  const json = canonicalJson(transport);
  const text = typeof json === 'string' ? json : undefined;
  if (Object.isFrozen(transport)) texts.set(transport, text);
  return text;
}

/** Whether the node is one of the relays through which alone the contact's host is reached. */
function isRelayFor(contact: EncodedContact, node: EncodedContact): boolean {
  return isRelayedOnly(contact) && relaysOf(contact).some(({ via }) => via === node.id);
}
