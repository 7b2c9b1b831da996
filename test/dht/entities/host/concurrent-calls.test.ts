import { getEventListeners } from 'node:events';
import { expect } from 'chai';
import { Disgover } from '../../../../src/node/disgover.ts';
import { SimulatedNetwork } from '../../../../src/testing/index.ts';
import { memory } from '../../../../transports/memory/index.ts';
import { BusyRuntime } from '../../../support/busy-runtime.ts';
import { expectCode } from '../../../support/expect-code.ts';
import { idOf } from '../../../support/ids.ts';
import { SimulatedGroup } from '../../../support/simulated-group.ts';

const COUNT = 300;
const ids = Array.from({ length: COUNT }, (_, i) => idOf(`entity-${i}`));

/** A node at which each registration takes a millisecond. Most calls of one turn wait for a turn of their own by that. */
async function atBusyNode(scenario: (node: Disgover, runtime: BusyRuntime) => Promise<void>): Promise<void> {
  const runtime = new BusyRuntime();
  await runtime.run(
    (async () => {
      const node = await Disgover.start({
        transport: memory({ network: new SimulatedNetwork(runtime), host: 'host' }),
        runtime,
        arbiterDefaults: (contact) => {
          runtime.work(1);
          return contact;
        },
      });
      await scenario(node, runtime);
      await node.close();
    })(),
  );
}

const registrationsOf = (node: Disgover) =>
  node.snapshot().collections.find(({ name }) => name === 'registrations')?.size;

describe('Disgover.register, many times in one turn', () => {
  it('yields to the event loop, and registers all contacts', () =>
    atBusyNode(async (node) => {
      const calls = ids.map((id) => node.register({ id }));
      expect(registrationsOf(node)).to.be.below(COUNT / 2);
      await Promise.all(calls);
      expect(registrationsOf(node)).to.equal(COUNT);
    }));

  it('registers each contact as it was when it was called', () =>
    atBusyNode(async (node) => {
      const contact = { id: '', data: { number: 0, list: [0] } };
      const calls = ids.map((id, i) => {
        contact.id = id;
        contact.data.number = i;
        contact.data.list[0] = i;
        return node.register(contact);
      });
      const registered = await Promise.all(calls);
      expect(registered.map(({ data }) => data)).to.deep.equal(ids.map((_, i) => ({ number: i, list: [i] })));
    }));

  it('does for each id what the last call asks for', () =>
    atBusyNode(async (node) => {
      const calls = ids.flatMap((id, i) => {
        const first = node.register({ id, data: 1 });
        const second = i % 3 === 0 ? node.register({ id, data: 2 }) : node.unregister(id);
        return i % 3 === 1 ? [first, second, node.register({ id, data: 3 })] : [first, second];
      });
      await Promise.all(calls);
      const found = await Promise.all(ids.map((id) => node.find(id).catch(() => undefined)));
      expect(found.map((contact) => contact?.data)).to.deep.equal(
        ids.map((_, i) => [2, 3, undefined][i % 3]),
      );
    }));

  it('rejects what is no contact, and registers the others', () =>
    atBusyNode(async (node) => {
      const calls = ids.map((id, i) => node.register(i % 2 === 0 ? { id } : { id, data: Number.NaN }));
      const outcomes = await Promise.all(
        calls.map((call) =>
          call.then(
            () => 'done',
            ({ code }) => code,
          ),
        ),
      );
      expect(outcomes).to.deep.equal(ids.map((_, i) => (i % 2 === 0 ? 'done' : 'ERR_BAD_NUMBER')));
      expect(registrationsOf(node)).to.equal(COUNT / 2);
    }));

  it('rejects with the reason of its signal while it waits, and registers nothing', () =>
    atBusyNode(async (node, runtime) => {
      const controller = new AbortController();
      const { signal } = controller;
      const calls = ids.map((id, i) => node.register({ id }, i < COUNT / 2 ? {} : { signal }));
      const startMs = runtime.now();
      controller.abort('enough');
      expect(await calls.at(-1)?.catch((reason) => reason)).to.equal('enough');
      expect(runtime.now()).to.equal(startMs);
      await Promise.allSettled(calls);
      expect(registrationsOf(node)).to.equal(COUNT / 2);
    }));

  it('yields to the event loop while the application handles the calls that one signal has aborted', () =>
    atBusyNode(async (node, runtime) => {
      const controller = new AbortController();
      const inTurn = new Map<number, number>();
      const handle = () => {
        runtime.work(1);
        inTurn.set(runtime.events, (inTurn.get(runtime.events) ?? 0) + 1);
      };
      const calls = ids.map((id) => node.register({ id }, { signal: controller.signal }).catch(handle));
      controller.abort();
      await Promise.all(calls);
      expect(Math.max(...inTurn.values())).to.be.within(1, 64);
    }));

  it('leaves no listener at a signal, however the calls end', () =>
    atBusyNode(async (node) => {
      const { signal } = new AbortController();
      const calls = ids.flatMap((id) => [
        node.register({ id }, { signal }),
        node.register({ id, data: new Map() }, { signal }),
        node.unregister({ id }, { signal }),
        node.unregister('no id', { signal }),
      ]);
      expect(getEventListeners(signal, 'abort')).to.have.length(1);
      await Promise.allSettled(calls);
      expect(getEventListeners(signal, 'abort')).to.deep.equal([]);
    }));

  it('rejects when the node closes', () =>
    atBusyNode(async (node) => {
      const calls = ids.map((id) => node.register({ id }));
      const last = expectCode(calls.at(-1) as Promise<unknown>, 'ERR_CLOSED');
      const all = Promise.allSettled(calls);
      await node.close();
      await last;
      await all;
    }));
});

describe('Disgover.register, beside other calls', () => {
  const id = idOf('lamp');

  function amongNodes(listen: boolean, scenario: (host: Disgover, changes: unknown[]) => Promise<void>) {
    const nodes = new SimulatedGroup(1);
    return nodes.run(async () => {
      await nodes.startMany(5);
      const host = await nodes.start('host', ['node-0'], { listen });
      await host.register({ id: idOf('first') });
      // The number of addresses in each version that is registered from now on.
      const changes: unknown[] = [];
      const { registrations } = host.extend({ tag: 64, outgoing: () => undefined, incoming: () => {} });
      registrations.onChange(
        ({ contact }) => contact && changes.push([contact.contact.transport ?? []].flat().length),
      );
      await scenario(host, changes);
    });
  }

  it('leaves nothing registered when a call and its retry are both aborted', () =>
    amongNodes(true, async (host) => {
      const calls = [1, 2].map((data) => {
        const controller = new AbortController();
        const call = host.register({ id, data }, { signal: controller.signal });
        controller.abort('enough');
        return call.catch((reason) => reason);
      });
      expect(await Promise.all(calls)).to.deep.equal(['enough', 'enough']);
      expect(await host.find(id)).to.equal(undefined);
    }));

  it('registers nothing after `close`, at a node that waited for its relays', () =>
    amongNodes(false, async (host, changes) => {
      await Promise.all([expectCode(host.register({ id }), 'ERR_CLOSED'), host.close()]);
      expect(changes).to.deep.equal([]);
    }));

  it('keeps its relays while the last other registration ends', () =>
    amongNodes(false, async (host, changes) => {
      const other = { id: idOf('other') };
      await Promise.all([host.unregister(idOf('first')), host.unregister(other), host.register({ id })]);
      expect(changes).to.deep.equal([3]);
    }));
});
