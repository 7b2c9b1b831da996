import { expect } from 'chai';
import { actors } from '../../src/actors/index.js';
import { Disgover } from '../../src/index.js';
import { SimulatedNetwork, VirtualRuntime } from '../../src/testing/index.js';
import { memory } from '../../transports/memory/index.js';

describe('a host that pauses in the middle of a claim, and loses the name meanwhile', () => {
  for (const pauseAtMs of [32, 42, 52])
    it(`leaves the name free for the next activation (paused after ${pauseAtMs} ms)`, () => {
      const runtime = new VirtualRuntime({ seed: 43 });
      const network = new SimulatedNetwork(runtime, { latencyMs: 5 });
      const nodes: Disgover[] = [];
      const start = async (host: string) => {
        const process = network.startProcess(host);
        const seeds = nodes.map(({ contact }) => contact);
        const node = await Disgover.start({ transport: memory({ network, host }), runtime: process, seeds });
        nodes.push(node);
        return { process, rooms: actors(node, { prefix: 'r/', activate: () => host }) };
      };
      return runtime.run(async () => {
        const [paused, successor] = [await start('10.0.0.1'), await start('10.0.0.2')];
        await start('10.0.0.3');
        await runtime.sleep(5_000);
        const first = paused.rooms.locate('x');
        await runtime.sleep(pauseAtMs);
        runtime.setTimer(8_000, paused.process.pause());
        await runtime.sleep(100);
        await Promise.all([first, successor.rooms.locate('x')]);
        // The successor's actor stops when it is idle.
        await runtime.sleep(120_000);
        const { isMine } = await successor.rooms.locate('x');
        await Promise.all(nodes.map((node) => node.close({ timeoutMs: 0 })));
        expect(isMine).to.equal(true);
      });
    });
});
