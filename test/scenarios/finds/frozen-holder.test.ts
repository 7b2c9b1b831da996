import { expect } from 'chai';
import { SimulatedGroup } from '../../support/simulated-group.ts';

describe('a holder that freezes again and again', () => {
  it("delays the find of a killed host's name by less than 6 seconds, however slow its earlier responses were", () =>
    new SimulatedGroup(1, {}, { latencyMs: 1, closedPorts: 'refused' }).run(async (group) => {
      const { runtime } = group;
      await group.startMany(3);
      const reader = await group.start('reader', ['node-0'], { listen: false });
      for (let round = 0; round < 8; round++) {
        const [name, host] = [`name-${round}`, `host-${round}`];
        await (await group.start(host, ['node-0'])).register({ name });
        const watch = reader.watch({ name });
        await watch.next();
        await reader.find({ name });
        await runtime.sleep(500);
        const resume = group.pause('node-2');
        await runtime.sleep(300);
        group.kill(host);
        await runtime.sleep(200);
        const calledAt = runtime.now();
        expect(await reader.find({ name })).to.equal(undefined);
        expect(runtime.now() - calledAt).to.be.below(6_000);
        await watch.next();
        await watch.return();
        resume();
        await runtime.sleep(1_000);
      }
    }));
});
