import { expect } from 'chai';
import { pino } from 'pino';
import type { Disgover } from '../../../src/index.js';
import { SimulatedGroup } from '../../support/simulated-group.js';

const PROVED = { quorum: 2, maxLeaseMs: 5_000 };

function reasonsOf(node: Disgover): string[] {
  const { isReady, reasons } = node.readiness();
  expect(isReady).to.equal(reasons.length === 0);
  return reasons.map(({ name }) => name);
}

describe('the readiness of a node', () => {
  it('needs a peer or expect: 1, and ends when close is called', () =>
    new SimulatedGroup().run(async (group) => {
      expect(reasonsOf(await group.start('waiting'))).to.deep.equal(['joining']);
      const node = await group.start('single', [], { expect: 1 });
      expect(reasonsOf(node)).to.deep.equal([]);
      await group.start('peer', ['single']);
      await group.take('peer').close();
      await group.runtime.sleep(1_000);
      expect(reasonsOf(node)).to.deep.equal([]);
      void node.close();
      expect(reasonsOf(node)).to.deep.equal(['closed']);
    }));

  it('waits for more than half of the expected nodes', () =>
    new SimulatedGroup(1, { expect: 5 }).run(async (group) => {
      await group.startMany(2);
      expect(reasonsOf(group.get('node-1'))).to.deep.equal(['joining']);
      expect(reasonsOf(await group.start('third', ['node-0', 'node-1']))).to.deep.equal([]);
    }));

  it('lacks the quorum from the first moment, which a cold start does not log', () =>
    new SimulatedGroup(1, { quorum: 3 }).run(async (group) => {
      const lines: string[] = [];
      const logger = pino({}, { write: (line) => lines.push(line) });
      await group.start('first');
      const node = await group.start('second', ['first'], { logger });
      expect(reasonsOf(node)).to.deep.equal(['belowQuorum']);
      expect(node.snapshot().warnings.map(({ condition }) => condition)).to.deep.equal(['belowQuorum']);
      await group.runtime.sleep(20_000);
      await group.start('third', ['first']);
      await group.runtime.sleep(2_000);
      expect([reasonsOf(node), node.snapshot().warnings]).to.deep.equal([[], []]);
      expect(lines.join()).not.to.include('belowQuorum');
    }));

  it('follows the quorum of an idle node through a partition', () =>
    new SimulatedGroup(1, { quorum: 4 }).run(async (group) => {
      await group.startMany(5);
      const node = group.get('node-0');
      const probeFor = async (seconds: number) => {
        for (let i = 0; i < seconds; i++) await group.runtime.sleep(1_000).then(() => node.readiness());
        return reasonsOf(node);
      };
      expect(await probeFor(600)).to.deep.equal([]);
      const heal = group.cutOff(['node-3', 'node-4']);
      expect(await probeFor(25)).to.deep.equal(['belowQuorum']);
      heal();
      expect(await probeFor(60)).to.deep.equal([]);
    }));

  it('waits for maxLeaseMs, and at a client-only node for a quorum that is so old', () =>
    new SimulatedGroup(1, PROVED).run(async (group) => {
      await group.startMany(2);
      const client = await group.start('client', ['node-0'], { listen: false });
      const probe = async () => {
        client.readiness();
        await group.runtime.sleep(1_000);
        return [group.get('node-1'), client].map(reasonsOf);
      };
      expect(await probe()).to.deep.equal([['young'], ['young']]);
      await group.runtime.sleep(4_000);
      expect(await probe()).to.deep.equal([[], []]);
    }));

  for (const [reason, terms, inForce] of [
    ['belowQuorum', { quorum: 4 }, 'quorum: 3'],
    ['young', { maxLeaseMs: 600_000 }, 'maxLeaseMs: 600000'],
  ] as const)
    it(`says so when a peer has put ${inForce} in force at a new node`, () =>
      new SimulatedGroup(1, PROVED).run(async (group) => {
        await group.start('mistyped', [], terms);
        const node = await group.start('new', ['mistyped']);
        await group.runtime.sleep(1_000);
        const { reasons } = node.readiness();
        expect(reasons.find(({ name }) => name === reason)?.message).to.include(
          `${inForce} (raised by a peer)`,
        );
      }));

  for (const terms of [{ quorum: 4 }, { maxLeaseMs: 600_000 }])
    it(`stays although a peer with ${JSON.stringify(terms)} has joined and crashed`, () =>
      new SimulatedGroup(1, PROVED).run(async (group) => {
        await group.startMany(2);
        await group.runtime.sleep(6_000);
        await group.start('mistyped', ['node-0'], terms);
        await group.runtime.sleep(1_000);
        group.kill('mistyped');
        await group.runtime.sleep(40_000);
        expect(reasonsOf(group.get('node-0'))).to.deep.equal([]);
      }));
});
