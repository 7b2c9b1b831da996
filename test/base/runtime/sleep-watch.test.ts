import { expect } from 'chai';
import { SleepWatch } from '../../../src/base/runtime/sleep-watch.js';
import { VirtualRuntime } from '../../../src/testing/virtual-runtime.js';

describe('SleepWatch', () => {
  it('reports once that the wall clock advanced while the runtime was suspended', async () => {
    const runtime = new VirtualRuntime();
    const watch = new SleepWatch(runtime);
    await runtime.advance(3_600_000);
    expect(watch.hasSlept()).to.equal(false);
    runtime.shiftClock(61_000);
    expect([watch.hasSlept(), watch.hasSlept()]).to.deep.equal([true, false]);
  });

  it('ignores a clock that is set back, or slightly forward', () => {
    const runtime = new VirtualRuntime();
    const watch = new SleepWatch(runtime);
    for (const ms of [-3_600_000, 5_000]) {
      runtime.shiftClock(ms);
      expect(watch.hasSlept()).to.equal(false);
    }
  });

  it('reports nothing when the runtime has only one clock', () => {
    const runtime = new VirtualRuntime();
    const watch = new SleepWatch({
      now: () => runtime.now(),
      setTimer: (ms, run) => runtime.setTimer(ms, run),
      randomBytes: (count) => runtime.randomBytes(count),
    });
    runtime.shiftClock(3_600_000);
    expect(watch.hasSlept()).to.equal(false);
  });
});
