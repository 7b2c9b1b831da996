import { expect } from 'chai';
import {
  type PeerNews,
  type PeerState,
  RESPONSIVE,
  transition,
} from '../../../../src/dht/kademlia/liveness/peer-state.ts';
import { encodedNodeOf } from '../../../support/contacts.ts';

type Event = [second: number, news: PeerNews];

const failed = (second: number, fields = {}): Event => [
  second,
  { type: 'failed', stillCounts: true, isInRoutingTable: false, wasIdle: false, ...fields },
];
const left: Event = [0, { type: 'left' }];

describe('a peer', () => {
  const rows: [title: string, events: Event[], state: object][] = [
    ['is silent from its first failure on', [failed(1), failed(40)], { type: 'silent', since: 1_000 }],
    ['is silent anew after a minute without a request', [failed(1), failed(61)], { since: 61_000 }],
    [
      'is silent only since another node has heard it',
      [failed(1), [9, { type: 'heardByOther', at: 8_000 }]],
      { since: 8_000 },
    ],
    ['is gone if its address refuses', [failed(1), failed(2, { stillCounts: false })], { type: 'gone' }],
    ['is responsive after any response', [left, [1, { type: 'responded' }]], RESPONSIVE],
    ['is no longer gone when its id answers at an address', [left, [1, { type: 'arrived' }]], RESPONSIVE],
  ];
  for (const [title, events, expected] of rows)
    it(title, () => {
      const node = encodedNodeOf('peer');
      const state = events.reduce<PeerState>(
        (last, [second, news]) => transition(last, node, news, 1_000 * second),
        RESPONSIVE,
      );
      expect(state).to.include(expected);
    });
});
