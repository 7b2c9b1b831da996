import { expect } from 'chai';
import { TickBudget } from '../../../src/base/runtime/tick-budget.ts';
import { VirtualRuntime } from '../../../src/testing/virtual-runtime.ts';

describe('TickBudget', () => {
  it('runs a limited number of parts in a turn, and the rest in order in later turns', async () => {
    const runtime = new VirtualRuntime();
    const shifts = new TickBudget(runtime, 2);
    const done: string[] = [];
    const work = async (name: string) => {
      for (let part = 1; part <= 2; part++) {
        await shifts.next();
        done.push(`${name}${part}`);
      }
    };
    const all = Promise.all(['a', 'b', 'c'].map(work));
    expect(done).to.deep.equal([]);
    await runtime.run(all);
    expect(done).to.deep.equal(['a1', 'b1', 'c1', 'a2', 'b2', 'c2']);
  });

  it('lets a single caller continue at once', () => {
    const shifts = new TickBudget(new VirtualRuntime(), 2);
    expect([shifts.next(), shifts.next()]).to.deep.equal([undefined, undefined]);
    expect(shifts.next()).to.be.a('promise');
  });

  it('sets no timer until it is used up', () => {
    const runtime = new VirtualRuntime();
    const shifts = new TickBudget(runtime, 2);
    void shifts.next();
    expect(runtime.pendingTimers).to.equal(0);
    void shifts.next();
    expect(runtime.pendingTimers).to.equal(1);
  });

  it('leaves no timer when it is closed', () => {
    const runtime = new VirtualRuntime();
    const shifts = new TickBudget(runtime, 1);
    void shifts.next();
    shifts.close();
    void shifts.next();
    expect(runtime.pendingTimers).to.equal(0);
  });
});
