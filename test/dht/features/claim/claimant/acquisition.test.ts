import { expect } from 'chai';
import { Alarms } from '../../../../../src/base/runtime/alarms.js';
import type { Receipt } from '../../../../../src/dht/entities/registrar/publish/acks.js';
import { Acquisition, type Win } from '../../../../../src/dht/features/claim/claimant/acquisition.js';
import { VirtualRuntime } from '../../../../../src/testing/virtual-runtime.js';
import { hostedAt } from '../../../../support/asked-hosts.js';
import { encodedNodeOf } from '../../../../support/contacts.js';
import { idOf } from '../../../../support/ids.js';

interface Story {
  /** The receipts of up to three holders, and those for a repeated announce. */
  readonly first: readonly Receipt[];
  readonly repeated?: readonly Receipt[];
  readonly announceMs?: number;
  readonly reachesMajority?: boolean;
  readonly isGrantedAgain?: boolean;
}

function isOwner({
  first,
  repeated = first,
  announceMs = 10,
  reachesMajority = false,
  isGrantedAgain = false,
}: Story) {
  const runtime = new VirtualRuntime();
  const contact = hostedAt('claimant');
  const receive = (receipts: readonly Receipt[]) => {
    for (const [i, receipt] of receipts.entries()) acquisition.onReceipt(idOf(`holder-${i}`), receipt);
  };
  const deps = {
    options: { runtime, replicas: 3 },
    alarms: new Alarms(runtime),
    roundTrip: { deadlineMs: 500 },
    majority: { isAlone: false, reachesMajority: async () => reachesMajority },
    registrar: { triggers: { onDeferred: () => receive(repeated) } },
  };
  const win: Win = {
    type: 'win',
    dead: { stamp: 0 },
    holders: [0, 1, 2].map((i) => encodedNodeOf(`holder-${i}`)),
    ballotStartedAt: runtime.now(),
    voteAgain: async () => isGrantedAgain,
  };
  const acquisition = new Acquisition(deps as never, win);
  const announce = runtime.sleep(announceMs).then(() => receive(first));
  return runtime.run(() => acquisition.isOwnerAfter(announce, contact, new AbortController().signal));
}

describe('a claim that has won its ballot', () => {
  const all = ['stored', 'stored', 'stored'] as const;
  const one = ['stored', 'deferred', 'deferred'] as const;
  const cases: [when: string, story: Story, expected: boolean][] = [
    ['all holders store its contact', { first: all }, true],
    ['no holder answers', { first: [], reachesMajority: true }, false],
    ['one holder fails at once on the smaller side', { first: ['stored', 'stored'] }, false],
    ['one holder defers it', { first: ['stored', 'stored', 'deferred'] }, true],
    ['most holders keep deferring it', { first: one, reachesMajority: true }, false],
    ['they store it when it is repeated', { first: one, repeated: all }, true],
    [
      'two holders are silent on the larger side',
      { first: ['stored'], announceMs: 3_000, reachesMajority: true },
      true,
    ],
    ['two holders are silent on the smaller side', { first: ['stored'], announceMs: 3_000 }, false],
    [
      'its reservations have expired, and are granted again',
      { first: all, announceMs: 6_000, isGrantedAgain: true },
      true,
    ],
    [
      'a rival has got its expired reservations',
      { first: all, announceMs: 6_000, reachesMajority: true },
      false,
    ],
  ];
  for (const [when, story, expected] of cases)
    it(`${expected ? 'owns' : 'does not own'} the id if ${when}`, async () => {
      expect(await isOwner(story)).to.equal(expected);
    });
});
