// A released key of `limits` or name of a collection must stay for ever, so a new one needs a decision.

import { readFileSync } from 'node:fs';
import { expect } from 'chai';
import { Disgover } from 'disgover';
import { limits } from 'disgover/plugin';
import { Hub, memory } from 'disgover/transports/memory';

const released = JSON.parse(
  readFileSync(new URL('./fixtures/released-0.8.0/interface.json', import.meta.url), 'utf8'),
);

/** Names that have become public since, each with the reason why users need it. */
const addedLimits: Record<string, string> = {
  admittedSetBytes: 'a large set refuses newcomers at this size, which `gSet` shares with custom arbiters',
  admittedSetEntries: 'the same for the number of elements',
};
const addedCollections: Record<string, string> = {};

const ADVICE = 'keep it private, or say in this test why users need it';

describe('the public view of internals', () => {
  it('has no new key in `limits`', () => {
    const added = Object.keys(limits).filter((name) => !released.limits.includes(name));
    expect(added, ADVICE).to.have.members(Object.keys(addedLimits));
  });

  it('has no new key in the objects inside `limits`', () => {
    const objects = Object.entries(limits).filter(([, value]) => typeof value === 'object');
    const counts = objects.map(([name, value]) => [name, Object.keys(value).length]);
    expect(Object.fromEntries(counts), ADVICE).to.deep.equal({
      http: 12,
      dns: 12,
      peerShare: 2,
      strangerShare: 4,
      leaseSeconds: 2,
    });
  });

  it('has no new collection in `snapshot()`', async () => {
    const node = await Disgover.start({ transport: memory({ network: new Hub() }) });
    const names = node.snapshot().collections.map(({ name }) => name);
    await node.close();
    const added = names.filter((name) => !released.collections.includes(name));
    expect(added, ADVICE).to.have.members(Object.keys(addedCollections));
  });
});
