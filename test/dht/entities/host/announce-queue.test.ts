import { expect } from 'chai';
import type { ContactId } from '../../../../src/base/id/contact-id.ts';
import { limits } from '../../../../src/base/limits.ts';
import { abortable } from '../../../../src/base/runtime/abort.ts';
import { AnnounceQueue } from '../../../../src/dht/entities/host/announce-queue.ts';
import type { AckLevel } from '../../../../src/dht/entities/host/books/placement.ts';
import { VirtualRuntime } from '../../../../src/testing/virtual-runtime.ts';
import { whenDone } from '../../../support/callers.ts';
import { idOf } from '../../../support/ids.ts';

const MANY = 100;
const SWEEP_MS = 1_000;

const addAndWait = (queue: AnnounceQueue, id: ContactId) =>
  whenDone((caller) => queue.addWithCaller(id, caller));

class Fixture {
  readonly runtime = new VirtualRuntime();
  readonly told: ContactId[] = [];
  readonly sweeps: (readonly ContactId[])[] = [];
  readonly done: (readonly [ContactId, AckLevel])[] = [];
  /** How many of them in each turn of the event loop. */
  readonly doneInTurn = new Map<number, number>();
  /** Whether sweeps are given up before their end. */
  isGivenUp = false;
  hasNodes = true;
  readonly queue = new AnnounceQueue({
    runtime: this.runtime,
    send: async (ids, onSent) => {
      if (ids.length === 1) this.told.push(...ids);
      else this.sweeps.push(ids);
      await this.runtime.sleep(ids.length === 1 ? 10 : SWEEP_MS);
      for (const [index, id] of ids.entries()) {
        if (index === 2 && this.isGivenUp) throw new Error('given up');
        onSent(id, index === 1 ? 'none' : 'enough');
      }
    },
    publisher: {
      isShareable: () => false,
      isWorthBatching: (count) => count > limits.announcesAtOnce,
      hasNodes: () => this.hasNodes,
    },
    onDone: (id, ackLevel) => {
      this.done.push([id, ackLevel]);
      const { events } = this.runtime;
      this.doneInTurn.set(events, (this.doneInTurn.get(events) ?? 0) + 1);
    },
  });
  readonly ids = Array.from({ length: MANY }, (_, i) => idOf(`entity-${i}`));

  joinAll(): Promise<unknown> {
    return Promise.all(this.ids.map((id) => addAndWait(this.queue, id)));
  }
}

describe('AnnounceQueue', () => {
  it('sweeps ids that are enqueued together, and settles their callers', async () => {
    const fixture = new Fixture();
    await fixture.runtime.run(fixture.joinAll());
    expect(fixture.sweeps).to.deep.equal([fixture.ids]);
    expect(fixture.told).to.deep.equal([]);
  });

  it('sweeps ids that are added one by one in one loop', async () => {
    const fixture = new Fixture();
    for (const id of fixture.ids) fixture.queue.add([id]);
    await fixture.runtime.advance(SWEEP_MS);
    expect([fixture.sweeps, fixture.told]).to.deep.equal([[fixture.ids], []]);
  });

  it('reports the ack level of each id', async () => {
    const fixture = new Fixture();
    await fixture.runtime.run(fixture.joinAll());
    const unanswered = fixture.sweeps[0]?.[1];
    expect(fixture.done.filter(([, ackLevel]) => ackLevel !== 'enough')).to.deep.equal([
      [unanswered, 'none'],
    ]);
    expect(fixture.done.map(([id]) => id)).to.have.members(fixture.ids);
  });

  it('sends a single id at once during a sweep, and many ids in the next sweep', async () => {
    const fixture = new Fixture();
    void fixture.joinAll();
    await fixture.runtime.advance(SWEEP_MS / 2);
    const startMs = fixture.runtime.now();
    await fixture.runtime.run(addAndWait(fixture.queue, idOf('one')));
    expect(fixture.runtime.now() - startMs).to.equal(10);
    fixture.queue.add(Array.from({ length: MANY }, (_, i) => idOf(`more-${i}`)));
    await fixture.runtime.advance(3 * SWEEP_MS);
    expect(fixture.sweeps.map(({ length }) => length)).to.deep.equal([MANY, MANY]);
  });

  context('when an id is cancelled', () => {
    it('aborts its announce, and settles its callers', async () => {
      const runtime = new VirtualRuntime();
      let told = 0;
      const queue = new AnnounceQueue({
        runtime,
        send: (_ids, _onSent, signal) => {
          told++;
          return abortable(new Promise(() => {}), signal);
        },
        publisher: { isShareable: () => false, isWorthBatching: () => false, hasNodes: () => true },
        onDone: () => {},
      });
      const outdated = addAndWait(queue, idOf('a'));
      await runtime.advance(1);
      queue.cancel(idOf('a'));
      await outdated;
      void addAndWait(queue, idOf('a')).catch(() => {});
      await runtime.advance(1);
      expect(told).to.equal(2);
      queue.close();
    });
  });

  context('when a sweep is given up', () => {
    it('reports the remaining ids as unacknowledged', async () => {
      const fixture = new Fixture();
      fixture.isGivenUp = true;
      await fixture.runtime.run(fixture.joinAll());
      const heard = fixture.done.filter(([, ackLevel]) => ackLevel === 'enough');
      expect(heard).to.have.length(1);
      expect(fixture.done).to.have.length(MANY);
    });

    it('reports thousands of remaining ids in slices', async () => {
      const fixture = new Fixture();
      fixture.isGivenUp = true;
      const ids = Array.from({ length: 20_000 }, (_, i) => idOf(`entity-${i}`));
      fixture.queue.add(ids);
      await fixture.runtime.advance(2 * SWEEP_MS);
      expect(fixture.done).to.have.length(ids.length);
      expect(Math.max(...fixture.doneInTurn.values())).to.be.below(3_000);
    });
  });

  context('when it is closed', () => {
    it('rejects waiting callers, swept or not, and keeps no timer', async () => {
      for (const ms of [0, 20, SWEEP_MS / 2]) {
        const fixture = new Fixture();
        const codes = fixture.ids.map((id) => addAndWait(fixture.queue, id).catch(({ code }) => code));
        await fixture.runtime.advance(ms);
        fixture.queue.close();
        const outcomes = await fixture.runtime.run(Promise.all(codes));
        expect(outcomes.filter((code) => code === 'ERR_CLOSED')).to.have.length.at.least(
          MANY - limits.announcesAtOnce,
        );
        await fixture.runtime.advance(2 * SWEEP_MS);
        expect(fixture.runtime.pendingTimers).to.equal(0);
      }
    });
  });
});
