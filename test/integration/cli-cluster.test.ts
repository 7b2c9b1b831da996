import { expect } from 'chai';
import { built, Command, endAll, run, startNode } from '../support/command.js';

interface Item {
  readonly id: string;
  readonly state?: string;
}

const printer = { service: 'printing', data: { room: 7 } };
const register = (name: string, fields: object = printer) => [
  '--register',
  JSON.stringify({ name, ...fields }),
];

/** Reads arrays, one a line, until one is as wanted. */
async function listWith(command: Command, isWanted: (items: readonly Item[]) => boolean): Promise<void> {
  while (!isWanted(JSON.parse(await command.line())));
}

describe('disgover in a cluster', () => {
  before(built);
  afterEach(endAll);

  context('of three nodes', () => {
    let nodes: Awaited<ReturnType<typeof startNode>>[];
    let seed: readonly string[];

    /** Prints what the command has printed, once it prints as many items: news take their moment. */
    const list = async (count: number, ...args: readonly string[]): Promise<Item[]> => {
      for (;;) {
        const items = JSON.parse((await run(...args, ...seed, '--json')).stdout);
        if (items.length === count) return items;
      }
    };

    beforeEach(async () => {
      const first = await startNode('--role', 'printer', '--role', 'host', '--tag', 'zone=north=1');
      seed = ['--seed', first.address];
      nodes = [
        first,
        await startNode(...seed, ...register('one')),
        await startNode(...seed, ...register('two', { data: 'x' })),
      ];
    });

    it('lists its members, and is none itself', async () => {
      const members = await list(3, 'members');
      expect(members.map(({ id }) => id)).to.have.members(nodes.map(({ id }) => id));
      const { transport, ...first } = Object(members.find(({ id }) => id === nodes[0]?.id));
      expect(`tcp://127.0.0.1:${transport.port}`).to.equal(nodes[0]?.address);
      expect(first).to.deep.equal({
        id: nodes[0]?.id,
        state: 'alive',
        roles: ['printer', 'host'],
        tags: { zone: 'north=1' },
      });
    });

    it('lists what is registered, and which of it is a service', async () => {
      const names = (items: readonly Item[]) => items.map(({ id }) => Buffer.from(id, 'base64').toString());
      expect(names(await list(2, 'ls'))).to.have.members(['one', 'two']);
      for (const args of [
        ['ls', '--where', 'data.room=7'],
        ['ls', '--where', 'data={"room":7}'],
        ['services'],
      ])
        expect(names(await list(1, ...args)), args.join(' ')).to.deep.equal(['one']);
      const { code, stderr } = await run('services', 'billing', ...seed);
      expect({ code, stderr }).to.deep.equal({
        code: 1,
        stderr: 'NOT_FOUND: no instance of "billing" (--health any shows failing ones)\n',
      });
    });

    it('shows with --watch how a killed node and its service go', async () => {
      const members = new Command(['members', '--watch', ...seed, '--json']);
      const services = new Command(['services', 'printing', '--watch', ...seed, '--json']);
      await listWith(members, (items) => items.length === 3);
      await listWith(services, (items) => items.length === 1);
      nodes[1]?.signal('SIGKILL');
      await listWith(members, (items) =>
        items.some(({ id, state }) => id === nodes[1]?.id && state === 'dead'),
      );
      await listWith(services, (items) => items.length === 0);
      members.signal('SIGINT');
      services.signal('SIGTERM');
      expect([(await members.ended).code, (await services.ended).code]).to.deep.equal([130, 0]);
    });

    it('marks for people what has changed', async () => {
      const watch = new Command(['members', '--watch', ...seed]);
      await watch.line(/^time +state +address +roles +tags +id$/);
      nodes[2]?.signal('SIGTERM');
      const row = await watch.line(/ left /);
      expect(row)
        .to.match(/^\d\d:\d\d:\d\d {2}~ {2}left /)
        .and.to.include(nodes[2]?.id);
    });
  });

  it('finds none where no node is a member; such a node answers lookups', async () => {
    const { address } = await startNode('--no-cluster', ...register('one'));
    const { code, stderr } = await run('members', '--seed', address);
    expect({ code, stderr }).to.deep.equal({
      code: 1,
      stderr: 'NOT_FOUND: nodes answer, but none is a member of a cluster\n',
    });
    expect((await run('find', '--name', 'one', '--seed', address)).code).to.equal(0);
  });
});
