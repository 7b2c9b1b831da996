import { expect } from 'chai';
import type { ContactId } from '../../../../src/base/id/contact-id.ts';
import { limits } from '../../../../src/base/limits.ts';
import { Alarms } from '../../../../src/base/runtime/alarms.ts';
import type { EncodedContact } from '../../../../src/base/wire/contact-codec.ts';
import { Announcer } from '../../../../src/dht/entities/host/announcer.ts';
import type { AckLevel } from '../../../../src/dht/entities/host/books/placement.ts';
import { VirtualRuntime } from '../../../../src/testing/virtual-runtime.ts';
import { whenDone } from '../../../support/callers.ts';
import { encodedOf } from '../../../support/contacts.ts';
import { expectCode } from '../../../support/expect-code.ts';
import { idOf } from '../../../support/ids.ts';

const SECOND = 1_000;

const announceAt = (announcer: Announcer, id: ContactId) =>
  whenDone((caller) => announcer.announce(id, caller));

const withdrawAt = (announcer: Announcer, contact: EncodedContact) =>
  whenDone((caller) => announcer.withdraw(contact.id, contact, caller));

class Announcing {
  readonly runtime = new VirtualRuntime();
  readonly startMs = this.runtime.now();
  /** The announced contacts, with their times. */
  readonly announced: (readonly [string, number])[] = [];
  /** The withdrawals that were sent. */
  readonly told: EncodedContact[] = [];
  readonly unregistered = new Set<string>();
  /** How many hear an announce. */
  ackLevel: AckLevel = 'enough';
  hasNodes = true;
  lifetimeMs: number = limits.registrationMs;
  /** So many are announced together. */
  sweptFrom: number;
  sweepMs = 0;
  /** How many were in each sweep. */
  readonly sweeps: number[] = [];
  announceMs = 10;
  running = 0;
  mostAtOnce = 0;
  readonly announcer = new Announcer({
    runtime: this.runtime,
    alarms: new Alarms(this.runtime),
    registrations: {
      get: () => undefined,
      has: (id) => !this.unregistered.has(id),
      lifetimeMs: () => this.lifetimeMs,
      size: 1,
    },
    publisher: {
      hasNodes: () => this.hasNodes,
      isShareable: () => false,
      isWorthBatching: (count) => count >= this.sweptFrom,
      map: { doubt() {} },
      announce: async (ids, onSent) => {
        const ms = ids.length > 1 ? this.sweepMs : this.announceMs;
        if (ids.length > 1) this.sweeps.push(ids.length);
        for (const id of ids) this.announced.push([id, this.runtime.now() - this.startMs]);
        this.mostAtOnce = Math.max(this.mostAtOnce, ++this.running);
        if (ms > 0) await this.runtime.sleep(ms);
        this.running--;
        for (const id of ids) onSent(id, this.ackLevel);
      },
      withdraw: async (ids, withdrawalOf, onSent) => {
        if (ids.length > 1) this.sweeps.push(ids.length);
        if (ids.length > 1) await this.runtime.sleep(10);
        for (const id of ids) this.told.push(...[withdrawalOf(id) ?? []].flat());
        if (ids.length === 1) await this.runtime.sleep(10);
        for (const id of ids) onSent(id, this.ackLevel);
      },
    },
  });

  constructor(sweptFrom = Number.POSITIVE_INFINITY) {
    this.sweptFrom = sweptFrom;
  }

  /** Ends the registration without a withdrawal. */
  end(name: string): void {
    this.announcer.withdraw(idOf(name), undefined, { onDone() {}, onAbort() {} });
  }

  announce(name: string): Promise<void> {
    return this.runtime.run(announceAt(this.announcer, idOf(name)));
  }

  timesOf(name: string): number[] {
    return this.announced.flatMap(([id, at]) => (id === idOf(name) ? [at] : []));
  }
}

describe('Announcer', () => {
  it('announces at once, and resolves when that is done', async () => {
    const announcing = new Announcing();
    await announcing.announce('a');
    expect(announcing.announced).to.deep.equal([[idOf('a'), 0]]);
    expect(announcing.runtime.now() - announcing.startMs).to.equal(10);
    expect(announcing.announcer.sizes().republications).to.equal(1);
  });

  it('republishes about every 20 minutes', async () => {
    const announcing = new Announcing();
    await announcing.announce('a');
    await announcing.runtime.advance(5 * limits.republishMs);
    const times = announcing.timesOf('a');
    expect(times.length).to.be.within(4, 6);
    for (const [i, at] of times.slice(1).entries()) {
      expect(at - (times[i] ?? 0)).to.be.within(0.9 * limits.republishMs, 1.1 * limits.republishMs + 50);
    }
    expect(new Set(times.slice(1).map((at, i) => at - (times[i] ?? 0))).size).to.be.above(1);
  });

  for (const lifetimeMs of [limits.registrationLeastMs, 30_000, 300_000])
    it(`republishes at least three times in a lifetime of ${lifetimeMs} ms, with or without acks`, async () => {
      for (const ackLevel of ['enough', 'none'] as const) {
        const announcing = new Announcing();
        Object.assign(announcing, { ackLevel, lifetimeMs });
        await announcing.announce('a');
        await announcing.runtime.advance(10 * lifetimeMs);
        const times = announcing.timesOf('a');
        for (const [i, at] of times.slice(1).entries())
          expect(at - (times[i] ?? 0)).to.be.at.most(0.4 * lifetimeMs);
        expect(times).to.have.length.at.least(28);
        if (ackLevel === 'enough') expect(times).to.have.length.at.most(68);
      }
    });

  it('announces sixteen at a time, and all of them', async () => {
    const announcing = new Announcing();
    const names = Array.from({ length: 50 }, (_, i) => `n${i}`);
    await announcing.runtime.run(
      Promise.all(names.map((name) => announceAt(announcing.announcer, idOf(name)))),
    );
    expect(announcing.mostAtOnce).to.equal(limits.announcesAtOnce);
    expect(announcing.announced).to.have.length(50);
  });

  it('announces once for all callers that want it while it waits', async () => {
    const announcing = new Announcing();
    const { announcer } = announcing;
    const announce = () => Promise.all([1, 2, 3].map(() => announceAt(announcer, idOf('a'))));
    const first = announce();
    await announcing.runtime.advance(5);
    await announcing.runtime.run(Promise.all([first, announce()]));
    expect(announcing.timesOf('a')).to.deep.equal([0, 10]);
  });

  context('when many are due within five minutes', () => {
    it('announces them together, again and again, and none of them too late', async () => {
      const announcing = new Announcing();
      announcing.sweptFrom = 100;
      const names = Array.from({ length: 150 }, (_, i) => `n${i}`);
      const all = names.map((name) => announceAt(announcing.announcer, idOf(name)));
      await announcing.runtime.run(Promise.all(all));
      await announcing.runtime.advance(5 * limits.republishMs);
      expect(announcing.sweeps.filter((count) => count === names.length)).to.have.length.at.least(4);
      for (const name of names) {
        const times = announcing.timesOf(name);
        for (const [i, at] of times.slice(1).entries())
          expect(at - (times[i] ?? 0)).to.be.below(1.2 * limits.republishMs);
      }
    });

    it('enqueues tens of thousands in batches, and sweeps them together', async () => {
      const announcing = new Announcing();
      announcing.sweptFrom = 100;
      announcing.sweepMs = 100;
      const ids = Array.from({ length: 20_000 }, (_, i) => idOf(`n${i}`));
      await announcing.runtime.run(Promise.all(ids.map((id) => announceAt(announcing.announcer, id))));
      await announcing.runtime.advance(1.2 * limits.republishMs);
      announcing.announcer.republishAll();
      await announcing.runtime.advance(12 * SECOND);
      expect(announcing.sweeps.slice(1)).to.deep.equal([8_192, ids.length - 8_192, ids.length]);
    });

    it('republishes a few ids one by one, each at its own time', async () => {
      const announcing = new Announcing();
      announcing.sweptFrom = 100;
      const names = Array.from({ length: 50 }, (_, i) => `n${i}`);
      await announcing.runtime.run(
        Promise.all(names.map((name) => announceAt(announcing.announcer, idOf(name)))),
      );
      await announcing.runtime.advance(2 * limits.republishMs);
      expect(announcing.sweeps).to.deep.equal([]);
      expect(new Set(announcing.announced.slice(50).map(([, at]) => at)).size).to.be.above(5);
    });
  });

  context('when the routing table is empty', () => {
    it('resolves at once, and announces when the first node appears', async () => {
      const announcing = new Announcing();
      announcing.hasNodes = false;
      await announcing.announce('a');
      expect(announcing.announced).to.deep.equal([]);
      announcing.hasNodes = true;
      announcing.announcer.onNodeAdded();
      await announcing.runtime.advance(1);
      expect(announcing.timesOf('a')).to.have.length(1);
    });
  });

  it('withdraws an id that waits for its republish, but not one that was never announced', async () => {
    const announcing = new Announcing();
    await announcing.announce('a');
    announcing.hasNodes = false;
    announcing.announcer.republishAll();
    await announcing.runtime.advance(12 * SECOND);
    await announcing.announce('b');
    for (const name of ['a', 'b']) await withdrawAt(announcing.announcer, encodedOf(name));
    announcing.hasNodes = true;
    announcing.announcer.onNodeAdded();
    expect(announcing.told.map(({ id }) => id)).to.deep.equal([idOf('a')]);
    expect(announcing.timesOf('a')).to.have.length(1);
  });

  context('when the last node leaves while it waits for its turn', () => {
    it('resolves, and announces when the next node appears', async () => {
      const announcing = new Announcing();
      announceAt(announcing.announcer, idOf('a'));
      await announcing.runtime.advance(5);
      const waiting = announceAt(announcing.announcer, idOf('a'));
      announcing.hasNodes = false;
      await announcing.runtime.run(waiting);
      expect(announcing.timesOf('a')).to.have.length(1);
      announcing.hasNodes = true;
      announcing.announcer.onNodeAdded();
      await announcing.runtime.advance(SECOND);
      expect(announcing.timesOf('a')).to.have.length(2);
    });
  });

  context('when no holder acknowledges', () => {
    it('resolves, and announces again soon, and then every 9 s', async () => {
      const announcing = new Announcing();
      announcing.ackLevel = 'none';
      await announcing.announce('a');
      await announcing.runtime.advance(60 * SECOND);
      const times = announcing.timesOf('a');
      expect(times[1]).to.be.below(500);
      expect(times.length).to.be.within(10, 12);
      for (const [i, at] of times.slice(6).entries())
        expect(at - (times[i + 5] ?? 0)).to.be.within(8_400, 10_400);
    });

    it('retries although other ids are due much later', async () => {
      const announcing = new Announcing();
      await announcing.announce('heard');
      announcing.ackLevel = 'none';
      await announcing.announce('unanswered');
      announcing.ackLevel = 'enough';
      await announcing.runtime.advance(12 * SECOND);
      expect(announcing.timesOf('unanswered')).to.have.length(2);
      expect(announcing.timesOf('heard')).to.have.length(1);
    });
  });

  context('when too few holders acknowledge', () => {
    it('republishes within seconds, and then with backoff', async () => {
      const announcing = new Announcing();
      announcing.ackLevel = 'few';
      await announcing.announce('a');
      await announcing.runtime.advance(1.1 * limits.republishMs);
      const times = announcing.timesOf('a');
      const pauses = times.slice(1).map((at, i) => at - (times[i] ?? 0));
      expect(pauses).to.have.length(7);
      expect(pauses[0]).to.be.below(11 * SECOND);
      for (const [i, ms] of pauses.slice(1).entries()) expect(ms / (pauses[i] ?? 0)).to.be.within(1.6, 2.5);
    });

    it('stops as soon as enough have acknowledged', async () => {
      const announcing = new Announcing();
      announcing.ackLevel = 'few';
      await announcing.announce('a');
      announcing.ackLevel = 'enough';
      await announcing.runtime.advance(limits.republishMs / 2);
      expect(announcing.timesOf('a')).to.have.length(2);
    });

    it('restarts the backoff when the id is registered again', async () => {
      const announcing = new Announcing();
      announcing.ackLevel = 'few';
      await announcing.announce('a');
      await announcing.runtime.advance(400 * SECOND);
      const before = announcing.timesOf('a').length;
      await announcing.announce('a');
      await announcing.runtime.advance(12 * SECOND);
      expect(announcing.timesOf('a')).to.have.length(before + 2);
    });
  });

  context('when others claim the id', () => {
    it('announces again, once in 10 s at most', async () => {
      const announcing = new Announcing();
      await announcing.announce('a');
      for (let i = 0; i < 20; i++) {
        announcing.announcer.republishThrottled(idOf('a'));
        await announcing.runtime.advance(SECOND);
      }
      const repeats = announcing.timesOf('a').slice(1);
      expect(repeats).to.have.length(2);
      expect((repeats[1] ?? 0) - (repeats[0] ?? 0)).to.be.at.least(10 * SECOND);
    });

    it('defers claims within the 10 s to their end, and answers them with one announce', async () => {
      const announcing = new Announcing();
      await announcing.announce('a');
      for (let i = 0; i < 3; i++) {
        announcing.announcer.republishThrottled(idOf('a'));
        await announcing.runtime.advance(SECOND);
      }
      await announcing.runtime.advance(60 * SECOND);
      expect(announcing.timesOf('a').map((at) => Math.floor(at / SECOND))).to.deep.equal([0, 0, 10]);
    });

    it('drops a deferred announce when the id is withdrawn', async () => {
      const announcing = new Announcing();
      await announcing.announce('a');
      for (let i = 0; i < 2; i++) announcing.announcer.republishThrottled(idOf('a'));
      await announcing.runtime.advance(SECOND);
      await announcing.runtime.run(withdrawAt(announcing.announcer, encodedOf('a')));
      await announcing.runtime.advance(60 * SECOND);
      expect(announcing.timesOf('a')).to.have.length(2);
    });
  });

  context('when the id is no longer registered', () => {
    it('forgets it', async () => {
      const announcing = new Announcing();
      await announcing.announce('a');
      announcing.unregistered.add(idOf('a'));
      announcing.end('a');
      expect(announcing.announcer.sizes().republications).to.equal(0);
      await announcing.runtime.advance(2 * limits.republishMs);
      expect(announcing.timesOf('a')).to.have.length(1);
    });

    it('answers the first claim to it at once when it is registered anew', async () => {
      const announcing = new Announcing();
      for (let times = 0; times < 2; times++) {
        await announcing.announce('a');
        announcing.announcer.republishThrottled(idOf('a'));
        await announcing.runtime.advance(SECOND);
        announcing.end('a');
      }
      expect(announcing.timesOf('a')).to.have.length(4);
    });

    it('does not announce it again when that happens while it is announced', async () => {
      const announcing = new Announcing();
      const done = announceAt(announcing.announcer, idOf('a'));
      announcing.unregistered.add(idOf('a'));
      announcing.end('a');
      await announcing.runtime.run(done);
      expect(announcing.announcer.sizes().republications).to.equal(0);
    });

    it('settles callers that wait for it', async () => {
      const announcing = new Announcing();
      for (let i = 0; i < limits.announcesAtOnce; i++) announceAt(announcing.announcer, idOf(`n${i}`));
      const waiting = announceAt(announcing.announcer, idOf('a'));
      announcing.end('a');
      await waiting;
      expect(announcing.timesOf('a')).to.deep.equal([]);
    });
  });

  context('when it is closed', () => {
    it('rejects running and waiting callers, and keeps no timer', async () => {
      const announcing = new Announcing();
      await announcing.announce('before');
      const count = limits.announcesAtOnce + 2;
      const asked = Array.from({ length: count }, (_, i) => announceAt(announcing.announcer, idOf(`n${i}`)));
      const codes = asked.map((each) => each.catch(({ code }) => code));
      announcing.announcer.close();
      const outcomes = await announcing.runtime.run(Promise.all(codes));
      expect(outcomes).to.deep.equal(new Array(count).fill('ERR_CLOSED'));
      await announcing.runtime.advance(announcing.announceMs);
      expect(announcing.runtime.pendingTimers).to.equal(0);
    });

    it('announces nothing any more', async () => {
      const announcing = new Announcing();
      await announcing.announce('a');
      announcing.announcer.close();
      await expectCode(announceAt(announcing.announcer, idOf('a')), 'ERR_CLOSED');
      announcing.announcer.republishThrottled(idOf('a'));
      announcing.announcer.onNodeAdded();
      await announcing.runtime.advance(2 * limits.republishMs);
      expect(announcing.timesOf('a')).to.have.length(1);
    });
  });
});

const many = Array.from({ length: 50 }, (_, i) => encodedOf(`entity-${i}`));

describe('Announcer, with withdrawals', () => {
  it('sends a single withdrawal at once, and forgets it', async () => {
    const { announcer, told, runtime } = new Announcing(limits.announcesAtOnce + 1);
    await runtime.run(withdrawAt(announcer, encodedOf('a')));
    expect(told).to.have.length(1);
    expect(announcer.sizes().withdrawals).to.equal(0);
  });

  it('sweeps many', async () => {
    const announcing = new Announcing(limits.announcesAtOnce + 1);
    const { announcer, told, runtime } = announcing;
    await runtime.run(Promise.all(many.map((contact) => withdrawAt(announcer, contact))));
    expect(told).to.have.members(many);
    expect([announcing.sweeps.length, announcer.sizes().withdrawals]).to.deep.equal([1, 0]);
  });

  it('skips an id that is registered again before its turn', async () => {
    const { announcer, told, runtime } = new Announcing(limits.announcesAtOnce + 1);
    const [again] = many.slice(-1) as [EncodedContact];
    const all = Promise.all(many.map((contact) => withdrawAt(announcer, contact)));
    announceAt(announcer, again.id);
    await runtime.run(all);
    expect(told).to.have.members(many.slice(0, -1));
  });

  it('resolves at once while no other node is known, and sends when the first node appears', async () => {
    const announcing = new Announcing(limits.announcesAtOnce + 1);
    const { announcer, told, runtime } = announcing;
    announcing.hasNodes = false;
    await runtime.run(withdrawAt(announcer, encodedOf('a')));
    expect(told).to.deep.equal([]);
    announcing.hasNodes = true;
    announcer.onNodeAdded();
    expect(told).to.have.length(1);
  });

  for (const count of [1, 50]) {
    it(`stops withdrawing all ${count} when the last node leaves meanwhile`, async () => {
      const announcing = new Announcing(limits.announcesAtOnce + 1);
      const { announcer, runtime } = announcing;
      withdrawAt(announcer, encodedOf('earlier'));
      const registered = new Map(many.slice(0, count).map((contact) => [contact.id, contact]));
      const farewell = announcer.withdrawAll(registered, (contact) => contact);
      announcing.hasNodes = false;
      await runtime.run(farewell as Promise<void>, { maxMs: 100 });
      expect(announcing.sweeps.length).to.equal(0);
    });
  }

  it('withdraws tens of thousands in one sweep', async () => {
    const announcing = new Announcing(limits.announcesAtOnce + 1);
    const { announcer, told, runtime } = announcing;
    const registered = new Map(
      Array.from({ length: 20_000 }, (_, i) => [idOf(`n${i}`), many[0] as EncodedContact]),
    );
    await runtime.run(announcer.withdrawAll(registered, (contact) => contact) as Promise<void>);
    expect([told.length, announcing.sweeps.length]).to.deep.equal([20_000, 1]);
  });

  it('sends the later contact when an id is withdrawn twice', async () => {
    const { announcer, told, runtime } = new Announcing(limits.announcesAtOnce + 1);
    const [first, second] = [encodedOf('a', { data: 1 }), encodedOf('a', { data: 2 })];
    await runtime.run(Promise.all([withdrawAt(announcer, first), withdrawAt(announcer, second)]));
    expect(told.at(-1)).to.equal(second);
    expect(announcer.sizes().withdrawals).to.equal(0);
  });

  for (const ackLevel of ['few', 'none'] as const)
    it(`repeats within seconds, then with backoff, if ${ackLevel} have acknowledged`, async () => {
      const announcing = new Announcing(limits.announcesAtOnce + 1);
      const { announcer, told, runtime } = announcing;
      announcing.unregistered.add(idOf('a'));
      announcing.ackLevel = ackLevel;
      await runtime.run(withdrawAt(announcer, encodedOf('a')));
      await runtime.advance(12_000);
      const early = ackLevel === 'none' ? 5 : 0;
      expect(told.length - early).to.be.within(1, 2);
      await runtime.advance(limits.registrationMs);
      expect(told.length - early).to.be.within(7, 8);
      expect([announcer.sizes().withdrawals, runtime.pendingTimers]).to.deep.equal([0, 0]);
    });

  it('stops repeating once the id is registered again', async () => {
    const announcing = new Announcing(limits.announcesAtOnce + 1);
    const { announcer, told, runtime } = announcing;
    announcing.ackLevel = 'few';
    await runtime.run(withdrawAt(announcer, encodedOf('a')));
    await announcing.announce('a');
    await runtime.advance(60_000);
    expect(told).to.have.length(1);
  });

  it('counts a withdrawal that waits for its repeat as no republication', async () => {
    const announcing = new Announcing();
    const { announcer, runtime } = announcing;
    const withdrawal = encodedOf('a');
    announcing.ackLevel = 'few';
    await announcing.announce('b');
    await runtime.run(withdrawAt(announcer, withdrawal));
    expect(announcer.sizes()).to.deep.equal({ republications: 1, withdrawals: 1 });
    expect(announcer.pendingWithdrawal(withdrawal.id)).to.equal(withdrawal);
  });

  it('sends each id of a mixed sweep in its latest state', async () => {
    const { announcer, announced, told, runtime } = new Announcing(20);
    for (const { id } of many) announceAt(announcer, id);
    await runtime.run(Promise.all(many.slice(25).map((contact) => withdrawAt(announcer, contact))));
    expect(announced.map(([id]) => id)).to.have.members(many.slice(0, 25).map(({ id }) => id));
    expect(told).to.have.members(many.slice(25));
  });

  it('withdraws an id at once while a sweep announces it', async () => {
    const announcing = new Announcing(20);
    const { announcer, told, runtime } = announcing;
    announcing.sweepMs = 60 * SECOND;
    for (const { id } of many) announceAt(announcer, id);
    await runtime.advance(SECOND);
    await runtime.run(withdrawAt(announcer, many[0] as EncodedContact), { maxMs: 100 });
    await runtime.advance(announcing.sweepMs);
    expect(told).to.have.length(1);
    expect(announcer.sizes()).to.deep.equal({ republications: many.length - 1, withdrawals: 0 });
  });

  it('aborts a running sweep to withdraw all, and still settles a waiting withdrawal', async () => {
    const announcing = new Announcing(20);
    const { announcer, told, runtime } = announcing;
    announcing.sweepMs = 60 * SECOND;
    const codes = many.map(({ id }) => announceAt(announcer, id).catch(({ code }) => code));
    await runtime.advance(SECOND);
    const earlier = withdrawAt(announcer, encodedOf('earlier'));
    const all = announcer.withdrawAll(new Map(many.map((one) => [one.id, one])), (contact) => contact);
    await runtime.run(Promise.all([earlier, all]), { maxMs: 100 });
    expect(await Promise.all(codes)).to.deep.equal(many.map(() => 'ERR_CLOSED'));
    expect(told).to.have.length(many.length + 1);
  });

  it('rejects when it is closed', async () => {
    const { announcer, runtime } = new Announcing(limits.announcesAtOnce + 1);
    const codes = many.map((contact) => withdrawAt(announcer, contact).catch(({ code }) => code));
    announcer.close();
    expect(await runtime.run(Promise.all(codes))).to.deep.equal(many.map(() => 'ERR_CLOSED'));
    expect(announcer.sizes().withdrawals).to.equal(0);
  });
});
