// Tells the holders: a lookup towards the key, and one burst to the k closest that carries the contact.

import type { TransportInfo } from '../../../base/contracts/transport.js';
import {
  type DisgoverError,
  type FaultCode,
  isContactRefused,
  type Refusal,
  RequestRefused,
} from '../../../base/errors.js';
import { bytesOfContactId } from '../../../base/id/contact-id.js';
import { keyOf } from '../../../base/id/key.js';
import type { Abortable } from '../../../base/runtime/abort.js';
import type { EncodedContact } from '../../../base/wire/contact-codec.js';
import type { Nodes } from '../../../base/wire/messages.js';
import type { NodesQuery } from '../../../net/rpc/client.js';
import { wasNotDialled } from '../../../net/session/dial-policy.js';
import type { Contacts } from '../../contacts/contacts.js';
import { converge } from '../../lookup/converge.js';
import type { LookupRunner, RunOptions } from '../../lookup/lookup-runner.js';
import type { AckLevel } from '../ack-level.js';
import { AckCounter } from './acks.js';
import { Answers, KNOWS_BETTER } from './answers.js';

export interface AnnounceParts {
  readonly contacts: Contacts;
  readonly lookupRunner: LookupRunner;
  /** What a holder has answered is no contact that may be used. */
  readonly onRefused: (from: EncodedContact, refusal: Refusal) => void;
  /** A holder that is alive does not take ours, for this reason. Called for each holder. */
  readonly onNotHeld: (own: EncodedContact, holder: EncodedContact, code: FaultCode) => void;
  /** Tells the host of a contact that ours has replaced. Resolves either way. */
  readonly tell: (host: TransportInfo, query: NodesQuery, signal: Abortable | undefined) => Promise<void>;
}

/** Enough to tell holders; without `onRefused` and `tell`, their answers are not followed. */
type Parts = Pick<AnnounceParts, 'contacts' | 'lookupRunner'>;

/** Hosts of older contacts that are told of ours directly, at most. */
const HOSTS_TOLD = 8;

/**
 * Announces a registration to its k holders.
 * @throws as the walk does: `ERR_NO_NODES`, `ERR_LOOKUP_TIMEOUT`, `ERR_CLOSED`, the signal's reason.
 */
export async function announce(
  own: EncodedContact,
  parts: AnnounceParts,
  options: Pick<RunOptions, 'signal'> = {},
): Promise<AckLevel> {
  const query = { target: { id: bytesOfContactId(own.id) }, announced: [own] };
  // Bounded by HOSTS_TOLD.
  const displaced = new Map<string, TransportInfo>();
  const answers = new Answers(parts, (_own, host) => {
    if (displaced.size < HOSTS_TOLD) displaced.set(JSON.stringify(host), host);
  });
  // One holder for each reason. Bounded by the codes.
  const refusedBy = new Map<FaultCode, EncodedContact>();
  const onRefused = (holder: EncodedContact, { fault }: RequestRefused) => refusedBy.set(fault, holder);
  const onNodes = (nodes: Nodes, from: EncodedContact) => answers.hear(own, nodes, from);
  const ackLevel = await tellHolders(query, parts, options, onNodes, onRefused);
  // A refusal does not carry the contact that the holder has instead.
  if ([...refusedBy.keys()].some((code) => KNOWS_BETTER.has(code)))
    await askFirst(query, parts, options, (nodes, from) => answers.hearExact(own, nodes, from));
  for (const [code, holder] of refusedBy) parts.onNotHeld(own, holder, code);
  await Promise.all(Array.from(displaced.values(), (host) => parts.tell(host, query, options.signal)));
  return ackLevel;
}

/** Announces a contact for its host, to which this node is a relay. What holders answer is not followed. @throws as `announce`. */
export function announceFor(contact: EncodedContact, parts: Parts): Promise<AckLevel> {
  const query = { target: { id: bytesOfContactId(contact.id) }, announced: [contact] };
  return tellHolders(query, parts, {}, () => {});
}

/**
 * How many nodes are told of a withdrawal. More than the k that are told of a registration: nodes that have joined since then are closer
 * than some of the holders, which have the contact all the same.
 */
export function toldOfWithdrawal(k: number): number {
  return Math.ceil(1.5 * k);
}

/** Tells the holders that the contact is no more. @throws as `announce`. */
export function withdraw(
  own: EncodedContact,
  parts: Parts,
  options: Pick<RunOptions, 'signal'> = {},
): Promise<AckLevel> {
  const query = { target: { id: bytesOfContactId(own.id) }, withdrawn: [own] };
  const count = toldOfWithdrawal(parts.lookupRunner.k);
  return tellHolders(query, parts, { ...options, count }, () => {});
}

/** Walks to the target, until `isOne` is true of an answer. Carries no contact. */
async function askFirst(
  { target }: NodesQuery,
  { lookupRunner }: Parts,
  options: Pick<RunOptions, 'signal'>,
  isOne: (nodes: Nodes, from: EncodedContact) => boolean,
): Promise<void> {
  try {
    await lookupRunner.run(
      { target },
      options,
      (step) => step.type !== 'failed' && isOne(step.nodes, step.peer.contact),
    );
  } catch {
    // The contact was announced; the node that could say more is gone.
  }
}

async function tellHolders(
  query: NodesQuery & { readonly target: { readonly id: Uint8Array } },
  { lookupRunner, contacts }: Parts,
  options: Pick<RunOptions, 'signal' | 'count'>,
  onNodes: (nodes: Nodes, from: EncodedContact) => void,
  onRefused: (holder: EncodedContact, refusal: RequestRefused) => void = () => {},
): Promise<AckLevel> {
  const audience = new AckCounter(
    keyOf(query.target.id),
    lookupRunner.k,
    (id) => contacts.hosted(id) !== undefined,
  );
  const onNamed = (nodes: readonly EncodedContact[]) => audience.add(nodes);
  try {
    for await (const step of converge(lookupRunner, query, { ...options, onNamed })) {
      const { contact } = step.peer;
      if (step.type === 'answered') {
        onNodes(step.nodes, contact);
        audience.add([contact, ...step.nodes.contacts]);
      } else {
        const { error: fault } = step;
        if (fault instanceof RequestRefused) onRefused(contact, fault);
        else if (wasNotDialled(fault)) audience.bar(contact);
        if (!isContactRefused(fault)) continue;
      }
      audience.heard(contact);
    }
  } catch (fault) {
    // To a walk, a refusal is no answer.
    const isHeard = audience.ackLevel !== 'none' && (fault as DisgoverError).code === 'ERR_NO_NODES';
    if (!isHeard) throw fault;
  }
  return audience.ackLevel;
}
