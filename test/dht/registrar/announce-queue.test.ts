import { expect } from 'chai';
import type { ContactId } from '../../../src/base/id/contact-id.js';
import { limits } from '../../../src/base/limits.js';
import { abortable } from '../../../src/base/runtime/abort.js';
import { Alarms } from '../../../src/base/runtime/alarms.js';
import { AnnounceQueue } from '../../../src/dht/registrar/announce-queue.js';
import type { AckLevel } from '../../../src/dht/registrar/publish/acks.js';
import { VirtualRuntime } from '../../../src/testing/virtual-runtime.js';
import { whenDone } from '../../support/callers.js';
import { idOf } from '../../support/ids.js';

const MANY = 100;
const SWEEP_MS = 1_000;

const join = (turns: AnnounceQueue, id: ContactId) => whenDone((caller) => turns.join(id, caller));

class Telling {
  readonly runtime = new VirtualRuntime();
  readonly told: ContactId[] = [];
  readonly sweeps: (readonly ContactId[])[] = [];
  readonly done: (readonly [ContactId, AckLevel])[] = [];
  /** How many of them in each turn of the event loop. */
  readonly doneInTurn = new Map<number, number>();
  /** Whether sweeps are given up before their end. */
  isGivenUp = false;
  hasNodes = true;
  readonly turns = new AnnounceQueue({
    runtime: this.runtime,
    alarms: new Alarms(this.runtime),
    send: async (id) => {
      this.told.push(id);
      await this.runtime.sleep(10);
      return 'enough';
    },
    sweep: async (ids, onSwept) => {
      this.sweeps.push(ids);
      await this.runtime.sleep(SWEEP_MS);
      onSwept(ids.slice(0, 1), 'enough');
      onSwept(ids.slice(1, 2), 'none');
      if (this.isGivenUp) throw new Error('given up');
      onSwept(ids.slice(2), 'enough');
    },
    publisher: { isWorthSweeping: (count) => count > limits.announcesAtOnce, hasNodes: () => this.hasNodes },
    onDone: (id, ackLevel) => {
      this.done.push([id, ackLevel]);
      const { events } = this.runtime;
      this.doneInTurn.set(events, (this.doneInTurn.get(events) ?? 0) + 1);
    },
  });
  readonly ids = Array.from({ length: MANY }, (_, i) => idOf(`entity-${i}`));

  joinAll(): Promise<unknown> {
    return Promise.all(this.ids.map((id) => join(this.turns, id)));
  }
}

describe('AnnounceQueue', () => {
  it('sweeps all that are called for together, and settles their callers', async () => {
    const telling = new Telling();
    await telling.runtime.run(telling.joinAll());
    expect(telling.sweeps).to.deep.equal([telling.ids]);
    expect(telling.told).to.deep.equal([]);
  });

  it('sweeps all that is added one by one in one go', async () => {
    const telling = new Telling();
    for (const id of telling.ids) telling.turns.add([id]);
    await telling.runtime.advance(SWEEP_MS);
    expect([telling.sweeps, telling.told]).to.deep.equal([[telling.ids], []]);
  });

  it('waits for more as long as they come by the thousand', async () => {
    const telling = new Telling();
    for (let i = 0; i < 5; i++) {
      telling.turns.add(Array.from({ length: 2_000 }, (_, j) => idOf(`entity-${i}-${j}`)));
      await telling.runtime.advance(40);
    }
    await telling.runtime.advance(SWEEP_MS);
    expect(telling.sweeps.map(({ length }) => length)).to.deep.equal([10_000]);
  });

  it('says of each whether it was heard', async () => {
    const telling = new Telling();
    await telling.runtime.run(telling.joinAll());
    const unheard = telling.sweeps[0]?.[1];
    expect(telling.done.filter(([, ackLevel]) => ackLevel !== 'enough')).to.deep.equal([[unheard, 'none']]);
    expect(telling.done.map(([id]) => id)).to.have.members(telling.ids);
  });

  it('tells one that comes meanwhile at once, and many in a sweep of their own', async () => {
    const telling = new Telling();
    void telling.joinAll();
    await telling.runtime.advance(SWEEP_MS / 2);
    const startMs = telling.runtime.now();
    await telling.runtime.run(join(telling.turns, idOf('one')));
    expect(telling.runtime.now() - startMs).to.equal(10);
    telling.turns.add(Array.from({ length: MANY }, (_, i) => idOf(`more-${i}`)));
    await telling.runtime.advance(3 * SWEEP_MS);
    expect(telling.sweeps.map(({ length }) => length)).to.deep.equal([MANY, MANY]);
  });

  context('when what is told of an id is outdated', () => {
    it('ends it, and settles the callers that wait', async () => {
      const runtime = new VirtualRuntime();
      let told = 0;
      const turns = new AnnounceQueue({
        runtime,
        alarms: new Alarms(runtime),
        send: (_id, signal) => {
          told++;
          return abortable(new Promise(() => {}), signal);
        },
        sweep: async () => {},
        publisher: { isWorthSweeping: () => false, hasNodes: () => true },
        onDone: () => {},
      });
      const outdated = join(turns, idOf('a'));
      await runtime.advance(1);
      turns.forget(idOf('a'));
      await outdated;
      void join(turns, idOf('a')).catch(() => {});
      await runtime.advance(1);
      expect(told).to.equal(2);
      turns.close();
    });
  });

  context('when a sweep is given up', () => {
    it('says that nobody heard of the rest', async () => {
      const telling = new Telling();
      telling.isGivenUp = true;
      await telling.runtime.run(telling.joinAll());
      const heard = telling.done.filter(([, ackLevel]) => ackLevel === 'enough');
      expect(heard).to.have.length(1);
      expect(telling.done).to.have.length(MANY);
    });

    it('does so bit by bit where there are thousands', async () => {
      const telling = new Telling();
      telling.isGivenUp = true;
      const ids = Array.from({ length: 20_000 }, (_, i) => idOf(`entity-${i}`));
      telling.turns.add(ids);
      await telling.runtime.advance(2 * SWEEP_MS);
      expect(telling.done).to.have.length(ids.length);
      expect(Math.max(...telling.doneInTurn.values())).to.be.below(3_000);
    });
  });

  context('when it is closed', () => {
    it('rejects waiting callers, swept or not, and keeps no timer', async () => {
      for (const ms of [0, 20, SWEEP_MS / 2]) {
        const telling = new Telling();
        const codes = telling.ids.map((id) => join(telling.turns, id).catch(({ code }) => code));
        await telling.runtime.advance(ms);
        telling.turns.close();
        const outcomes = await telling.runtime.run(Promise.all(codes));
        expect(outcomes.filter((code) => code === 'ERR_CLOSED')).to.have.length.at.least(
          MANY - limits.announcesAtOnce,
        );
        await telling.runtime.advance(2 * SWEEP_MS);
        expect(telling.runtime.pendingTimers).to.equal(0);
      }
    });
  });
});
