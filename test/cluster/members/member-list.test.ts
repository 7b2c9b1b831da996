import { expect } from 'chai';
import fc from 'fast-check';
import type { Claim } from '../../../src/cluster/members/claim.js';
import { type Member, MemberList } from '../../../src/cluster/members/member-list.js';
import type { MemberState } from '../../../src/cluster/members/state.js';
import { VirtualRuntime } from '../../../src/testing/virtual-runtime.js';
import { idOf } from '../../support/ids.js';
import { claimOn } from '../../support/members.js';

const DAY_MS = 86_400_000;

function setUp(claims: readonly Claim[] = []) {
  const runtime = new VirtualRuntime();
  const list = new MemberList(runtime);
  for (const claim of claims) list.take(claim);
  return { runtime, list };
}

const shown = (list: MemberList) =>
  [...list].map(({ contact, state, incarnation }) => `${contact.id} ${state} ${incarnation}`).sort();

/** What two members do that compare their lists. */
function compare(one: MemberList, other: MemberList): void {
  const hashes = other.hashes();
  for (const claim of one.differing(hashes)) other.take(claim);
  for (const claim of other.differing(one.hashes(hashes.length))) one.take(claim);
}

describe('MemberList', () => {
  it('returns the merged claim, or nothing if the claim is no news', () => {
    const { list } = setUp();
    const claim = claimOn('one', 'alive', 1);
    expect(list.take(claim)).to.include({ state: 'alive', incarnation: 1 });
    expect(list.take(claim)).to.equal(undefined);
  });

  it('counts suspect members as living', () => {
    const { list } = setUp([
      claimOn('a', 'alive', 1),
      claimOn('b', 'suspect', 1),
      claimOn('c', 'dead', 1, { endedAt: 2e9 }),
    ]);
    expect([list.living, list.size]).to.deep.equal([2, 3]);
    list.take(claimOn('c', 'alive', 2));
    expect(list.living).to.equal(3);
  });

  it('records when a member entered its state', async () => {
    const { runtime, list } = setUp([claimOn('one', 'alive', 1)]);
    const start = runtime.now();
    await runtime.advance(1_000);
    expect(list.take(claimOn('one', 'alive', 2))?.since).to.equal(start);
    expect(list.take(claimOn('one', 'suspect', 2))?.since).to.equal(start + 1_000);
  });

  it('forgets dead members after a day, and does not add them again', async () => {
    const { runtime, list } = setUp();
    const dead = claimOn('one', 'dead', 1, { endedAt: runtime.now() / 1_000 });
    list.take(dead);
    await runtime.advance(DAY_MS - 1_000);
    expect(list.reap()).to.deep.equal([]);
    await runtime.advance(1_000);
    expect(list.reap().map(({ contact }) => contact.id)).to.deep.equal([idOf('one')]);
    expect([list.living, list.size, list.take(dead)]).to.deep.equal([0, 0, undefined]);
  });

  it('has the hashes of docs/PROTOCOL.md', () => {
    const { list } = setUp([
      claimOn('one', 'alive', 1_767_225_600_000),
      claimOn('five', 'suspect', 1_767_225_600_001),
    ]);
    expect([...list.hashes(1), ...list.hashes(2)]).to.deep.equal([820_703_447, 1_316_073_524, 3_799_597_219]);
  });

  it('keeps its hashes right while members come, change and go', () => {
    const { list } = setUp([claimOn('one', 'alive', 1), claimOn('two', 'alive', 1)]);
    list.hashes(2).fill(0);
    const last = [claimOn('one', 'suspect', 2), claimOn('three', 'alive', 1)];
    for (const claim of last) list.take(claim);
    list.remove(list.take(claimOn('two', 'dead', 1, { endedAt: 2e9 })) as Member);
    expect(list.hashes(2)).to.deep.equal(setUp(last).list.hashes(2));
  });

  it('equals another list after a comparison, whichever claims each has missed', () => {
    const claim = fc.record({
      name: fc.integer({ min: 0, max: 60 }).map((number) => `member-${number}`),
      state: fc.constantFrom<MemberState>('alive', 'suspect', 'dead', 'left'),
      incarnation: fc.integer({ min: 1, max: 3 }),
      isHeard: fc.tuple(fc.boolean(), fc.boolean()),
    });
    fc.assert(
      fc.property(fc.array(claim, { maxLength: 80 }), (said) => {
        const heardBy = (which: 0 | 1) =>
          said
            .filter(({ isHeard }) => isHeard[which])
            .map(({ name, state, incarnation }) => claimOn(name, state, incarnation, { endedAt: 2e9 }));
        const [one, other] = [setUp(heardBy(0)).list, setUp(heardBy(1).reverse()).list];
        compare(one, other);
        expect(shown(one)).to.deep.equal(shown(other));
        expect(one.differing(other.hashes())).to.deep.equal([]);
      }),
      { numRuns: 200 },
    );
  });
});
