import { expect } from 'chai';
import { limits } from '../../../../../src/base/limits.js';
import { Alarms } from '../../../../../src/base/runtime/alarms.js';
import type { EncodedContact } from '../../../../../src/base/wire/contact-codec.js';
import { Redelivery } from '../../../../../src/dht/entities/registrar/publish/redelivery.js';
import { VirtualRuntime } from '../../../../../src/testing/virtual-runtime.js';
import { hostedAt } from '../../../../support/asked-hosts.js';
import { encodedNodeOf } from '../../../../support/contacts.js';

const MINUTE = 60_000;
const holder = encodedNodeOf('holder');
const [a, b] = [hostedAt('own', {}, 'a'), hostedAt('own', {}, 'b')];

class Host {
  readonly runtime = new VirtualRuntime();
  readonly own = new Map([a, b].map((contact) => [contact.id, contact]));
  readonly arrived: (readonly EncodedContact[])[] = [];
  attempts = 0;
  isReachable = true;
  readonly redelivery = new Redelivery({
    waitMs: () => 500,
    now: () => this.runtime.now(),
    alarms: new Alarms(this.runtime),
    registrationOf: (id) => this.own.get(id),
    send: async (_to, announced) => {
      this.attempts++;
      await this.runtime.sleep(100);
      if (this.isReachable) this.arrived.push(announced);
      return this.isReachable;
    },
  });
}

describe('Redelivery', () => {
  it('tells an outranked host once, of all its ids in one frame', async () => {
    const { redelivery, runtime, arrived } = new Host();
    for (const name of ['a', 'b', 'a']) redelivery.toHost(hostedAt('former', {}, name));
    await runtime.run(redelivery.flush());
    await runtime.advance(MINUTE);
    expect([arrived, redelivery.size]).to.deep.equal([[[a, b]], 0]);
  });

  it('sends the present registrations to a holder within seconds of its return', async () => {
    const host = Object.assign(new Host(), { isReachable: false });
    for (const { id } of [a, b]) host.redelivery.toHolder(holder, id);
    await host.runtime.advance(MINUTE);
    const newer = hostedAt('own', { clock: 1 }, 'a');
    host.own.set(a.id, newer).delete(b.id);
    host.isReachable = true;
    await host.runtime.advance(6_000);
    expect([host.arrived, host.redelivery.size]).to.deep.equal([[[newer]], 0]);
  });

  it('sends an id that is missed again while its announce is on the way', async () => {
    const host = new Host();
    host.redelivery.toHolder(holder, a.id);
    await host.runtime.advance(5_050);
    host.redelivery.toHolder(holder, a.id);
    await host.runtime.advance(MINUTE);
    expect(host.arrived).to.deep.equal([[a], [a]]);
  });

  it('gives up a holder after 3 minutes, and a host when that host republishes', async () => {
    const host = Object.assign(new Host(), { isReachable: false });
    host.redelivery.toHolder(holder, a.id);
    host.redelivery.toHost(hostedAt('former', {}, 'a'));
    void host.redelivery.flush();
    await host.runtime.advance(3 * MINUTE + 6_000);
    expect(host.redelivery.size).to.equal(1);
    await host.runtime.advance(limits.republishMs - 3 * MINUTE);
    expect(host.redelivery.size).to.equal(0);
  });

  it('remembers a bounded number of nodes', () => {
    const { redelivery } = new Host();
    for (let i = 0; i <= limits.sweepHosts; i++) redelivery.toHost(hostedAt(`host-${i}`, {}, 'a'));
    expect(redelivery.size).to.equal(limits.sweepHosts);
  });

  it('accepts another id for a node that it is sending to, even if it can remember no further node', async () => {
    const host = new Host();
    host.redelivery.toHolder(holder, a.id);
    for (let i = 1; i < limits.sweepHosts; i++) host.redelivery.toHost(hostedAt(`host-${i}`, {}, 'a'));
    await host.runtime.advance(5_050);
    host.redelivery.toHolder(holder, b.id);
    await host.runtime.advance(MINUTE);
    expect(host.arrived).to.deep.equal([[a], [b]]);
  });

  it('sends nothing more and keeps no timer when it is closed', async () => {
    const host = Object.assign(new Host(), { isReachable: false });
    host.redelivery.toHolder(holder, a.id);
    host.redelivery.toHost(hostedAt('former', {}, 'a'));
    void host.redelivery.flush();
    host.redelivery.close();
    await host.runtime.advance(1_000);
    expect([host.attempts, host.runtime.pendingTimers]).to.deep.equal([1, 0]);
  });
});
