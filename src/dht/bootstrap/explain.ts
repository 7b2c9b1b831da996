// Builds the report of `bootstrap.explain()`: the state of each source and seed, with hints for the operator.

import { type DisgoverError, type FaultCode, SAID_BY_PEER } from '../../base/errors.js';
import { addressesOf } from '../../base/wire/addresses.js';
import type { BootstrapFault, BootstrapReport, SeedReport, SourceReport } from '../join-report.js';
import type { Join, JoinDeps } from './join.js';
import type { KnownSeed } from './seed-list.js';
import type { SourceWatch } from './source-watch.js';

export interface ExplainInput {
  readonly join: Join;
  readonly sources: readonly SourceWatch[];
  readonly expected: number | undefined;
  readonly isKnown: JoinDeps['isKnown'];
  /** Add this to a time from `runtime.now()` to get Unix time in milliseconds. */
  readonly clockShiftMs: number;
}

const SILENT = 'the seed accepts the connection but does not respond: check that it is a running node';
const OTHER_SERVICE = 'another service listens there: check the port';

const hints: Partial<Record<FaultCode, string>> = {
  DIAL_FAILED: 'nothing listens there, or a firewall blocks it: check host and port, and that the node runs',
  TIMEOUT: SILENT,
  HANDSHAKE_TIMEOUT: SILENT,
  LINK_LOST: 'the seed closed the connection without a reason: see its log',
  BAD_MAGIC: OTHER_SERVICE,
  FRAME_TOO_LARGE: OTHER_SERVICE,
  GROUP_MISMATCH: 'the seed belongs to another group: see the option `group`',
  ID_MISMATCH: 'another node is at that address: correct the id or leave it out',
  BAD_SECRET: 'the secrets differ, or only one node has a secret: see the option `secret`',
  KEY_REQUIRED: 'the seed requires a node with a key: leave out the option `id`, or give `identity`',
  VERSION_MISMATCH: 'the seed uses another version of the protocol: upgrade the older node',
  NOT_ADMITTED:
    'the seed admits only members of its cluster, or its hook `admit` refuses: ask an agent, or give its controllers the option `readers`',
  GUEST: "the control plane of the seed's cluster has not admitted this node yet",
  CLUSTER_MISMATCH: 'the seed has another control plane: leave it out, or give all controllers one store',
  TLS_REQUIRED: 'the seed requires encrypted links: see the option `tls`',
  TLS_FAILED: 'the seed has no TLS, or its certificate is not trusted: see the option `tls`',
  DIAL_DENIED: 'the option `dial` forbids this address',
  TOO_MANY_SESSIONS: 'the seed has too many sessions: this node will retry',
  RATE_LIMITED: 'the seed got too many requests: this node will retry',
};

/** Hints for system error codes that are more specific than `DIAL_FAILED`. */
const systemHints: Readonly<Record<string, string>> = {
  ENOTFOUND: 'there is no such host name: check its spelling',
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
  // An HTTP status shows that the server is reachable, and a peer's refusal already says what to do.
  const needsNoHint = message.includes('HTTP ') || message.includes(`${SAID_BY_PEER}: `);
  const hint = needsNoHint ? undefined : (systemHints[systemCode] ?? hints[fault]);
  return { code, message, ...(hint !== undefined && { hint }) };
}

/** Advice for the operator on why the node has not joined, if there is any. */
function hintOf({ state, seeds }: Join, hasSources: boolean, expected = 1): string | undefined {
  const nodesWithSelf = seeds.otherNodeCount + 1;
  if (state === 'joining' && nodesWithSelf < expected)
    return `${expected} nodes are expected, and ${nodesWithSelf} are named, this one included: add seeds, or expect fewer`;
  if (state === 'alone' && hasSources)
    return 'this node is a group of its own: no source names another node. Check each source, unless other nodes will connect to this one';
  if (state === 'alone')
    return 'this node is a group of its own: give it seeds or a source, unless other nodes will connect to this one';
  if (state === 'isolated')
    return nodesWithSelf === 1
      ? 'no source names another node: see what each of them says'
      : 'no seed lets this node in: see why each of them fails';
  return undefined;
}
