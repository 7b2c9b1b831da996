// The dependencies of `LookupRunner` and `Contacts`, for tests and models that run them without a whole node.

import type { Key } from '../../src/base/id/key.ts';
import type { EncodedContact } from '../../src/base/wire/contact-codec.ts';
import type { Conflict, Equivocation } from '../../src/dht/arbitration/conflict.ts';
import type { ContactsDeps } from '../../src/dht/entities/contacts/deps.ts';
import type { LookupRunnerDeps } from '../../src/dht/kademlia/lookup/lookup-runner.ts';

export interface LookupStubs
  extends Pick<LookupRunnerDeps, 'alarms' | 'findNode'>,
    Partial<Pick<LookupRunnerDeps, 'findThrough' | 'bridges' | 'bootstrap'>> {
  readonly options: Omit<LookupRunnerDeps['options'], 'transports' | 'replicas'>;
  readonly start: LookupRunnerDeps['peers']['startNodes'];
  /** Whether the node is another one that may be asked. Default true. */
  readonly isEligible?: LookupRunnerDeps['routing']['isQuarantined'];
  readonly lateMs?: number;
  /** Default so many that nobody is likely to be a holder. */
  readonly networkSize?: number;
  readonly onLookup?: LookupRunnerDeps['routing']['recordLookup'];
}

export function stubLookupDeps(node: LookupStubs): LookupRunnerDeps {
  const { options, start, isEligible, lateMs = 100, networkSize = Number.POSITIVE_INFINITY } = node;
  return {
    options: { replicas: options.k, ...options, transports: [{ name: 'memory' } as never] },
    alarms: node.alarms,
    self: {
      contact: { id: '', key: new Uint8Array(32) as Key, addresses: [] } as never,
      transportNames: new Set(['memory']),
    },
    bootstrap: node.bootstrap ?? {
      start: async () => {},
      seeksOthers: false,
      seedSummary: { count: 0, fault: undefined },
    },
    bridges: node.bridges ?? { contacts: [] },
    peers: { startNodes: start },
    pool: { get: () => undefined, roundTripOf: () => ({ lateMs }) as never },
    roundTrip: { ms: undefined, deadlineMs: 500, fewMs: () => lateMs },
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

/** A callback that is not given does nothing. */
export interface ContactsStubs extends Pick<ContactsDeps, 'arbitration' | 'admission'> {
  readonly own: EncodedContact;
  readonly now: () => number;
  readonly onConflict?: (conflict: Conflict) => void;
  readonly onEquivocation?: (equivocation: Equivocation) => void;
  readonly tell?: ContactsDeps['events']['onOutranked'];
  readonly onClaimRefused?: ContactsDeps['events']['onChallenged'];
}

export function stubContactsDeps(holder: ContactsStubs): ContactsDeps {
  const { own, now, arbitration, admission, onConflict, onEquivocation } = holder;
  const heard = { conflict: onConflict, equivocation: onEquivocation };
  return {
    options: { runtime: { now, randomBytes: (length: number) => new Uint8Array(length) } } as never,
    self: { contact: own },
    arbitration,
    admission,
    reports: { emitAndCount: (name, event) => heard[name as keyof typeof heard]?.(event as never) },
    events: {
      onOutranked: holder.tell ?? (() => {}),
      onChallenged: holder.onClaimRefused ?? (() => {}),
      onKeyReused() {},
      onSetFull() {},
      onRanked() {},
    },
  };
}
