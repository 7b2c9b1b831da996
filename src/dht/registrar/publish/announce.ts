// Kademlia's STORE for one id: a lookup of its key, then one burst that carries the contact to the holders.

import {
  type DisgoverError,
  type FaultCode,
  isContactRefused,
  isRefused,
  RequestRefused,
} from '../../../base/errors.js';
import type { ContactId } from '../../../base/id/contact-id.js';
import { keyOf } from '../../../base/id/key.js';
import { limits } from '../../../base/limits.js';
import type { EncodedContact } from '../../../base/wire/contact-codec.js';
import { ANY_COPY, type Nodes } from '../../../base/wire/messages.js';
import type { NodesQuery } from '../../../net/rpc/client.js';
import { wasNotDialled } from '../../../net/session/dial-policy.js';
import { lifetimeMsOf } from '../../contacts/copy.js';
import { type ConvergeOptions, converge } from '../../lookup/converge.js';
import { INCOMPLETE_LOOKUP, type LookupRunner } from '../../lookup/lookup-runner.js';
import type { QueryStep } from '../../lookup/run-lookup.js';
import { AckCounter, type AckLevel } from './acks.js';
import { Answers, type AnswersDeps, CONFLICT_CODES } from './answers.js';

export interface AnnounceDeps extends AnswersDeps {
  readonly lookupRunner: LookupRunner;
}

/** The dependencies needed to send to holders without handling their responses. */
type Deps = Pick<AnnounceDeps, 'contacts' | 'lookupRunner'>;

interface Options extends Pick<ConvergeOptions, 'signal' | 'start'> {
  /**
   * Set when resending a version. Holders may refuse a signed one as a replay, so `STALE_SEQ` does not end a
   * claim.
   */
  readonly mayBeEcho?: boolean;
}

/** A query that announces the contacts and targets the first of them. */
export function announceQuery(announced: readonly EncodedContact[]) {
  return { target: { id: (announced[0] as EncodedContact).idBytes }, announced };
}

/**
 * Announces a registration to its holders, and handles the conflicts that they report.
 * @throws `ERR_NO_NODES`, `ERR_LOOKUP_TIMEOUT`, `ERR_CLOSED`, or the signal's reason.
 */
export async function announce(
  own: EncodedContact,
  deps: AnnounceDeps,
  { mayBeEcho, ...options }: Options = {},
): Promise<AckLevel> {
  // If another host's contact has superseded ours, send that one too. Otherwise a new holder would know only
  // our losing contact, and return it to finds.
  const rival = deps.contacts.livingRival(own.id);
  const ttlSeconds = rival && Math.floor(Math.min(rival.until - deps.now(), limits.registrationMs) / 1_000);
  const handedOver = rival && [{ contact: rival.contact, ttlSeconds: ttlSeconds as number, origin: rival }];
  const query = { ...announceQuery([own]), handedOver };
  const answers = new Answers(deps);
  // For each error code, the last holder that refused the announce with it.
  const refusedBy = new Map<FaultCode, EncodedContact>();
  const onRefused = (holder: EncodedContact, { fault }: RequestRefused) => {
    refusedBy.set(fault, holder);
    if (fault === 'STALE_SEQ' && !mayBeEcho) answers.handleOutdated(own, fault);
  };
  const onNodes = (nodes: Nodes, from: EncodedContact) => answers.handle(nodes, from, [own], true);
  const onMissed = (holder: EncodedContact) => deps.redelivery.toHolder(holder, own.id);
  // Limit the time: the next announce waits for this one, and must arrive before the copies expire.
  const timeoutMs = Math.min(limits.lookupMs, lifetimeMsOf(own) / 4);
  const timed = { ...options, timeoutMs };
  try {
    const ackLevel = await sendToHolders(query, deps, timed, { onNodes, onRefused, onMissed });
    // A refusal does not include the rival contact, so look it up. A failed lookup does not fail the announce.
    const hasRival = (step: QueryStep) =>
      step.type !== 'failed' && answers.handleExact(own, step.nodes, step.peer.contact);
    if ([...refusedBy.keys()].some((code) => CONFLICT_CODES.has(code)))
      await deps.lookupRunner
        .run({ target: query.target, wanted: ANY_COPY }, { signal: options.signal }, hasRival)
        .catch(() => {});
    await deps.redelivery.flush();
    return ackLevel;
  } finally {
    for (const [code, holder] of refusedBy) deps.onNotHeld(own, holder, code);
  }
}

/** Announces a contact for a host that this node relays. Ignores conflicts. @throws as `announce`. */
export function announceFor(contact: EncodedContact, host: ContactId, deps: Deps): Promise<AckLevel> {
  return sendToHolders({ ...announceQuery([contact]), host }, deps, {});
}

/**
 * How many of the closest nodes get a withdrawal. This is more than `replicas`, because nodes that joined
 * since the announce may have displaced holders that still have the contact.
 */
export function withdrawalFanout(replicas: number): number {
  return Math.ceil(1.5 * replicas);
}

/** How long an urgent send looks for holders. A closing node cannot wait for unresponsive nodes to time out. */
export const PATIENCE_MS = 500;

/** Sends a withdrawal to the holders. `host`: the node for which a relay does so. @throws as `announce`. */
export function withdraw(
  own: EncodedContact,
  deps: Deps,
  options: Options = {},
  host?: ContactId,
): Promise<AckLevel> {
  const query = { target: { id: own.idBytes }, withdrawn: [own], host };
  const count = withdrawalFanout(deps.lookupRunner.replicas);
  return sendToHolders(query, deps, { ...options, count, approachMs: PATIENCE_MS });
}

interface Listeners {
  readonly onNodes?: (nodes: Nodes, from: EncodedContact) => void;
  readonly onRefused?: (holder: EncodedContact, refusal: RequestRefused) => void;
  /** Called for each holder that has not acknowledged, unless it is known to be down. */
  readonly onMissed?: (holder: EncodedContact) => void;
}

/** Looks up the holders of the query's target, sends them the query, and counts their acks. */
async function sendToHolders(
  query: NodesQuery & { readonly target: { readonly id: Uint8Array } },
  { lookupRunner, contacts }: Deps,
  options: ConvergeOptions,
  { onNodes, onRefused, onMissed }: Listeners = {},
): Promise<AckLevel> {
  const isOwn = (id: ContactId) => contacts.hostedContact(id) !== undefined;
  const acks = new AckCounter(keyOf(query.target.id), lookupRunner.replicas, isOwn);
  const gone = new Set<ContactId>(); // at most one entry per request of the lookup
  const onNodesListed = (nodes: readonly EncodedContact[]) => acks.add(nodes);
  // Counts the acks. Always returns false, because true would end the lookup early.
  const visit = (step: QueryStep) => {
    const { contact } = step.peer;
    if (step.type === 'answered') {
      onNodes?.(step.nodes, contact);
      acks.add([contact, ...step.nodes.contacts]);
      // A closing holder's response is not an ack. That holder hands its replicas to other nodes, but loses
      // any that arrive just before it exits.
      if (step.nodes.unsure === 'closing' && query.announced !== undefined) return false;
    } else {
      const { error } = step;
      if (error instanceof RequestRefused) onRefused?.(contact, error);
      else if (wasNotDialled(error)) acks.exclude(contact);
      else if (isRefused(error)) gone.add(contact.id);
      if (!isContactRefused(error)) return false;
    }
    acks.ack(contact);
    return false;
  };
  try {
    await converge(lookupRunner, query, { ...options, onNodesListed }, visit);
  } catch (error) {
    // The lookup throws if some nodes are late, or if all refuse the contact. But one ack is enough for the send
    // to succeed. A holder that refuses the contact has received it, so that counts as an ack too.
    const isIncomplete = INCOMPLETE_LOOKUP.has((error as DisgoverError).code);
    if (!isIncomplete || acks.ackLevel === 'none') throw error;
  }
  for (const holder of acks.missing) if (!gone.has(holder.id)) onMissed?.(holder);
  return acks.ackLevel;
}
