// The PINGs that ask a host about its registrations, and the meaning of their responses.

import type { TransportInfo } from '../../../../base/contracts/transport.ts';
import { DisgoverError } from '../../../../base/errors.ts';
import type { ContactId } from '../../../../base/id/contact-id.ts';
import {
  addressesOf,
  addressKey,
  haveSameAddresses,
  isRelayedOnly,
} from '../../../../base/wire/addresses.ts';
import { EncodedContact } from '../../../../base/wire/contact-codec.ts';
import { digestOf } from '../../../../base/wire/digests.ts';
import type { Digest, HostAnswer } from '../../../../base/wire/messages.ts';
import type { HostQuery } from '../../../../net/rpc/client.ts';
import type { Registrar } from '../../host/registrar.ts';
import type { Contacts } from '../contacts.ts';
import {
  asConfirmed,
  type Confirmation,
  type Copy,
  type HostCopy,
  isHostedAt,
  unconfirmedCopy,
} from '../copy.ts';
import { type AskingDeps, askRelays } from './ask-relays.ts';

export const SILENT: Confirmation = Object.freeze({ type: 'silent', isRefused: false });
const STARTING: Confirmation = Object.freeze({ type: 'silent', isRefused: false, isStarting: true });

/** The relays of a client-only host respond, but none of them reaches it. */
export class HostUnreached extends DisgoverError {
  /** For how long they all have been without it, if they know. */
  readonly goneMs: number;

  constructor({ heardMs = 0 }: HostAnswer) {
    super('TIMEOUT', 'no relay reaches the host');
    this.goneMs = heardMs;
  }
}

export interface QuestionDeps extends AskingDeps {
  readonly contacts: Pick<Contacts, 'held' | 'hosts' | 'replicas' | 'screening'>;
  readonly registrar: Pick<Registrar, 'answerAbout'>;
}

/**
 * Confirms many copies from one host with a single PING that carries their hashes. The result has `undefined`
 * for each copy that the host did not confirm.
 * @throws if the PING fails.
 */
export async function askByDigests(
  copies: readonly HostCopy[],
  deps: QuestionDeps,
  askedAt: number,
): Promise<readonly (Confirmation | undefined)[]> {
  const firstCopy = copies[0] as HostCopy;
  // This node does not ping itself. It confirms nothing here, so the caller uses `askAbout` for each copy.
  if (isHostedHere(firstCopy, deps)) return [];
  const digests = copies.map(({ contact }) => digestOf(contact));
  const { confirmed, host } = await sendDigests(firstCopy, digests, deps);
  return copies.map((copy, i) =>
    confirmed?.[i] ? { type: 'confirmed', copy: asConfirmed({ ...copy, host }, askedAt) } : undefined,
  );
}

async function sendDigests(
  copy: HostCopy,
  digests: readonly Digest[],
  deps: QuestionDeps,
): Promise<Pick<HostAnswer, 'confirmed'> & Pick<HostCopy, 'host'>> {
  const { contact, host } = copy;
  if (!isRelayedOnly(contact)) {
    const [{ confirmed = [] }, responder] = await askDirectly(
      copy,
      { id: deps.self.contact.idBytes, digests },
      deps,
    );
    return { confirmed, host: responder.id };
  }
  // Without the host's node id, a relay could pass on only the question about a single id.
  if (host === undefined) return {};
  const answer = await askRelays(contact, deps, {}, { question: { host, isOutranked: false }, digests });
  if (answer.confirmed === undefined) throw new HostUnreached(answer);
  return { confirmed: answer.confirmed, host };
}

/**
 * Asks a host to confirm one copy. A host without an address of its own is asked through its relays.
 * @param isOutranked Tells the host that another contact may have superseded its own.
 * @param askedAt Is recorded as the time of the confirmation.
 * @throws if the PING fails.
 */
export async function askAbout(
  copy: HostCopy,
  isOutranked: boolean,
  deps: QuestionDeps,
  askedAt: number,
): Promise<Confirmation> {
  const { contact } = copy;
  const interpret = (answer: HostAnswer, host: ContactId | undefined) =>
    interpretAnswer(copy, answer, asConfirmed({ ...copy, host }, askedAt), deps);
  if (isHostedHere(copy, deps)) {
    const answer = deps.registrar.answerAbout(contact.id, { isOutranked });
    if (answer.contact !== undefined) return interpret(answer, deps.self.contact.id);
    const ofTwin = deps.self.mayHaveHiddenTwin ? await askTwin(copy, isOutranked, deps) : undefined;
    if (ofTwin?.confirmation !== undefined) return interpret(ofTwin, copy.host);
    return { type: 'denied' };
  }
  if (isRelayedOnly(contact)) {
    const answer = await askRelays(contact, deps, {}, { question: { host: copy.host, isOutranked } });
    const wasHostReached = answer.contact !== undefined || answer.confirmation !== undefined;
    if (wasHostReached) return interpret(answer, copy.host ?? answer.confirmation?.host);
    // A copy that does not name its host says nothing about the others with these relays.
    if (copy.host === undefined) return SILENT;
    throw new HostUnreached(answer);
  }
  const ping = { id: contact.idBytes, question: { isOutranked }, copy: contact };
  const [pong, responder] = await askDirectly(copy, ping, deps);
  return interpret(pong, responder.id);
}

/** A copy with our key may be from another client-only process. A relay never passes a question back to its sender. */
function askTwin({ contact, host }: HostCopy, isOutranked: boolean, deps: QuestionDeps) {
  return askRelays(contact, deps, {}, { question: { host, isOutranked } }).catch(() => undefined);
}

function isHostedHere(copy: Copy, { self }: QuestionDeps): boolean {
  return isHostedAt(copy, self.contact) || self.isAt(addressesOf(copy.contact));
}

/**
 * Pings the host of a copy. Tries its node id first, which can reuse an open session or save a signature in the
 * handshake. If that does not reach the host at the contact's address, pings whichever node listens there.
 */
async function askDirectly(
  { contact, host }: Copy,
  ping: HostQuery,
  { client, routing, self }: QuestionDeps,
) {
  if (!self.canDial(contact)) throw cannotDial('no address that this node can connect to');
  const addresses = addressesOf(contact);
  // After a restart with a new key, each question to the old key would cost a failed handshake, or join a dial that hangs.
  const mayBeAt = (address: TransportInfo) =>
    self.hasTransport(address.type) && (routing.lastIdAt(address) ?? host) === host;
  const isReplaced = host !== self.contact.id && !addresses.some(mayBeAt);
  if (host === undefined || isReplaced) return client.confirm(addresses, ping);
  try {
    const hostNode = EncodedContact.from({ id: host, transport: addresses });
    const answer = await client.confirm(hostNode, ping);
    const [, responder, dialledAddress] = answer;
    if (isAtAddressOf(contact, addresses, responder, dialledAddress, routing)) return answer;
  } catch (error) {
    // If another node answered, the host may have restarted with a new key. So go on to ask by address alone.
    if (!isWrongNodeError(error)) throw error;
  }
  return client.confirm(addresses, ping).catch((error) => {
    // Two processes with the same key refuse each other. The host is running, but only other nodes can ask it.
    if (host === self.contact.id && isWrongNodeError(error))
      throw cannotDial('the host has the key of this node');
    throw error;
  });
}

/**
 * Whether the responder is known to listen at one of the contact's addresses. Its node id does not prove that:
 * a node can lie about its address, and two processes can share a key.
 */
function isAtAddressOf(
  contact: EncodedContact,
  addresses: readonly TransportInfo[],
  responder: EncodedContact,
  dialledAddress: TransportInfo | undefined,
  routing: QuestionDeps['routing'],
): boolean {
  for (const address of addresses) {
    if (dialledAddress !== undefined && addressKey(dialledAddress) === addressKey(address)) return true;
    if (routing.hasAnsweredAt(address, responder) && haveSameAddresses(responder, contact)) return true;
  }
  return false;
}

/** Whether the dial reached a different node from the intended one, or a node with our own id. */
function isWrongNodeError(error: unknown): boolean {
  return (
    error instanceof DisgoverError && (error.code === 'ERR_ID_MISMATCH' || error.code === 'ERR_SELF_CONNECT')
  );
}

function cannotDial(reason: string): DisgoverError {
  return new DisgoverError('NO_TRANSPORT_FOR', reason);
}

/**
 * Decides whether a host's response confirms, updates or denies our copy of its contact.
 * @param refreshedCopy Our copy with a new time of confirmation, for use if the host confirms it.
 */
function interpretAnswer(
  ourCopy: HostCopy,
  answer: HostAnswer,
  refreshedCopy: HostCopy,
  deps: QuestionDeps,
): Confirmation {
  const { contact, confirmation } = answer;
  if (contact === undefined) {
    // A new process at the host's address may still register the id.
    return confirmation?.isStarting ? STARTING : { type: 'denied' };
  }
  const better = betterCopyIn(answer, ourCopy, deps);
  const copy = { ...refreshedCopy, stamp: confirmation?.stamp ?? ourCopy.stamp };
  if (contact.equals(ourCopy.contact)) return { type: 'confirmed', copy, better };

  // The host has returned a different contact from the one that we asked about.
  if (!isValidReplacement(contact, ourCopy, deps)) return { type: 'denied' };
  if (isRelayedOnly(ourCopy.contact)) {
    const isFromSameRelayedHost =
      confirmation !== undefined && confirmation.host === refreshedCopy.host && isRelayedOnly(contact);
    // A relay may have answered with another host's contact. That says nothing about our copy's host, so we treat
    // that host as unresponsive.
    if (!isFromSameRelayedHost) return SILENT;
  } else if (!haveSameAddresses(contact, ourCopy.contact)) {
    // A version with a different address must be confirmed at that address first.
    return { type: 'denied', better: unconfirmedCopy(contact, ourCopy.expiresAt, confirmation) };
  }
  return { type: 'confirmed', copy: { ...copy, contact }, better };
}

/** If the host has named a valid contact that beats its own, returns that contact as an unconfirmed copy. */
function betterCopyIn(answer: HostAnswer, ourCopy: HostCopy, deps: QuestionDeps): HostCopy | undefined {
  const referral = answer.confirmation?.better;
  if (referral === undefined || !isValidReplacement(referral.contact, ourCopy, deps)) return undefined;
  return unconfirmedCopy(referral.contact, ourCopy.expiresAt, referral);
}

/** Whether the contact has the same id as our copy, and passes this node's checks of incoming contacts. */
function isValidReplacement(contact: EncodedContact, ourCopy: HostCopy, { contacts }: QuestionDeps): boolean {
  return contact.id === ourCopy.contact.id && !contacts.screening.refusalOf(contact);
}
