// Pings the host of a contact: directly, or through its relays if the host cannot be dialled.

import { DisgoverError, Refusal } from '../../base/errors.js';
import { type Abortable, abortable } from '../../base/runtime/abort.js';
import type { Alarms } from '../../base/runtime/alarms.js';
import { withResolvers } from '../../base/runtime/with-resolvers.js';
import { addressesOf, type RelayAddress, relaysOf } from '../../base/wire/addresses.js';
import { EncodedContact } from '../../base/wire/contact-codec.js';
import type { Question } from '../../base/wire/messages.js';
import type { RequestOptions, RpcClient } from '../../net/rpc/client.js';
import type { HostAnswer } from '../../net/rpc/handlers/ping.js';
import type { OwnNode } from '../own-node.js';
import type { Routing } from '../routing/routing.js';
import type { RelayedHosts } from './relayed-hosts.js';

export interface AskingDeps {
  readonly self: OwnNode;
  readonly alarms: Alarms;
  readonly client: RpcClient;
  readonly routing: Routing;
  /** Used if this node is itself a relay of the host. */
  readonly relayService: { readonly hosts: Pick<RelayedHosts, 'ping'> };
}

/** If a relay has not responded within this time, the next one is asked too. A late response is still accepted. */
const RELAY_LATE_MS = 250;

/**
 * Pings the host of `asked`, passes its current contact to `read`, and resolves to the result. `read` gets
 * `undefined` if the host, or every relay that answers, does not have the id.
 * @throws DisgoverError `ERR_NO_TRANSPORT_FOR`, `ERR_ID_MISMATCH`, the errors of a ping; the signal's reason.
 */
export function askHost<Result>(
  asked: EncodedContact,
  deps: AskingDeps,
  signal: Abortable | undefined,
  read: (contact: EncodedContact | undefined, from?: EncodedContact) => Result,
): Promise<Result> {
  const addresses = addressesOf(asked);
  for (const { type } of addresses) {
    if (!deps.self.hasTransport(type)) continue;
    return deps.client.ping(addresses, asked.idBytes, { signal, visit: true }, (pong, { isVisit, peer }) => {
      // A visit is a link that does not add its peer to the routing table. If the peer is the very node that we
      // asked for, offer it to the table anyway.
      if (isVisit && peer?.id === asked.id) deps.routing.verify(peer);
      return read(contactIn(pong, asked), peer);
    });
  }
  return askRelays(asked, deps, { signal }).then(({ contact }) => read(contact));
}

/**
 * Pings a host through its relays, and resolves to the host's first response. The result is empty if relays
 * respond but none gets an answer from the host.
 * @throws the same errors as `askHost`.
 */
export async function askRelays(
  asked: EncodedContact,
  deps: AskingDeps,
  options: RequestOptions,
  question?: Question,
): Promise<HostAnswer> {
  const { signal } = options;
  let hasRelayAnswered = false;
  let lastError: unknown = new DisgoverError('NO_TRANSPORT_FOR', 'no address that this node can connect to');
  const hostAnswer = withResolvers<HostAnswer>();
  const askOne = async (ask: () => Promise<HostAnswer>) => {
    try {
      const answer = await ask();
      if (contactIn(answer, asked) !== undefined || answer.confirmation !== undefined)
        hostAnswer.resolve(answer);
      hasRelayAnswered = true;
    } catch (error) {
      if (signal?.aborted || (error instanceof DisgoverError && error.code === 'ERR_CLOSED'))
        hostAnswer.reject(error);
      lastError = error;
    }
  };
  const asks: Promise<void>[] = [];
  for (const relay of relaysOf(asked)) {
    const ask = askerOf(relay, asked, deps, options, question);
    if (ask === undefined) continue;
    asks.push(askOne(ask));
    // Move on to the next relay when this one is late, or finishes without an answer from the host.
    const answer = await Promise.race([hostAnswer.promise, asks.at(-1), deps.alarms.sleep(RELAY_LATE_MS)]);
    if (answer) return answer;
  }
  const answer = await Promise.race([hostAnswer.promise, Promise.all(asks).then(() => undefined)]);
  if (answer) return answer;
  if (!hasRelayAnswered) throw lastError;
  return {};
}

/** Returns a function that asks the relay, or `undefined` if this node cannot reach the relay. */
function askerOf(
  { via, address }: RelayAddress,
  asked: EncodedContact,
  { self, client, routing, relayService }: AskingDeps,
  options: RequestOptions,
  question: Question | undefined,
): (() => Promise<HostAnswer>) | undefined {
  if (via === self.contact.id) {
    return async () => {
      const answer = await abortable(
        Promise.resolve(relayService.hosts.ping(asked.id, undefined, question)),
        options.signal,
      );
      if (answer instanceof Refusal) throw DisgoverError.from(answer);
      return answer ?? {};
    };
  }
  // Prefer the relay's address in the routing table. The address in the contact is the one that the host uses,
  // and might not work from here.
  const known = routing.get(via);
  if (known === undefined && !self.hasTransport(address.type)) return undefined;
  const relay = known ?? EncodedContact.from({ id: via, transport: address });
  return () => client.pingThrough(relay, asked.idBytes, options, question);
}

/** The contact in the answer, if any. @throws `ERR_ID_MISMATCH` if its id is not the one that was asked for. */
function contactIn({ contact }: HostAnswer, asked: EncodedContact): EncodedContact | undefined {
  if (contact === undefined || contact.id === asked.id) return contact;
  throw new DisgoverError('ID_MISMATCH', `asked ${asked.id} got ${contact.id}`);
}
