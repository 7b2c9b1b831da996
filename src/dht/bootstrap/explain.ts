// Builds the report of `bootstrap.explain()`: the state of each source and seed, with hints for the operator.

import { type DisgoverError, type FaultCode, SAID_BY_PEER } from '../../base/errors.js';
import { addressesOf } from '../../base/wire/addresses.js';
import type { Join, JoinParts } from './join.js';
import type { BootstrapFault, BootstrapReport, SeedReport, SourceReport } from './report.js';
import type { KnownSeed } from './seed-list.js';
import type { SourceWatch } from './source-watch.js';

export interface ExplainInput {
  readonly join: Join;
  readonly sources: readonly SourceWatch[];
  readonly expected: number | undefined;
  readonly isKnown: JoinParts['isKnown'];
  /** Add this to a time from `runtime.now()` to get Unix time in milliseconds. */
  readonly clockShiftMs: number;
}

const hints: Partial<Record<FaultCode, string>> = {
  DIAL_FAILED: 'nobody listens there, or a firewall is between: check host and port, and that the node runs',
  TIMEOUT: 'it takes the link and does not answer: is it a node, and does it still run?',
  HANDSHAKE_TIMEOUT: 'it takes the link and does not answer: is it a node, and does it still run?',
  LINK_LOST: 'it ended the link without a word: its own log says why',
  BAD_MAGIC: 'something else listens there: check the port',
  FRAME_TOO_LARGE: 'something else listens there: check the port',
  GROUP_MISMATCH: 'it belongs to another group: see the option `group`',
  ID_MISMATCH: 'another node is at that address: leave out the id, or mend it',
  BAD_SECRET: 'its group has another secret, or one of the two gives none: see the option `secret`',
  KEY_REQUIRED: 'it wants a node with a key: leave out the option `id`, or give `identity`',
  VERSION_MISMATCH: 'it speaks another version of the protocol: upgrade the older node',
  NOT_ADMITTED:
    'it admits only members of its cluster, or its hook `admit` says no: ask an agent, or give its controllers the option `readers`',
  GUEST: 'the control plane of its cluster has not let this node in yet',
  CLUSTER_MISMATCH:
    'it belongs to another control plane: leave out this seed, or give all controllers one store',
  TLS_REQUIRED: 'it wants encrypted links: see the option `tls`',
  TLS_FAILED: 'no TLS there, or a certificate that is not trusted: see the option `tls`',
  DIAL_DENIED: 'the option `dial` forbids it',
  TOO_MANY_SESSIONS: 'it has as many sessions as it may: it is asked again',
  RATE_LIMITED: 'it was asked too often: it is asked again',
};

/** Hints for system error codes that are more specific than `DIAL_FAILED`. */
const systemHints: Readonly<Record<string, string>> = {
  ENOTFOUND: 'there is no such host name: check how it is written',
  EAI_AGAIN: 'the host name cannot be looked up: check the resolver of this machine',
  EHOSTUNREACH: 'this machine has no route to that address: check the address and the network',
  ENETUNREACH: 'this machine has no route to that address: check the address and the network',
};

export function explain({ join, sources, expected, isKnown, clockShiftMs }: ExplainInput): BootstrapReport {
  const hint = hintOf(join, sources.length > 0, expected);
  return {
    state: join.state,
    ...(hint !== undefined && { hint }),
    sources: sources.map((source) => sourceReport(source, clockShiftMs)),
    seeds: join.seeds.all.map((seed) => seedReport(seed, isKnown(seed.target, seed.id), clockShiftMs)),
  };
}

function sourceReport(source: SourceWatch, clockShiftMs: number): SourceReport {
  const { name, seeds, updatedAt, hint, fault, nextTryAt, faults } = source;
  return {
    name,
    ...(seeds !== undefined && { seeds }),
    ...(updatedAt !== undefined && { updatedAt: updatedAt + clockShiftMs }),
    ...(hint !== undefined && { hint }),
    ...(fault !== undefined && { fault: sourceFault(fault) }),
    ...(nextTryAt !== undefined && { nextTryAt: nextTryAt + clockShiftMs }),
    ...(faults.length > 0 && { faults: faults.map(sourceFault) }),
  };
}

function seedReport(seed: KnownSeed, isKnown: boolean, clockShiftMs: number): SeedReport {
  const { target, namedBy, id, triedAt, fault, nextAt } = seed;
  const state = stateOf(seed, isKnown);
  const hasFailed = fault !== undefined && state !== 'known';
  return {
    transport: addressesOf(target),
    sources: Array.from(namedBy.keys(), ({ name }) => name),
    state,
    ...(id !== undefined && { id }),
    ...(triedAt !== undefined && { triedAt: triedAt + clockShiftMs }),
    ...(hasFailed && state !== 'self' && { fault: faultReport(fault) }),
    ...((state === 'failed' || state === 'waiting') && { nextTryAt: nextAt + clockShiftMs }),
  };
}

function stateOf({ isSelf, isAsked, fault, id }: KnownSeed, isKnown: boolean): SeedReport['state'] {
  if (isSelf) return 'self';
  if (isKnown) return 'known';
  if (isAsked) return 'asked';
  if (fault !== undefined) return 'failed';
  return id === undefined ? 'waiting' : 'known';
}

/** The message of a source's error already contains its remedy, so it gets no hint. */
function sourceFault({ code, message }: DisgoverError): BootstrapFault {
  return { code, message };
}

function faultReport({ code, fault, message, cause }: DisgoverError): BootstrapFault {
  const { code: systemCode = '' } = (cause ?? {}) as { readonly code?: string };
  // An HTTP status shows that the server is reachable. A peer's refusal already contains its remedy.
  const isPlain = message.includes('HTTP ') || message.includes(`${SAID_BY_PEER}: `);
  const hint = isPlain ? undefined : (systemHints[systemCode] ?? hints[fault]);
  return { code, message, ...(hint !== undefined && { hint }) };
}

function hintOf({ state, seeds }: Join, hasSources: boolean, expected = 1): string | undefined {
  const named = seeds.otherNodes + 1;
  if (state === 'joining' && named < expected)
    return `${expected} nodes are expected, and ${named} are named, this one included: add seeds, or expect fewer`;
  if (state === 'alone' && hasSources)
    return 'this node is a group of its own: no source names another node. See what each of them says, unless other nodes are to come to it';
  if (state === 'alone')
    return 'this node is a group of its own: give it seeds or a source, unless others are to come to it';
  if (state === 'isolated')
    return named === 1
      ? 'no source names another node: see what each of them says'
      : 'no seed lets this node in: see why each of them fails';
  return undefined;
}
