import { expect } from 'chai';
import { joinCluster, observeCluster } from '../../src/cluster/index.js';
import { type Disgover, idOf } from '../../src/index.js';
import { expectCode } from '../support/expect-code.js';
import { SimulatedGroup } from '../support/simulated-group.js';

/** The result of the call, and the codes of its warnings. The node has registered and updated the name `shop`. */
async function outcomeOf(call: (node: Disgover) => Promise<unknown>) {
  const nodes = new SimulatedGroup(1);
  let outcome: [result: unknown, ...warnings: string[]] = [undefined];
  await nodes.run(async () => {
    await nodes.startMany(2);
    const node = nodes.get('node-0');
    for (const data of [1, 2]) await node.register({ name: 'shop', data });
    outcome = [await call(node), ...node.snapshot().warnings.map(({ code }) => code)];
  });
  return outcome;
}

async function firstOf(values: AsyncIterable<unknown>): Promise<unknown> {
  for await (const value of values) return value;
  return expect.fail('there is no value');
}

describe('a name in place of an id', () => {
  const calls: Record<string, [(node: Disgover) => Promise<unknown>, unknown]> = {
    "unregister('shop')": [(node) => node.unregister('shop'), true],
    "unregister({ id: 'shop' })": [(node) => node.unregister({ id: 'shop' }), true],
    "watch('shop')": [(node) => firstOf(node.watch('shop')), undefined],
    "trace('shop')": [async (node) => (await node.trace('shop')).found, undefined],
  };
  for (const [title, [call, result]] of Object.entries(calls))
    it(`causes a warning in ${title}`, async () => {
      expect(await outcomeOf(call)).to.deep.equal([result, 'ERR_NOT_FOUND']);
    });

  for (const call of ['register', 'claim'] as const)
    it(`causes one warning in ${call}, and then works as an id`, async () => {
      const outcome = await outcomeOf(async (node) => {
        const contact = { id: 'auth', data: 7 };
        await (call === 'claim' ? node.claim(contact) : node.register(contact));
        return [(await node.find('auth'))?.data, await node.unregister('auth')];
      });
      expect(outcome).to.deep.equal([[7, true], 'ERR_BAD_ID']);
    });
});

describe('a name that is no string', () => {
  for (const name of [42, undefined, null])
    it(`causes a warning in register({ name: ${name} })`, async () => {
      const outcome = await outcomeOf(async (node) => (await node.register({ name } as never)).id.length);
      expect(outcome).to.deep.equal([28, 'ERR_NAME_WITHOUT_ID']);
    });
});

describe('unregister of a contact that has been updated', () => {
  it('warns if it is given as { id }', async () => {
    expect(await outcomeOf((node) => node.unregister({ id: idOf('shop') }))).to.deep.equal([
      false,
      'ERR_BAD_CONTACT',
    ]);
  });

  it('does not warn if it is given by its id or its name', async () => {
    for (const target of [idOf('shop'), { name: 'shop' }])
      expect(await outcomeOf((node) => node.unregister(target))).to.deep.equal([true]);
  });
});

describe('a promise in place of a node', () => {
  for (const call of [joinCluster, observeCluster])
    it(`is refused by ${call.name}`, async () => {
      const { message } = await expectCode(call(Promise.resolve() as never), 'ERR_BAD_OPTION');
      expect(message).to.include('await');
    });
});
