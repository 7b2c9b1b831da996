import { expect } from 'chai';
import { limits } from '../../../src/base/limits.js';
import { Alarms } from '../../../src/base/runtime/alarms.js';
import type { EncodedContact } from '../../../src/base/wire/contact-codec.js';
import type { AckLevel } from '../../../src/dht/registrar/publish/acks.js';
import { Withdrawals } from '../../../src/dht/registrar/withdrawals.js';
import { VirtualRuntime } from '../../../src/testing/virtual-runtime.js';
import { whenDone } from '../../support/callers.js';
import { encodedOf } from '../../support/contacts.js';
import { idOf } from '../../support/ids.js';

const withdrawAt = (withdrawals: Withdrawals, contact: EncodedContact) =>
  whenDone((caller) => withdrawals.withdraw(contact, caller));

class Withdrawing {
  readonly runtime = new VirtualRuntime();
  readonly told: EncodedContact[] = [];
  sweeps = 0;
  /** How many hear of a withdrawal. */
  ackLevel: AckLevel = 'enough';
  hasNodes = true;
  readonly withdrawals = new Withdrawals({
    runtime: this.runtime,
    alarms: new Alarms(this.runtime),
    publisher: {
      withdraw: async (contact) => {
        this.told.push(contact);
        await this.runtime.sleep(10);
        return this.ackLevel;
      },
      withdrawMany: async (contactOf, ids, onSwept) => {
        this.sweeps++;
        await this.runtime.sleep(10);
        for (const id of ids) {
          const contact = contactOf(id);
          if (contact !== undefined) this.told.push(contact);
        }
        onSwept(ids, this.ackLevel);
      },
      isWorthSweeping: (count) => count > limits.announcesAtOnce,
      hasNodes: () => this.hasNodes,
    },
  });
}

const many = Array.from({ length: 50 }, (_, i) => encodedOf(`entity-${i}`));

describe('Withdrawals', () => {
  it('sends a single withdrawal at once, and forgets it', async () => {
    const { withdrawals, told, runtime } = new Withdrawing();
    await runtime.run(withdrawAt(withdrawals, encodedOf('a')));
    expect(told).to.have.length(1);
    expect(withdrawals.size).to.equal(0);
  });

  it('sweeps many', async () => {
    const withdrawing = new Withdrawing();
    const { withdrawals, told, runtime } = withdrawing;
    await runtime.run(Promise.all(many.map((contact) => withdrawAt(withdrawals, contact))));
    expect(told).to.have.members(many);
    expect([withdrawing.sweeps, withdrawals.size]).to.deep.equal([1, 0]);
  });

  it('skips an id that is registered again before its turn', async () => {
    const { withdrawals, told, runtime } = new Withdrawing();
    const [again] = many.slice(-1) as [EncodedContact];
    const all = Promise.all(many.map((contact) => withdrawAt(withdrawals, contact)));
    withdrawals.forget(again.id);
    await runtime.run(all);
    expect(told).to.have.members(many.slice(0, -1));
  });

  it('resolves at once while no other node is known, and sends when the first node appears', async () => {
    const withdrawing = new Withdrawing();
    const { withdrawals, told, runtime } = withdrawing;
    withdrawing.hasNodes = false;
    await runtime.run(withdrawAt(withdrawals, encodedOf('a')));
    expect(told).to.deep.equal([]);
    withdrawing.hasNodes = true;
    withdrawals.onNodes();
    expect(told).to.have.length(1);
  });

  for (const count of [1, 50]) {
    it(`stops withdrawing all ${count} when the last node leaves meanwhile`, async () => {
      const withdrawing = new Withdrawing();
      const { withdrawals, runtime } = withdrawing;
      withdrawAt(withdrawals, encodedOf('earlier'));
      const registered = new Map(many.slice(0, count).map((contact) => [contact.id, contact]));
      const farewell = withdrawals.withdrawAll(registered, (contact) => contact);
      withdrawing.hasNodes = false;
      await runtime.run(farewell, { maxMs: 100 });
      expect(withdrawing.sweeps).to.equal(0);
    });
  }

  it('withdraws tens of thousands in one sweep', async () => {
    const withdrawing = new Withdrawing();
    const { withdrawals, told, runtime } = withdrawing;
    const registered = new Map(
      Array.from({ length: 20_000 }, (_, i) => [idOf(`n${i}`), many[0] as EncodedContact]),
    );
    await runtime.run(withdrawals.withdrawAll(registered, (contact) => contact));
    expect([told.length, withdrawing.sweeps]).to.deep.equal([20_000, 1]);
  });

  it('sends the later contact when an id is withdrawn twice', async () => {
    const { withdrawals, told, runtime } = new Withdrawing();
    const [first, second] = [encodedOf('a', { data: 1 }), encodedOf('a', { data: 2 })];
    await runtime.run(Promise.all([withdrawAt(withdrawals, first), withdrawAt(withdrawals, second)]));
    expect(told.at(-1)).to.equal(second);
    expect(withdrawals.size).to.equal(0);
  });

  for (const ackLevel of ['few', 'none'] as const)
    it(`repeats within seconds, then with backoff, if ${ackLevel} have acknowledged`, async () => {
      const withdrawing = new Withdrawing();
      const { withdrawals, told, runtime } = withdrawing;
      withdrawing.ackLevel = ackLevel;
      await runtime.run(withdrawAt(withdrawals, encodedOf('a')));
      await runtime.advance(12_000);
      expect(told).to.have.length(2);
      await runtime.advance(limits.registrationMs);
      expect(told).to.have.length.within(7, 8);
      expect([withdrawals.size, runtime.pendingTimers]).to.deep.equal([0, 0]);
    });

  it('stops repeating once the id is registered again', async () => {
    const withdrawing = new Withdrawing();
    const { withdrawals, told, runtime } = withdrawing;
    withdrawing.ackLevel = 'few';
    await runtime.run(withdrawAt(withdrawals, encodedOf('a')));
    expect(withdrawals.forget(encodedOf('a').id)).to.equal(true);
    await runtime.advance(60_000);
    expect(told).to.have.length(1);
  });

  it('rejects when it is closed', async () => {
    const { withdrawals, runtime } = new Withdrawing();
    const codes = many.map((contact) => withdrawAt(withdrawals, contact).catch(({ code }) => code));
    withdrawals.close();
    expect(await runtime.run(Promise.all(codes))).to.deep.equal(many.map(() => 'ERR_CLOSED'));
    expect(withdrawals.size).to.equal(0);
  });
});
