// A name of a node outside the cluster, which goes through each kind of change.

import { expect } from 'chai';
import type { Disgover } from '../../src/index.ts';
import { ID_OF_KEY, type SimulatedGroup } from './simulated-group.ts';

/**
 * Expects that `read` gives the host of the name `db` within `withinMs` of each change, and `undefined` while there is none.
 * It is also called just before each change, so that every cache on the way has a young result.
 */
export async function followOutsideChanges(
  group: SimulatedGroup,
  seed: Disgover,
  read: () => Promise<unknown>,
  withinMs = 200,
): Promise<void> {
  const plain = await group.start('plain', [], { seeds: [seed.contact], ...ID_OF_KEY });
  const register = (host: string) => plain.register({ name: 'db', data: { host, port: 80 } });
  await group.runtime.sleep(40_000);
  for (const [change, make, host] of [
    ['a new name', () => register('10.0.0.1'), '10.0.0.1'],
    ['an update', () => register('10.0.0.2'), '10.0.0.2'],
    ['an unregister', () => plain.unregister({ name: 'db' }), undefined],
    ['a return', () => register('10.0.0.3'), '10.0.0.3'],
    ['a kill', () => group.kill(plain), undefined],
  ] as const) {
    await group.runtime.sleep(2_000);
    await read();
    await make();
    await group.runtime.sleep(withinMs);
    expect(await read(), change).to.equal(host);
  }
}
