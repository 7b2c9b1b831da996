// The parts of a node that walks and contacts need, where the network around it is played: by a model of many nodes, or by a test.

import type { Key } from '../../src/base/id/key.js';
import type { EncodedContact } from '../../src/base/wire/contact-codec.js';
import type { Conflict, Displacement, Equivocation } from '../../src/dht/contacts/conflict.js';
import type { PartsForContacts } from '../../src/dht/contacts/contacts.js';
import type { PartsForWalker } from '../../src/dht/lookup/walker.js';

export interface PlayedNode
  extends Pick<PartsForWalker, 'alarms' | 'findNode'>,
    Partial<Pick<PartsForWalker, 'findThrough' | 'bridges' | 'bootstrap'>> {
  readonly options: Omit<PartsForWalker['options'], 'transports'>;
  readonly start: PartsForWalker['peers']['start'];
  /** Whether the node is another one that may be asked. Default true. */
  readonly isEligible?: PartsForWalker['routing']['isQuarantined'];
  readonly lateMs?: number;
  /** Default so many that nobody is likely to be a holder. */
  readonly networkSize?: number;
  readonly onWalked?: PartsForWalker['routing']['walked'];
}

export function partsOf(node: PlayedNode): PartsForWalker {
  const { options, start, isEligible, lateMs = 100, networkSize = Number.POSITIVE_INFINITY } = node;
  return {
    options: { ...options, transports: [{ name: 'memory' }] },
    alarms: node.alarms,
    self: { contact: { id: '', key: new Uint8Array(32) as Key, addresses: [] }, spoken: new Set(['memory']) },
    bootstrap: node.bootstrap ?? { start: async () => {}, tried: { count: 0, fault: undefined } },
    bridges: node.bridges ?? { contacts: [] },
    peers: { start },
    pool: { get: () => undefined, roundTripOf: () => ({ lateMs }) },
    routing: {
      isQuarantined: (id, contact) => isEligible?.(id, contact) === false,
      isCalm: true,
      networkSize,
      settled: async () => {},
      walked: node.onWalked ?? (() => {}),
    },
    findNode: node.findNode,
    findThrough:
      node.findThrough ?? (() => Promise.reject(new Error('no node is asked on behalf of another'))),
  };
}

/** The parts of a node that its contacts need. What is not given does nothing. */
export interface PlayedHolder extends Pick<PartsForContacts, 'arbitration' | 'admission'> {
  readonly own: EncodedContact;
  readonly now: () => number;
  readonly isTooFarToHold?: PartsForContacts['routing']['isTooFarToHold'];
  readonly onConflict?: (conflict: Conflict) => void;
  readonly onEquivocation?: (equivocation: Equivocation) => void;
  readonly onDisplaced?: (displacement: Displacement) => void;
  readonly onClaimRefused?: PartsForContacts['registrar']['onClaimRefused'];
}

export function partsOfHolder(holder: PlayedHolder): PartsForContacts {
  const { own, now, arbitration, admission, onConflict, onEquivocation, onDisplaced } = holder;
  const heard = { conflict: onConflict, equivocation: onEquivocation };
  return {
    options: { runtime: { now } },
    self: { contact: own },
    arbitration,
    admission,
    routing: { isTooFarToHold: holder.isTooFarToHold ?? (() => false) },
    reports: { happened: (name: keyof typeof heard, event: never) => heard[name]?.(event) },
    registrar: {
      onClaimRefused: holder.onClaimRefused ?? (() => {}),
      onDisplaced: (lost, standing) => onDisplaced?.({ own: lost.contact, standing: standing.contact }),
    },
  };
}
