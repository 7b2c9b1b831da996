// Reports what happens in a node through events, metrics, the log and warnings. Reporting never blocks the node.

import { warn } from '#platform';
import { UNDECLARED_SET_ADVICE } from '../base/arbiter/sets.js';
import type { Logger } from '../base/contracts/logger.js';
import type { Metrics } from '../base/contracts/metrics.js';
import {
  asDisgoverError,
  DisgoverError,
  detailOf,
  type FaultCode,
  quote,
  quoteThrown,
  type Refusal,
} from '../base/errors.js';
import { limits } from '../base/limits.js';
import { addressesOf } from '../base/wire/addresses.js';
import type { EncodedContact } from '../base/wire/contact-codec.js';
import type { DialTarget } from '../net/session/dial-policy.js';
import type { ArbiterFault } from './contacts/arbitrate.js';
import { type DisgoverEvents, Events } from './events.js';
import type { JoinState } from './join-report.js';
import { Warnings } from './warnings.js';

const MAX_REMEMBERED_WARNINGS = 100;
/**
 * The messages already emitted as process warnings, shared by all nodes without a logger. A thousand nodes
 * with one faulty arbiter thus warn once. Cleared when it reaches MAX_REMEMBERED_WARNINGS.
 */
const processWarnings = new Set<string>();

/** What the user can do when a holder refuses one of our registrations. */
const adviceByCode: Partial<Record<FaultCode, string>> = {
  DIAL_FAILED: 'this node does not respond at its advertised address; see the option `advertise`',
  ARBITER_MISMATCH: 'its arbiter keeps another contact; start all with the same arbiter',
  TOO_MANY_CONTACTS: `most holders have no room: they need more heldBytes, or the id has ${limits.partsOfContact} hosts`,
  SET_FULL:
    'its set is full, so finds lack elements of this host; split it among several names, or raise maxEntries or maxBytes if its arbiter has them',
  GUEST: 'its cluster has a control plane, which has not admitted this node',
  ID_KEY_MISMATCH: 'the id belongs to another key',
  BAD_SIGNATURE: 'its group signs contacts; start this node with the arbiter `signed()`, too',
};

const ID_TAKEN_CODES: ReadonlySet<FaultCode> = new Set(['ID_KEY_MISMATCH', 'STALE_SEQ']);

export class Reports {
  readonly events = new Events((event, cause) => this.#warnOfListenerError(event, cause));
  readonly warnings = new Warnings();
  readonly #logger: Logger;
  readonly #metrics: Metrics;
  readonly #hasLogger: boolean;
  #hasWarnedOfIsolation = false;

  /** If `hasLogger` is false, `logger` is a silent stub, and warnings are emitted with `process.emitWarning`. */
  constructor(logger: Logger, metrics: Metrics, hasLogger = true) {
    this.#logger = logger;
    this.#metrics = metrics;
    this.#hasLogger = hasLogger;
  }

  count(name: string, code?: string): void {
    this.#metrics.increment(name, code === undefined ? undefined : { code });
  }

  get isTimed(): boolean {
    return this.#metrics.timing !== undefined;
  }

  recordTiming(name: 'request' | 'find', ms: number): void {
    this.#metrics.timing?.(name, ms);
  }

  /** Emits an event and counts it under the same name. */
  emitAndCount<Name extends 'conflict' | 'equivocation' | 'displaced'>(
    name: Name,
    event: DisgoverEvents[Name],
  ): void {
    this.count(name);
    if (name === 'equivocation') this.#warnOfKeyUsedTwice(event as DisgoverEvents['equivocation']);
    this.events.emit(name, event);
  }

  /** Emits the event for a change of the routing table. */
  emitTableChange(name: 'nodeAdded' | 'nodeRemoved', { contact }: EncodedContact): void {
    this.events.emit(name, { contact });
  }

  state(state: JoinState): void {
    this.#logger.info({ state }, 'state');
    this.events.emit('state', { state });
  }

  seedFailed(seed: DialTarget, { code, message }: DisgoverError): void {
    // A node that is waiting for admission to a cluster retries often, so warnings would flood the log.
    const level = code === 'ERR_GUEST' ? 'debug' : 'warn';
    this.#logger[level]({ seed: addressesOf(seed), code, detail: message }, 'seed failed');
  }

  /** Reports that we refused a peer, or a contact or response from it. `remote` is the peer's address or id. */
  refused(remote: string, { code, detail }: Refusal, by?: DisgoverEvents['refused']['by']): void {
    this.count('refused', code);
    this.#logger.debug({ remote, code, detail }, 'refused');
    this.events.emit('refused', { remote, code, detail, ...(by && { by }) });
  }

  registrationRefused(event: DisgoverEvents['registrationRefused']): void {
    const { id, code } = event;
    this.count('registrationRefused', code);
    const advice = adviceByCode[code] ?? 'see docs/ERRORS.md';
    const detail = `another node refuses to hold ${quote(id)}, which is registered here: ${advice}`;
    const fields = { ...event, detail };
    // An id that another owner has taken is not a fault of this node, so it is only logged.
    if (ID_TAKEN_CODES.has(code)) this.#logger.warn(fields, 'registration refused');
    else this.#warnOnce(new DisgoverError(code, detail), fields, 'registration refused');
    this.events.emit('registrationRefused', event);
  }

  arbiterFault(fault: ArbiterFault): void {
    const { code, detail, candidate } = fault;
    this.count('arbiterFault', code);
    const outcome = 'the known contact is kept, the arriving one ignored';
    const advice = candidate.data === undefined ? ' (it has no data: nodes are contacts, too)' : '';
    const warning = new DisgoverError(code, `${detail}; ${outcome}${advice}`, { cause: fault.cause });
    this.#warnOnce(warning, { code, detail, id: candidate.id }, 'arbiter fault');
    this.events.emit('arbiterFault', fault);
  }

  /** Warns once that no other node is reachable. */
  warnOfIsolation(lastSeedError: DisgoverError | undefined): void {
    if (this.#hasWarnedOfIsolation) return;
    this.#hasWarnedOfIsolation = true;
    const reason =
      lastSeedError === undefined
        ? 'no source names another node'
        : `no seed lets this node in, last: ${lastSeedError.message}`;
    const detail = `${reason}; other nodes cannot find its registrations. See node.bootstrap.explain()`;
    const warning = new DisgoverError('NO_NODES', detail);
    this.#warnOnce(warning, { state: 'isolated', code: warning.fault, detail }, 'no node is reachable');
  }

  warnOfOtherArbiter(peer: EncodedContact, ourDescription: string, peerDescription: string): void {
    const ourArbiter = quoteArbiterText(ourDescription);
    const peerArbiter = quoteArbiterText(peerDescription);
    const detail = `a peer uses the arbiter ${peerArbiter}, this node ${ourArbiter}: start all with the same arbiter`;
    const warning = new DisgoverError('ARBITER_MISMATCH', detail);
    this.#warnOnce(warning, { code: warning.fault, detail, peer: peer.id }, 'another arbiter');
  }

  warnOfOtherReplicas(peer: EncodedContact, ourReplicas: number, peerReplicas: number): void {
    const detail = `a peer has replicas: ${peerReplicas}, this node ${ourReplicas}: start all with the same value`;
    const warning = new DisgoverError('REPLICAS_MISMATCH', detail);
    this.#warnOnce(warning, { code: warning.fault, detail, peer: peer.id }, 'another number of replicas');
  }

  warnOfOtherQuorum(peer: EncodedContact, ours: number | undefined, theirs: number | undefined): void {
    const detail = `a peer has quorum: ${theirs ?? 'none'}, this node ${ours ?? 'none'}: start all with the same value`;
    const warning = new DisgoverError('QUORUM_MISMATCH', detail);
    this.#warnOnce(warning, { code: warning.fault, detail, peer: peer.id }, 'another quorum');
  }

  warnOfUndeclaredSet(id: string): void {
    const detail = UNDECLARED_SET_ADVICE;
    this.#warnOnce(
      new DisgoverError('UNDECLARED_SET', detail),
      { code: 'UNDECLARED_SET', id, detail },
      'a set is not declared',
    );
  }

  /** Reports a bug, or a plugin or hook that breaks its contract. */
  fault(cause: unknown): void {
    const isFromAdmitHook = cause instanceof DisgoverError && cause.code === 'ERR_NOT_ADMITTED';
    this.count('fault', isFromAdmitHook ? cause.fault : undefined);
    this.#logger.error({ cause }, isFromAdmitHook ? 'the admit hook failed' : 'internal error');
    const warning = asDisgoverError(cause);
    const isNewCause = this.warnings.add(warning);
    if (isNewCause && !this.#hasLogger) warnProcess(warning);
  }

  /** Reports a warning that has no event of its own. */
  warn(warning: DisgoverError): void {
    this.#warnOnce(warning, { code: warning.fault, detail: detailOf(warning) }, warning.message);
  }

  #warnOfKeyUsedTwice({ candidate: { id } }: DisgoverEvents['equivocation']): void {
    const detail = 'a key has signed two contacts with one seq: two processes use it, or it was stolen';
    this.#warnOnce(new DisgoverError('KEY_USED_TWICE', detail), { id }, 'a key is used twice');
  }

  #warnOfListenerError(event: keyof DisgoverEvents, cause: unknown): void {
    const detail = `a listener of ${event} threw ${quoteThrown(cause)}`;
    this.#warnOnce(
      new DisgoverError('LISTENER_THREW', detail, { cause }),
      { event, cause },
      'listener threw',
    );
  }

  /** Warns at the first occurrence of each cause. Repeats are logged at debug level. */
  #warnOnce(warning: DisgoverError, fields: object, title: string): void {
    const isNewCause = this.warnings.add(warning);
    if (!isNewCause) this.#logger.debug(fields, title);
    else if (this.#hasLogger) this.#logger.warn(fields, title);
    else warnProcess(warning);
  }
}

/** Escapes an arbiter description, which may come from a peer. Quotation marks stay readable. */
function quoteArbiterText(text: string): string {
  const withoutOuterQuotes = quote(text, limits.arbiterTextBytes).slice(1, -1);
  const readableText = withoutOuterQuotes.replaceAll('\\"', '"');
  return `\`${readableText}\``;
}

function warnProcess({ code, message, cause }: DisgoverError): void {
  if (processWarnings.has(message)) return;
  if (processWarnings.size >= MAX_REMEMBERED_WARNINGS) processWarnings.clear();
  processWarnings.add(message);
  warn(message, code, cause instanceof Error ? cause.stack : undefined);
}
