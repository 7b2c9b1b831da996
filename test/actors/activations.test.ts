import { once } from 'node:events';
import { expect } from 'chai';
import { type ActorsOptions, actors } from '../../src/actors/index.js';
import { expectCode, expectThrowsCode } from '../support/expect-code.js';
import { amongOwners, hostRange, ownersSeenBy } from '../support/owners.js';
import type { SimulatedGroup } from '../support/simulated-group.js';

/** Its actors take a second to start and to stop, and write that into the log. */
function hostAt(
  nodes: SimulatedGroup,
  host: string,
  log: string[],
  options?: Partial<ActorsOptions<string>>,
) {
  return actors(nodes.get(host), {
    prefix: 'room/',
    data: { host },
    async activate(name) {
      log.push(`${host} starts ${name}`);
      await nodes.runtime.sleep(1_000);
      return host;
    },
    async deactivate(_actor, { name, reason }) {
      await nodes.runtime.sleep(reason === 'lost' ? 0 : 1_000);
      log.push(`${host} has stopped ${name}: ${reason}`);
    },
    ...options,
  });
}

type Host = ReturnType<typeof hostAt>;

async function ownerAt(host: Host, name = 'a') {
  const location = await host.locate(name);
  return location.isMine ? location.actor : (location.contact.data as { host?: string }).host;
}

const withHosts =
  (
    scenario: (hosts: [Host, Host, Host], log: string[], nodes: SimulatedGroup) => Promise<void>,
    options = {},
  ) =>
  () =>
    amongOwners(
      (nodes) => {
        const log: string[] = [];
        const hosts = hostRange(1, 4).map((host) => hostAt(nodes, host, log, options));
        return scenario(hosts as [Host, Host, Host], log, nodes);
      },
      { count: 6 },
    );

describe('an actor', () => {
  it(
    'starts once, however many calls arrive at however many hosts',
    withHosts(async (hosts, log) => {
      const owners = await Promise.all([...hosts, ...hosts, ...hosts].map((host) => ownerAt(host)));
      expect(new Set(owners).size).to.equal(1);
      expect(log).to.deep.equal([`${owners[0]} starts a`]);
    }),
  );

  it(
    'can be called from within a call that its stop waits for',
    withHosts(async ([one], log, { runtime }) => {
      await one.locate('a');
      const outer = one.call('a', async () => {
        await runtime.sleep(100);
        return one.call('a', () => runtime.sleep(100).then(() => log.push('inner')));
      });
      await Promise.all([one.drain(), outer]);
      expect(log).to.deep.equal(['node-1 starts a', 'inner', 'node-1 has stopped a: drain']);
    }),
  );

  it(
    'takes no call when its host resumes from a pause that was longer than the lease',
    withHosts(async ([one, two], _log, nodes) => {
      const { runtime } = nodes;
      await one.locate('a');
      const resume = nodes.pause('node-1');
      await runtime.sleep(1_000);
      expect(await ownerAt(two)).to.equal('node-2');
      const owner = ownerAt(one);
      resume();
      expect(await owner).to.equal('node-2');
    }),
  );

  it(
    'rejects a call whose handler returns after a pause that was longer than the lease',
    withHosts(async ([one, two], _log, nodes) => {
      const { runtime } = nodes;
      await one.locate('a');
      const process = nodes.processOf('node-1');
      const call = one.call('a', () => new Promise<void>((resolve) => process.setTimer(1, resolve)));
      const resume = process.pause();
      await runtime.sleep(1_000);
      expect(await ownerAt(two)).to.equal('node-2');
      resume();
      await expectCode(call, 'ERR_CLAIM_LOST');
    }),
  );

  it(
    'learns from stillOwns that it has lost its name, in a timer that fires first after a pause',
    withHosts(async (_hosts, _log, nodes) => {
      const process = nodes.processOf('node-4');
      const seen: boolean[] = [];
      const one = hostAt(nodes, 'node-4', [], {
        activate(_name, { signal, stillOwns }) {
          seen.push(stillOwns());
          process.setTimer(1, () => seen.push(signal.aborted, stillOwns()));
          void Promise.resolve().then(() => nodes.runtime.setTimer(20_000, process.pause()));
          return 'node-4';
        },
      });
      await one.locate('a');
      await nodes.runtime.sleep(21_000);
      expect(seen).to.deep.equal([true, false, false]);
    }),
  );

  it(
    'is one for all Unicode forms of its name',
    withHosts(async ([one], log) => {
      await Promise.all(['NFC', 'NFD'].map((form) => one.locate('café'.normalize(form))));
      expect(log).to.have.length(1);
    }),
  );

  it(
    'is called at its own host without a request to another node',
    withHosts(async ([one], _log, { network }) => {
      await one.locate('a');
      const { frames } = network.counts;
      expect(await one.call('a', (actor) => actor)).to.deep.equal({ isMine: true, result: 'node-1' });
      expect(network.counts.frames).to.equal(frames);
    }),
  );

  it('is located with a single PING by a host that holds its replica', () =>
    amongOwners(
      async (nodes) => {
        const [one, two] = hostRange(0, 2).map((host) => hostAt(nodes, host, []));
        await one?.locate('a');
        const { frames } = nodes.network.counts;
        expect(await ownerAt(two as Host)).to.equal('node-0');
        expect(nodes.network.counts.frames).to.equal(frames + 2);
      },
      { count: 3 },
    ));

  it(
    'is located at its new host by one that has cached its old host',
    withHosts(async ([one, two, three]) => {
      await one.locate('a');
      expect(await ownerAt(three)).to.equal('node-1');
      await one.drain();
      await two.locate('a');
      expect(await ownerAt(three)).to.equal('node-2');
    }),
  );

  it(
    'that fails to start fails the waiting calls, and leaves its name free',
    withHosts(async ([one], log, nodes) => {
      const error = new Error('no database');
      const broken = hostAt(nodes, 'node-4', log, { activate: () => Promise.reject(error) });
      const events: unknown[] = [];
      broken.on('failed', (event) => events.push(event));
      const errors = await Promise.all([1, 2].map(() => broken.locate('a').catch((thrown) => thrown)));
      expect(errors).to.deep.equal([error, error]);
      expect(events).to.deep.equal([{ name: 'a', during: 'activate', error }]);
      expect(await nodes.msOf(one.locate('a'))).to.be.below(1_500);
    }),
  );

  it(
    'that hangs in its start loses its name after a minute, and is stopped if it still starts',
    withHosts(async (_hosts, log, nodes) => {
      const startsMs = [90_000, 0];
      const slow = hostAt(nodes, 'node-4', log, {
        activate: () => nodes.runtime.sleep(startsMs.shift() ?? 0).then(() => 'node-4'),
      });
      const failures: unknown[] = [];
      slow.on('failed', ({ during, error }) => failures.push([during, (error as { code: string }).code]));
      await expectCode(slow.locate('a'), 'ERR_TIMEOUT');
      await nodes.runtime.sleep(41_000);
      expect([await ownerAt(slow), failures]).to.deep.equal(['node-4', [['activate', 'ERR_TIMEOUT']]]);
      await nodes.runtime.sleep(30_000);
      expect(log).to.deep.equal(['node-4 has stopped a: lost']);
      expect((await slow.locate('a')).isMine).to.equal(true);
      expect(slow.counters).to.include({ active: 1, activated: 2, deactivated: 1 });
    }),
  );

  it(
    'is idle only from the end of its last call',
    withHosts(async ([one], log, nodes) => {
      await one.call('a', () => nodes.runtime.sleep(100_000));
      await nodes.runtime.sleep(59_000);
      expect(one.counters).to.include({ active: 1, activated: 1, deactivated: 0 });
      await nodes.runtime.sleep(3_000);
      expect(log.at(-1)).to.equal('node-1 has stopped a: idle');
      expect(await ownersSeenBy(nodes, 'node-2', ['room/a'])).to.deep.equal([undefined]);
    }),
  );

  it(
    'keeps its name until it has stopped, and calls wait for its next start',
    withHosts(async ([one, two], log, { runtime }) => {
      await one.locate('a');
      await runtime.sleep(60_100);
      expect(await Promise.all([ownerAt(two), ownerAt(one)])).to.deep.equal(['node-1', 'node-1']);
      expect(log).to.deep.equal(['node-1 starts a', 'node-1 has stopped a: idle', 'node-1 starts a']);
    }),
  );

  it(
    'that fails to stop still frees its name',
    withHosts(
      async ([one, two], _log, { runtime }) => {
        await one.locate('a');
        await runtime.sleep(61_000);
        expect([one.counters.failed, await ownerAt(two)]).to.deep.equal([1, 'node-2']);
      },
      { deactivate: () => Promise.reject(new Error('disk full')) },
    ),
  );

  it(
    'stops at a host that is cut off, even in a call, before another host starts it',
    withHosts(async ([one, two], log, nodes) => {
      await one.locate('a');
      await two.locate('a');
      const call = expectCode(
        one.call('a', () => new Promise(() => {})),
        'ERR_CLAIM_LOST',
      );
      nodes.cutOff('node-1');
      await two.locate('a');
      expect(log).to.deep.equal(['node-1 starts a', 'node-1 has stopped a: lost', 'node-2 starts a']);
      await call;
    }),
  );

  it(
    'is reached at its next host, although its `deactivate` hangs at the host that has lost it',
    withHosts(
      async ([one, two], _log, nodes) => {
        await one.locate('a');
        const heal = nodes.cutOff('node-1');
        await two.locate('a');
        heal();
        expect(await ownerAt(one)).to.equal('node-2');
      },
      { deactivate: (host: string) => host === 'node-1' && new Promise(() => {}) },
    ),
  );

  it(
    'stops when its node closes',
    withHosts(async ([one], log, nodes) => {
      await one.locate('a');
      await nodes.take('node-1').close();
      await one.drain();
      expect(log.at(-1)).to.equal('node-1 has stopped a: lost');
      await expectCode(one.locate('a'), 'ERR_CLOSED');
    }),
  );
});

describe('a host that drains', () => {
  it(
    'lets running calls end, and stops actors that are still starting',
    withHosts(async ([one], log, { runtime }) => {
      await one.locate('a');
      void one.call('a', () => runtime.sleep(3_000).then(() => log.push('the call ends')));
      const late = ownerAt(one, 'b');
      await runtime.sleep(500);
      await one.drain();
      expect(log.slice(2)).to.deep.equal([
        'node-1 has stopped b: drain',
        'the call ends',
        'node-1 has stopped a: drain',
      ]);
      expect(await late).to.be.oneOf(['node-2', 'node-3']);
    }),
  );

  it(
    'waits for a call for at most `graceMs`',
    withHosts(async ([one], _log, nodes) => {
      await one.locate('a');
      const call = expectCode(
        one.call('a', () => new Promise(() => {})),
        'ERR_CLAIM_LOST',
      );
      expect(await nodes.msOf(one.drain())).to.be.within(11_000, 11_500);
      await call;
    }),
  );

  it(
    'aborts the signal of an actor that is still starting after `graceMs`',
    withHosts(async (_hosts, log, nodes) => {
      const slow = hostAt(nodes, 'node-4', log, {
        activate: (_name, { signal }) => once(signal, 'abort').then(() => 'late'),
      });
      const owner = ownerAt(slow);
      await nodes.runtime.sleep(1_000);
      expect(await nodes.msOf(slow.drain())).to.be.within(10_000, 10_500);
      expect(await owner).to.be.oneOf(hostRange(1, 4));
      expect(log).to.deep.equal(['node-4 has stopped a: lost']);
    }),
  );

  it(
    'names the owner, or else a host that takes actors',
    withHosts(async ([one, two, three]) => {
      await two.locate('a');
      await one.drain();
      expect(await ownerAt(one)).to.equal('node-2');
      await ownerAt(one, 'b');
      await two.drain();
      for (const name of 'abcdef') expect(await ownerAt(one, name)).to.equal('node-3');
      await three.drain();
      await expectCode(one.locate('a'), 'ERR_NO_ENDPOINT');
    }),
  );
});

describe('a host of actors', () => {
  it(
    'leaves actors beyond `maxActors` to other hosts',
    withHosts(
      async ([one]) => {
        expect(await ownerAt(one, 'a')).to.equal('node-1');
        expect(await ownerAt(one, 'b')).to.be.oneOf(['node-2', 'node-3']);
      },
      { maxActors: 1 },
    ),
  );

  it(
    'names no host that is full, until that has room again',
    withHosts(
      async ([one, two, three], _log, { runtime }) => {
        await Promise.all([one.locate('a'), two.locate('b'), three.locate('c')]);
        await expectCode(one.locate('d'), 'ERR_NO_ENDPOINT');
        const work = () => runtime.sleep(70_000);
        await Promise.all([one.call('a', work), two.call('b', work)]);
        expect(await ownerAt(one, 'd')).to.equal('node-3');
      },
      { maxActors: 1 },
    ),
  );

  it(
    'bounds the number of waiting calls and their time',
    withHosts(
      async ([one]) => {
        await Promise.all([
          expectCode(one.locate('a'), 'ERR_TIMEOUT'),
          expectCode(one.locate('b'), 'ERR_BUSY'),
        ]);
        expect(one.counters.waiting).to.equal(0);
      },
      { maxWaiting: 1, timeoutMs: 500 },
    ),
  );

  it(
    'refuses names that no actor can have',
    withHosts(async ([one]) => {
      for (const name of ['', '.host/x', 'x'.repeat(300), '\ud800', undefined])
        await expectCode(one.locate(name as string), 'ERR_BAD_ID');
    }),
  );

  it(
    'refuses bad options, and a prefix that its node already uses',
    withHosts(async (_hosts, log, nodes) => {
      for (const [options, code] of [
        [{ prefix: 'room/big/' }, 'ERR_BAD_OPTION'],
        [{ prefix: '' }, 'ERR_BAD_OPTION'],
        [{ prefix: 'x'.repeat(250) }, 'ERR_BAD_ID'],
        [{ idle: 5 }, 'ERR_BAD_OPTION'],
        [{ activate: undefined }, 'ERR_BAD_OPTION'],
        [{ leaseMs: 100 }, 'ERR_BAD_DURATION'],
        [{ url: '127.0.0.1:8080' }, 'ERR_BAD_URL'],
        [{ url: 'http://127.0.0.1:8080/rooms' }, 'ERR_BAD_URL'],
        [{ url: 'http://localhost:8080' }, 'ERR_BAD_URL'],
      ] as const)
        expectThrowsCode(
          () => hostAt(nodes, 'node-1', log, { prefix: 'cart/', ...(options as object) }),
          code,
        );
    }),
  );
});
