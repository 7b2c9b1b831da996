import { expect } from 'chai';
import { Disgover } from '../../../src/index.js';
import { memory } from '../../../transports/memory/index.js';
import { put, type Story, story } from '../../support/simulated-agents.js';

const PORT = '127.0.0.1:5432';
const data = { port: 5432 };
const claimed = { name: 'db', data: { port: 1 } };

const troubles = {
  'is in maintenance': {
    begin: ({ a }: Story) => a.ask('PUT', '/v1/names/db/maintenance'),
    end: ({ a }: Story) => a.ask('DELETE', '/v1/names/db/maintenance'),
  },
  'fails its check': {
    begin: ({ world }: Story) => world.failing.add(PORT),
    end: ({ world }: Story) => world.failing.clear(),
  },
};

for (const [trouble, { begin, end }] of Object.entries(troubles))
  describe(`a claim of an agent’s entry that ${trouble}`, () => {
    /** The entry is in trouble during `tell`, and must be listed again afterwards. */
    const during = (tell: (told: Story) => Promise<void>) =>
      story(async (told) => {
        await put(told.a, 'db', { data, check: { tcp: PORT, interval: 1 } });
        await begin(told);
        await told.sleep(3_000);
        expect(await told.agreed('db')).to.equal(undefined);
        await tell(told);
        await end(told);
        await told.sleep(5_000);
        expect(await told.agreed('db')).to.eql(data);
      });

    it(
      'loses at a member, and names the entry',
      during(async ({ b }) => {
        const { isMine, contact } = await b.node.claim(claimed);
        expect([isMine, contact.data]).to.eql([false, data]);
      }),
    );

    it(
      'stays undecided at a node that is no member',
      during(async ({ world: { network, runtime }, b }) => {
        const transport = memory({ network, host: '127.1.2.1', port: 7_000 });
        const node = await Disgover.start({ transport, runtime, seeds: [`memory://${b.host}:${b.port}`] });
        const outcome = await node.claim(claimed).catch(({ code }) => code);
        await node.close();
        expect(outcome).to.equal('ERR_CLAIM_UNDECIDED');
      }),
    );
  });
