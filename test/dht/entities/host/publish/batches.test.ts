import { expect } from 'chai';
import type { ContactId } from '../../../../../src/base/id/contact-id.ts';
import { keyOfId } from '../../../../../src/base/id/key.ts';
import { limits } from '../../../../../src/base/limits.ts';
import { AbortScope } from '../../../../../src/base/runtime/abort.ts';
import { inBatches } from '../../../../../src/dht/entities/host/publish/batches.ts';
import { VirtualRuntime } from '../../../../../src/testing/virtual-runtime.ts';
import { idOf } from '../../../../support/ids.ts';

const idsOf = (count: number) => Array.from({ length: count }, (_, i) => idOf(`name-${i}`));

async function batchesOf(
  ids: readonly ContactId[],
  networkSize: number,
  respond: (number: number, signal: AbortScope) => boolean = () => true,
) {
  const [runtime, signal] = [new VirtualRuntime(), new AbortScope()];
  const batches: (readonly ContactId[])[] = [];
  const sent = inBatches(ids, { runtime, networkSize, signal }, async (batch) => {
    const number = batches.push(batch);
    await runtime.sleep(10);
    return respond(number, signal);
  });
  await runtime.run(sent.catch(() => {}));
  return batches;
}

describe('inBatches', () => {
  it('sends a few hundred ids together in a small group', async () => {
    const ids = idsOf(500);
    expect(await batchesOf(ids, 100)).to.deep.equal([ids]);
  });

  it('sends each id once, in the order of the keys', async () => {
    const ids = idsOf(5_000);
    const batches = await batchesOf(ids, 100);
    const firstBytes = batches.flat().map((id) => keyOfId(id)[0] as number);
    expect(batches.flat().toSorted()).to.deep.equal(ids.toSorted());
    expect(firstBytes).to.deep.equal(firstBytes.toSorted((a, b) => a - b));
    expect(batches[0]).to.have.length(limits.batchIds);
  });

  it('keeps the keys of a batch within about 128 nodes of a large group', async () =>
    expect((await batchesOf(idsOf(1_000), 12_800)).map(({ length }) => length)).to.deep.equal(
      Array(100).fill(10),
    ));

  it('gives up if no node responds', async () =>
    expect(await batchesOf(idsOf(1_000), 12_800, () => false)).to.have.length.below(8));

  it('goes on beyond a few keys whose holders do not respond', async () =>
    expect(await batchesOf(idsOf(1_000), 12_800, (number) => number > 3)).to.have.length(100));

  it('begins no batch after an abort', async () => {
    const abort = (_number: number, signal: AbortScope) => {
      signal.abort(new Error('enough'));
      return true;
    };
    expect(await batchesOf(idsOf(1_000), 12_800, abort)).to.have.length(4);
  });
});
