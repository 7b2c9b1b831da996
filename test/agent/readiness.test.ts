import { expect } from 'chai';
import type { Machine } from '../support/agent-machines.js';
import { outcome, put, restart, story } from '../support/simulated-agents.js';

const READS = ['/v1/health', '/v1/export/prometheus', '/v1/export/traefik', '/v1/health/service/web'];

async function outcomes(agent: Machine): Promise<unknown[]> {
  const answers = await Promise.all(READS.map((url) => agent.ask('GET', url)));
  return [...new Set(answers.map(outcome))];
}

describe('an agent that reaches none of its seeds', () => {
  it(
    'accepts writes, and gives load balancers no list until it has joined',
    story(async ({ world, a, b, c, sleep }) => {
      const heal = world.partition([a], [b, c]);
      await restart(a);
      expect(await outcomes(a)).to.deep.equal(['503 ERR_NOT_READY']);
      expect(outcome(await a.ask('GET', '/v1/live'))).to.equal(200);
      expect(outcome(await put(a, 'db', {}))).to.equal(201);
      heal();
      await sleep(12_000);
      expect(await outcomes(a)).to.deep.equal([200]);
    }),
  );

  it(
    'becomes ready alone after 30 seconds',
    story(async ({ a, b, c, sleep }) => {
      for (const machine of [a, b, c]) await machine.stop();
      await a.start();
      await sleep(29_000);
      expect(await outcomes(a)).to.deep.equal(['503 ERR_NOT_READY']);
      await sleep(2_000);
      expect(await outcomes(a)).to.deep.equal([200]);
    }),
  );

  it(
    'is ready at once if it expects no other node',
    story(
      async ({ a, b, c }) => {
        for (const machine of [a, b, c]) await machine.stop();
        await a.start();
        expect(await outcomes(a)).to.deep.equal([200]);
      },
      { node: () => ({ expect: 1 }) },
    ),
  );
});
