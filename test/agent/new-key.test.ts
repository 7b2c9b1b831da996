import { expect } from 'chai';
import { story } from '../support/simulated-agents.js';

describe('a Consul service that was deleted while its agent was off', () => {
  it(
    'stays deleted if that agent starts first, with a new key',
    story(async ({ a, b, c, sleep }) => {
      for (const Name of ['deleted', 'kept'])
        await a.ask('PUT', '/v1/agent/service/register', { Name, Port: 80 });
      await sleep(1_000);
      const id = String(b.cluster.services.find('deleted')[0]?.id);
      await a.stop('close');
      expect((await b.ask('DELETE', `/v1/contacts/${encodeURIComponent(id)}`)).status).to.equal(204);
      for (const machine of [b, c]) await machine.stop('close');
      a.key++;
      for (const machine of [a, b, c]) await machine.start();
      await sleep(40_000);
      for (const { cluster } of [a, b, c]) expect(cluster.services.names).to.deep.equal(['kept']);
    }),
  );
});
