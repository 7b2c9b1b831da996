import { expect } from 'chai';
import { DisgoverError } from '../../../../src/base/errors.ts';
import { prefixOf } from '../../../../src/base/id/prefix.ts';
import { Liveness } from '../../../../src/dht/kademlia/liveness/liveness.ts';
import { RollCall } from '../../../../src/dht/kademlia/majority/roll-call.ts';
import { times } from '../../../../src/dht/times.ts';
import { contactAtDistance } from '../../../support/contacts.ts';
import { keyOfName } from '../../../support/ids.ts';

const key = keyOfName('cart');
const at = (distance: number) => contactAtDistance(key, distance);

describe('a roll call', () => {
  let now = 0;
  let liveness: Liveness;
  const runtime = { now: () => now };
  beforeEach(() => {
    liveness = new Liveness(runtime);
  });

  function rollCallOf(answered: number[], silent: number[] = [], gone: number[] = []) {
    const rollCall = new RollCall(
      { liveness, options: { k: 4, replicas: 4, runtime: runtime as never } },
      key,
    );
    for (const i of answered) rollCall.record(at(i), 'answered');
    for (const i of silent) rollCall.record(at(i), 'silent');
    for (const i of gone) rollCall.record(at(i), 'gone');
    return rollCall;
  }

  it('takes the closest of the nodes that have answered or are silent for the holders', () => {
    const lists = [[], [2, 3], [2, 3, 4], [1, 2, 3], [7, 8, 9, 10]];
    expect(lists.map((silent) => rollCallOf([1, 5, 6], silent).missingHolders().length)).to.deep.equal([
      0, 2, 3, 2, 1,
    ]);
  });

  it('misses a skipped holder even if it recovers, but not one that is gone or long silent', () => {
    for (const i of [1, 2, 3]) liveness.report(at(i), { type: 'reportedSilent' });
    const rollCall = rollCallOf([5, 6]);
    liveness.recordResponse(at(1), now);
    liveness.recordGoodbye(at(2));
    expect(rollCall.missingHolders()).to.have.length(2);
    now += times.silentNodeMs;
    expect(rollCall.missingHolders().map(({ id }) => id)).to.deep.equal([at(1).id]);
  });

  it('misses a silent node from outside the routing table only if a response lists it', () => {
    liveness.recordFailure(at(1), new DisgoverError('TIMEOUT', 'no response'), false);
    const rollCall = rollCallOf([5]);
    expect(rollCall.missingHolders()).to.have.length(0);
    rollCall.listed.push(at(1));
    expect(rollCall.missingHolders()).to.have.length(1);
  });

  context('with a holder that has failed after a rest', () => {
    const knows = {
      nothing: { contacts: [], missed: [] },
      lists: { contacts: [at(1)], missed: [] },
      misses: { contacts: [], missed: [prefixOf(at(1).key)] },
      'does not say': { contacts: [] },
    };

    function countsAfter(responses: Record<number, keyof typeof knows>, wasIdle = true) {
      liveness.recordFailure(at(1), new DisgoverError('TIMEOUT', 'no response'), true, wasIdle);
      const rollCall = rollCallOf([]);
      for (const [i, what] of Object.entries(responses))
        rollCall.recordStep({ type: 'answered', peer: { contact: at(+i) }, nodes: knows[what] } as never);
      return rollCall.missingHolders().length === 1;
    }

    it('does not count it if most of its neighbours know of no such node', () => {
      expect(countsAfter({ 2: 'nothing', 3: 'nothing', 4: 'lists' })).to.equal(false);
    });

    for (const what of ['lists', 'misses', 'does not say'] as const)
      it(`counts it unless most are unaware of it: a neighbour that ${what} is not`, () => {
        expect(countsAfter({ 2: 'nothing', 3: what, 4: what })).to.equal(true);
      });

    it('takes no distant node for a witness', () => {
      expect(countsAfter({ 2: 'misses', 3: 'misses', 4: 'nothing', 8: 'nothing', 9: 'nothing' })).to.equal(
        true,
      );
    });

    it('counts it if it has responded lately', () => {
      expect(countsAfter({ 2: 'nothing', 3: 'nothing' }, false)).to.equal(true);
    });
  });

  it('does not take the replacements of crashed holders for survivors', () => {
    expect(rollCallOf([5, 6, 7], [4], [1, 2, 3]).areSurvivorsSilent()).to.equal(true);
    expect(rollCallOf([3, 5, 6], [4], [1, 2]).areSurvivorsSilent()).to.equal(false);
  });
});
