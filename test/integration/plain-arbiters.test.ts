// @slow
// Programs in the style of the package `discover`: plain arbiters, base64 ids, and addresses without a type.

import { expect } from 'chai';
import { NodeProcess } from '../support/node-process.js';

const id = 'Zm9v';
const addressOf = ({ contact }: NodeProcess) => ({
  host: '127.0.0.1',
  port: Number(contact.transport?.port),
});
const found = async (node: NodeProcess) => (await node.find(id, { fresh: true }))?.data;

for (const type of ['tcp', 'ws'] as const)
  describe(`processes with a plain arbiter over ${type}`, () => {
    const nodes: NodeProcess[] = [];
    afterEach(() => Promise.all(nodes.splice(0).map((node) => node.kill())));

    async function start(arbiter: 'clock' | 'set', port = 0): Promise<NodeProcess> {
      const seeds = nodes.slice(0, 1).map((seed) => ({ id: seed.contact.id, transport: addressOf(seed) }));
      const node = await NodeProcess.start(seeds, { type, arbiter, port });
      nodes.push(node);
      return node;
    }

    it('register, find, ping and unregister a contact with a clock, through a restart', async () => {
      const [reader, host] = [await start('clock'), await start('clock')];
      const contact = { id, data: 'first', transport: addressOf(host) };
      await host.register(contact);
      expect((await reader.find(id))?.transport).to.include(contact.transport);
      await host.register({ ...contact, data: 'second', vectorClock: 2 });
      expect((await reader.ping(contact))?.data).to.equal('second');
      expect(await host.unregister({ ...contact, vectorClock: 1 })).to.equal(false);
      expect(await found(reader)).to.equal('second');

      await host.kill();
      const restarted = await start('clock', contact.transport.port);
      await restarted.register(contact);
      expect(await found(reader)).to.equal('first');
      expect((await reader.ping(contact))?.data).to.equal('first');
      expect(await restarted.unregister(contact)).to.equal(true);
      expect(await found(reader)).to.equal(undefined);
      expect(await reader.ping(contact)).to.equal(undefined);
    });

    it('register, find, ping and unregister the parts of a set, through a restart', async () => {
      const [reader, left, right] = [await start('set'), await start('set'), await start('set')];
      const worker = { host: '127.0.0.1', port: 1337 };
      const setOf = (...names: string[]) => ({
        workers: Object.fromEntries(names.map((name) => [name, worker])),
      });
      const part = (host: NodeProcess, name: string) => ({
        id,
        data: setOf(name),
        transport: addressOf(host),
      });
      await left.register(part(left, 'a'));
      await right.register(part(right, 'b'));
      expect(await found(reader)).to.deep.equal(setOf('a', 'b'));
      expect(await reader.ping(part(left, 'a'))).to.have.nested.property('data.workers.a');

      await left.kill();
      const restarted = await start('set', addressOf(left).port);
      await restarted.register(part(restarted, 'c'));
      expect(await found(reader)).to.deep.equal(setOf('a', 'b', 'c'));
      expect(await restarted.unregister(part(restarted, 'c'))).to.equal(true);
      expect(await right.unregister(part(right, 'b'))).to.equal(true);
      expect(await found(reader)).to.equal(undefined);
    });
  });
