// The parts of a node that walks and contacts need, where the network around it is played: by a model of many nodes, or by a test.

import type { Key } from '../../src/base/id/key.js';
import type { EncodedContact } from '../../src/base/wire/contact-codec.js';
import type { Conflict, Equivocation } from '../../src/dht/contacts/conflict.js';
import type { ContactsDeps } from '../../src/dht/contacts/deps.js';
import type { LookupRunnerDeps } from '../../src/dht/lookup/lookup-runner.js';

export interface PlayedNode
  extends Pick<LookupRunnerDeps, 'alarms' | 'findNode'>,
    Partial<Pick<LookupRunnerDeps, 'findThrough' | 'bridges' | 'bootstrap'>> {
  readonly options: Omit<LookupRunnerDeps['options'], 'transports'>;
  readonly start: LookupRunnerDeps['peers']['startNodes'];
  /** Whether the node is another one that may be asked. Default true. */
  readonly isEligible?: LookupRunnerDeps['routing']['isQuarantined'];
  readonly lateMs?: number;
  /** Default so many that nobody is likely to be a holder. */
  readonly networkSize?: number;
  readonly onLookup?: LookupRunnerDeps['routing']['recordLookup'];
}

export function partsOf(node: PlayedNode): LookupRunnerDeps {
  const { options, start, isEligible, lateMs = 100, networkSize = Number.POSITIVE_INFINITY } = node;
  return {
    options: { ...options, transports: [{ name: 'memory' }] },
    alarms: node.alarms,
    self: {
      contact: { id: '', key: new Uint8Array(32) as Key, addresses: [] },
      transportNames: new Set(['memory']),
    },
    bootstrap: node.bootstrap ?? { start: async () => {}, seedSummary: { count: 0, fault: undefined } },
    bridges: node.bridges ?? { contacts: [] },
    peers: { startNodes: start },
    pool: { get: () => undefined, roundTripOf: () => ({ lateMs }) },
    roundTrip: { deadlineMs: 500, fewMs: () => lateMs },
    routing: {
      isQuarantined: (id, contact) => isEligible?.(id, contact) === false,
      hasNoRecentFailure: true,
      hasFullBucket: true,
      size: 0,
      networkSize,
      awaitAddressChecks: async () => {},
      recordLookup: node.onLookup ?? (() => {}),
    },
    findNode: node.findNode,
    findThrough:
      node.findThrough ?? (() => Promise.reject(new Error('no node is asked on behalf of another'))),
  };
}

/** The parts of a node that its contacts need. What is not given does nothing. */
export interface PlayedHolder extends Pick<ContactsDeps, 'arbitration' | 'admission'> {
  readonly own: EncodedContact;
  readonly now: () => number;
  readonly onConflict?: (conflict: Conflict) => void;
  readonly onEquivocation?: (equivocation: Equivocation) => void;
  readonly tell?: ContactsDeps['dispatcher']['onOutranked'];
  readonly onClaimRefused?: ContactsDeps['dispatcher']['onChallenged'];
}

export function partsOfHolder(holder: PlayedHolder): ContactsDeps {
  const { own, now, arbitration, admission, onConflict, onEquivocation } = holder;
  const heard = { conflict: onConflict, equivocation: onEquivocation };
  return {
    options: { runtime: { now } },
    self: { contact: own },
    arbitration,
    admission,
    reports: { emitAndCount: (name: keyof typeof heard, event: never) => heard[name]?.(event) },
    dispatcher: {
      onOutranked: holder.tell ?? (() => {}),
      onChallenged: holder.onClaimRefused ?? (() => {}),
      onKeyReused() {},
      onSetFull() {},
      onRanked() {},
    },
  };
}
