import { expect } from 'chai';
import { signed } from '../../../../../arbiters/signed.ts';
import { vectorClock } from '../../../../../arbiters/vector-clock.ts';
import { Refusal } from '../../../../../src/base/errors.ts';
import { Identity } from '../../../../../src/base/identity/identity.ts';
import type { Contact, Disgover, DisgoverEvents } from '../../../../../src/index.ts';
import { memory } from '../../../../../transports/memory/index.ts';
import { idOf } from '../../../../support/ids.ts';
import { SimulatedGroup, type StartOptions } from '../../../../support/simulated-group.ts';

type Refused = DisgoverEvents['registrationRefused'];

const id = idOf('thing');
const HOUR = 3_600_000;

const keyed = (nodes: SimulatedGroup): StartOptions => {
  const identity = new Identity(nodes.runtime.randomBytes(32));
  return { id: identity.id, identity };
};

/** Four nodes with the options of `holder`, and a host with other ones. Its calls resolve, so refusals come as events. */
async function withHost(
  holder: (nodes: SimulatedGroup) => StartOptions,
  host: (nodes: SimulatedGroup) => StartOptions,
  scenario: (host: Disgover, refused: Refused[], nodes: SimulatedGroup) => Promise<void>,
): Promise<void> {
  const nodes = new SimulatedGroup(5);
  await nodes.run(
    async () => {
      for (let i = 0; i < 4; i++)
        await nodes.start(`holder-${i}`, i === 0 ? [] : ['holder-0'], holder(nodes));
      const node = await nodes.start('host', ['holder-0'], { strict: false, ...host(nodes) });
      const refused: Refused[] = [];
      node.on('registrationRefused', (event) => refused.push(event));
      await scenario(node, refused, nodes);
    },
    { maxMs: 2 * HOUR },
  );
}

describe('a registration that other nodes refuse to hold', () => {
  it('is reported to the application of its host, with the reason: an unsigned contact in a signed group', () =>
    withHost(
      (nodes) => ({ ...keyed(nodes), ...signed() }),
      keyed,
      async (host, refused, nodes) => {
        await host.register({ id });
        expect(refused).to.have.length(1);
        const [{ holder, ...told }] = refused as [Refused];
        expect(told).to.deep.equal({ id, code: 'BAD_SIGNATURE' });
        expect(nodes.all.map((node) => node.id)).to.include(holder);
        expect(host.snapshot().warnings.map(({ code }) => code)).to.include('ERR_BAD_SIGNATURE');
      },
    ));

  it('is reported once, however often it is announced, and again when it is registered anew @slow', () =>
    withHost(
      (nodes) => ({ ...keyed(nodes), ...signed() }),
      keyed,
      async (host, refused, nodes) => {
        await host.register({ id });
        await nodes.runtime.sleep(HOUR);
        expect(refused).to.have.length(1);
        await host.register({ id, data: 2 });
        expect(refused).to.have.length(2);
      },
    ));

  it('is reported with NOT_ADMITTED where an admission of their own keeps it out', () =>
    withHost(
      () => ({
        arbiterAdmission: ({ data }: Contact) =>
          data === 'secret' ? new Refusal('NOT_ADMITTED', 'no secrets') : { isVouched: false },
      }),
      () => ({}),
      async (host, refused) => {
        await host.register({ id: idOf('harmless') });
        await host.register({ id, data: 'secret' });
        expect(refused.map(({ id, code }) => [id, code])).to.deep.equal([[id, 'NOT_ADMITTED']]);
      },
    ));

  it('is reported with ARBITER_MISMATCH where their arbiter keeps a contact that ours gives up', () =>
    withHost(
      () => ({ arbiter: (incumbent, candidate) => incumbent ?? candidate }),
      () => vectorClock(),
      async (host, refused, nodes) => {
        await nodes.get('holder-1').register({ id, vectorClock: 1 });
        await host.register({ id, vectorClock: 7 });
        expect(refused.map(({ id, code }) => [id, code])).to.deep.equal([[id, 'ARBITER_MISMATCH']]);
      },
    ));

  it('keeps no other registration from being held, of many that are announced together', () =>
    withHost(
      () => ({
        arbiterAdmission: ({ data }: Contact) =>
          data === 7 ? new Refusal('NOT_ADMITTED', 'not this one') : { isVouched: false },
      }),
      () => ({}),
      async (host, refused, nodes) => {
        const ids = Array.from({ length: 64 }, (_, i) => idOf(`thing-${i}`));
        await Promise.all(ids.map((id, data) => host.register({ id, data })));
        expect(refused.map(({ id, code }) => [id, code])).to.deep.equal([[ids[7], 'NOT_ADMITTED']]);
        const other = nodes.get('holder-3');
        for (const [data, id] of ids.entries())
          if (data !== 7) expect((await other.find(id, { fresh: true }))?.data).to.equal(data);
      },
    ));

  it('is not reported for a displaced registration: the event displaced names the new contact', () =>
    withHost(
      () => ({}),
      () => ({}),
      async (host, refused, nodes) => {
        const displaced: string[] = [];
        host.on('displaced', ({ own }) => displaced.push(own.id));
        await host.register({ id });
        await nodes.get('holder-1').register({ id, vectorClock: 9 });
        await nodes.runtime.sleep(HOUR);
        expect(displaced).to.deep.equal([id]);
        expect(refused).to.deep.equal([]);
      },
    ));

  it('is told with DIAL_FAILED if no node answers at the address that its host names', async () => {
    const nodes = new SimulatedGroup(5);
    await nodes.run(async () => {
      await nodes.startMany(4);
      const here = memory({ network: nodes.network, host: 'host', port: 1 });
      const elsewhere = async (...args: Parameters<typeof here.listen>) => {
        await here.listen(...args);
        return { type: 'memory', host: 'behind-a-firewall', port: 1 };
      };
      const transport = {
        name: 'memory',
        listen: elsewhere,
        dial: here.dial.bind(here),
        close: () => here.close(),
      };
      const host = await nodes.start('host', ['node-0'], { transport, strict: false });
      const refused: Refused[] = [];
      host.on('registrationRefused', (event) => refused.push(event));
      await host.register({ id });
      await host.register({ id: idOf('another') });
      await nodes.runtime.sleep(60_000);
      expect(await nodes.get('node-1').find(id)).to.equal(undefined);
      expect(refused.map(({ id, code }) => [id, code])).to.deep.equal([
        [id, 'DIAL_FAILED'],
        [idOf('another'), 'DIAL_FAILED'],
      ]);
    });
  });
});
