// The process of one library node of any release. It has no logger, so it reports only by process warnings and events.

import type { Contact, Disgover } from '../../../src/index.ts';
import { exportsOf } from '../../support/built/released.ts';
import { serveCalls } from '../../support/processes/child.ts';

type Package = typeof import('../../../src/index.ts') &
  typeof import('../../../arbiters/g-set.ts') &
  typeof import('../../../transports/tcp/index.ts');

export interface Start {
  /** The package that the node runs. */
  readonly folder: string;
  readonly seeds: readonly (Contact | string)[];
  /** Whether `data.members` is a grow-only set. */
  readonly hasSets?: boolean;
  readonly isClientOnly?: boolean;
  readonly secret?: string | undefined;
}

let node: Disgover;
const watched = new Map<string, unknown>();
const said = { warnings: [] as string[], refusals: [] as string[] };
process.on('warning', ({ message }) => said.warnings.push(message));

const calls = {
  async start({ folder, seeds, hasSets, isClientOnly, secret }: Start) {
    const { Disgover, gSet, tcp } = await exportsOf<Package>(folder, [
      '',
      '/arbiters/g-set',
      '/transports/tcp',
    ]);
    node = await Disgover.start({
      transport: tcp(isClientOnly ? { listen: false } : { host: '127.0.0.1' }),
      ...(seeds.length > 0 ? { seeds } : { expect: 1 }),
      ...(secret && { secret }),
      ...(hasSets && gSet({ path: 'members' })),
    });
    node.on('refused', ({ code, detail }) => said.refusals.push(`${code}: ${detail}`));
    return node.contact;
  },

  async register({ name, data }: { name: string; data: object }) {
    await node.register({ name, data });
  },

  async unregister(name: string) {
    await node.unregister({ name });
  },

  find: async (name: string) => (await node.find({ name }, { fresh: true }))?.data,
  findCached: async (name: string) => (await node.find({ name }))?.data,

  /** From now on, `watched` has the name's latest data. */
  watch(name: string) {
    void (async () => {
      for await (const contact of node.watch({ name })) watched.set(name, contact?.data);
    })();
  },

  close: (_: undefined) => node.close(),
  watched: (name: string) => watched.get(name),
  peers: (_: undefined) => node.routing.size,
  said: (_: undefined) => said,
};

export type Calls = typeof calls;

serveCalls(calls);
