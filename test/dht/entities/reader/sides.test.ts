import { expect } from 'chai';
import { Sides } from '../../../../src/dht/entities/reader/sides.ts';
import type { QueryStep } from '../../../../src/dht/kademlia/lookup/run-lookup.ts';

const response = { type: 'answered', nodes: {} } as QueryStep;
const failure = { type: 'failed' } as QueryStep;
const report = { type: 'answered', nodes: { knowsOutOfReach: true } } as QueryStep;
const BRIDGE = { contact: { addresses: [{ type: 'ws' }] } } as never;
const ofBridge = (step: QueryStep): QueryStep => ({ ...step, peer: BRIDGE, isOnBehalf: true });

const oneSide = {
  mayEndLookupEarly: true,
  maySkipLookup: true,
  mayCacheMiss: true,
  hasUnsearched: false,
  needsBridge: false,
};
const needsBridge = { needsBridge: true, maySkipLookup: false };
const unsearched = { ...needsBridge, hasUnsearched: true };

interface Given {
  readonly steps?: readonly QueryStep[];
  readonly isDivided?: boolean;
  readonly onBehalf?: boolean;
  readonly isOutranked?: boolean;
}

describe('Sides', () => {
  const cases: [string, Given, Partial<typeof oneSide>][] = [
    ['restricts nothing with one side', { steps: [response, failure] }, {}],
    ['needs a bridge once another side is reported', { steps: [report, response] }, unsearched],
    ['is satisfied by the search of one bridge', { steps: [report, ofBridge(report)] }, {}],
    [
      'keeps a side unsearched if the bridge fails',
      { steps: [report, ofBridge(failure)] },
      { ...unsearched, mayCacheMiss: false },
    ],
    [
      'caches no miss if only a second bridge responds',
      { steps: [report, ofBridge(failure), ofBridge(response)] },
      { mayCacheMiss: false },
    ],
    [
      'caches no miss if the read must leave a side out',
      { steps: [report], onBehalf: false },
      { mayCacheMiss: false },
    ],
    ['needs a bridge if the holders cannot reach a better host', { isOutranked: true }, needsBridge],
    [
      'needs a full lookup on a node with several sides',
      { isDivided: true },
      { mayEndLookupEarly: false, maySkipLookup: false },
    ],
  ];
  for (const [title, given, expected] of cases)
    it(title, () => {
      const { steps = [], isDivided = false, onBehalf = true, isOutranked = false } = given;
      const sides = new Sides({ isDivided }, { onBehalf }, { isOutranked });
      for (const step of steps) sides.recordStep(step);
      expect(sides).to.include({ ...oneSide, ...expected });
    });
});
