// Pings the host of a contact: directly, or through its relays if the host cannot be dialled.

import { DisgoverError, Refusal } from '../../../../base/errors.ts';
import { type Abortable, abortable } from '../../../../base/runtime/abort.ts';
import type { Alarms } from '../../../../base/runtime/alarms.ts';
import { addressesOf, type RelayAddress, relaysOf } from '../../../../base/wire/addresses.ts';
import { EncodedContact } from '../../../../base/wire/contact-codec.ts';
import type { HostAnswer, HostQuestion } from '../../../../base/wire/messages.ts';
import type { RequestOptions, RpcClient } from '../../../../net/rpc/client.ts';
import type { Routing } from '../../../kademlia/routing/routing.ts';
import type { OwnNode } from '../../../own-node.ts';
import type { RelayHooks } from '../../hooks.ts';

export interface AskingDeps {
  readonly self: OwnNode;
  readonly alarms: Alarms;
  readonly client: RpcClient;
  readonly routing: Routing;
  /** Used if this node is itself a relay of the host. */
  readonly relayHooks: Pick<RelayHooks, 'askHost'> | undefined;
}

/** If a relay has not responded within this time, the next one is asked too. A late response is still accepted. */
const RELAY_LATE_MS = 250;

/**
 * Pings the host of a contact, directly if possible and otherwise through its relays.
 * @param mapResult Turns the host's current contact into the result. It gets `undefined` if the host does not have
 *   the id, or if relays respond but none reaches the host.
 * @throws `ERR_NO_TRANSPORT_FOR`, `ERR_ID_MISMATCH`, any error of a ping, or the signal's reason.
 */
export function askHost<Result>(
  target: EncodedContact,
  deps: AskingDeps,
  signal: Abortable | undefined,
  mapResult: (contact: EncodedContact | undefined, from?: EncodedContact) => Result,
): Promise<Result> {
  const addresses = addressesOf(target);
  for (const { type } of addresses) {
    if (!deps.self.hasTransport(type)) continue;
    return deps.client.ping(addresses, target.idBytes, { signal, visit: true }, (pong, { isVisit, peer }) => {
      // A one-off connection (`isVisit`) normally leaves the routing table alone. But if the target is the peer's
      // own node contact, have the table verify and add that node.
      if (isVisit && peer?.id === target.id) deps.routing.verify(peer);
      return mapResult(checkedContactIn(pong, target), peer);
    });
  }
  return askRelays(target, deps, { signal }).then(({ contact }) => mapResult(contact));
}

/**
 * Pings a host through its relays, and resolves to the host's first response. If relays respond but none gets an answer from
 * the host, the result has only `heardMs`: for how long every responding relay has been without it.
 * @throws the same errors as `askHost`. If all relays fail, the last failure is thrown.
 */
export async function askRelays(
  target: EncodedContact,
  deps: AskingDeps,
  options: RequestOptions,
  question?: HostQuestion,
): Promise<HostAnswer> {
  const { signal } = options;
  let hasRelayAnswered = false;
  let heardMs = Number.POSITIVE_INFINITY;
  let lastError: unknown = new DisgoverError('NO_TRANSPORT_FOR', 'no address that this node can connect to');
  const hostAnswer = Promise.withResolvers<HostAnswer>();
  const tryRelay = async (pingRelay: () => Promise<HostAnswer>) => {
    try {
      const answer = await pingRelay();
      if (isFromHost(answer, target)) hostAnswer.resolve(answer);
      hasRelayAnswered = true;
      heardMs = Math.min(heardMs, answer.heardMs ?? 0);
    } catch (error) {
      if (signal?.aborted || isClosedError(error)) hostAnswer.reject(error);
      lastError = error;
    }
  };
  const attempts: Promise<void>[] = [];
  for (const relay of relaysOf(target)) {
    const pingRelay = prepareRelayPing(relay, target, deps, options, question);
    if (pingRelay === undefined) continue;
    const attempt = tryRelay(pingRelay);
    attempts.push(attempt);
    // Move on to the next relay when this one is late, or finishes without an answer from the host. Only
    // `hostAnswer` resolves to a value. Earlier attempts keep running.
    const answer = await Promise.race([hostAnswer.promise, attempt, deps.alarms.sleep(RELAY_LATE_MS)]);
    if (answer) return answer;
  }
  // All relays have been tried. Wait for the host's answer, or until every attempt has ended.
  const answer = await Promise.race([hostAnswer.promise, Promise.all(attempts).then(() => undefined)]);
  if (answer) return answer;
  if (!hasRelayAnswered) throw lastError;
  return { heardMs };
}

/** Returns a function that asks the relay, or `undefined` if this node cannot reach the relay. */
function prepareRelayPing(
  { via: relayId, address }: RelayAddress,
  target: EncodedContact,
  { self, client, routing, relayHooks }: AskingDeps,
  options: RequestOptions,
  question: HostQuestion | undefined,
): (() => Promise<HostAnswer>) | undefined {
  if (relayId === self.contact.id) return () => pingOwnRelayedHost(target, relayHooks, options, question);
  // Prefer the relay's address in the routing table. The address in the contact is the one that the host uses,
  // and might not work from here.
  const relayInTable = routing.get(relayId);
  if (relayInTable === undefined && !self.hasTransport(address.type)) return undefined;
  // After a relay's restart with a new key, each question to the old key would cost a failed handshake.
  if (relayInTable === undefined && (routing.lastIdAt(address) ?? relayId) !== relayId)
    return () =>
      Promise.reject(new DisgoverError('ID_MISMATCH', 'another node has the address of the relay'));
  const relay = relayInTable ?? EncodedContact.from({ id: relayId, transport: address });
  return () => client.pingThrough(relay, target.idBytes, options, question);
}

/** Pings a host for which this node is itself the relay. The answer is empty if the host is not connected. */
async function pingOwnRelayedHost(
  target: EncodedContact,
  relayHooks: AskingDeps['relayHooks'],
  { signal }: RequestOptions,
  question: HostQuestion | undefined,
): Promise<HostAnswer> {
  const pendingAnswer = Promise.resolve(relayHooks?.askHost(target.id, question));
  const answer = await abortable(pendingAnswer, signal);
  if (answer instanceof Refusal) throw DisgoverError.from(answer);
  return answer ?? {};
}

/** Whether a relay's answer comes from the host. */
function isFromHost(answer: HostAnswer, target: EncodedContact): boolean {
  return (
    checkedContactIn(answer, target) !== undefined || (answer.confirmation ?? answer.confirmed) !== undefined
  );
}

function isClosedError(error: unknown): boolean {
  return error instanceof DisgoverError && error.code === 'ERR_CLOSED';
}

/** The contact in the answer, if any. @throws `ERR_ID_MISMATCH` if its id is not the one that was asked for. */
function checkedContactIn({ contact }: HostAnswer, target: EncodedContact): EncodedContact | undefined {
  if (contact === undefined || contact.id === target.id) return contact;
  throw new DisgoverError('ID_MISMATCH', `asked ${target.id} got ${contact.id}`);
}
