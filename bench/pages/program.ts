// A process of the benchmarks `pages` and `fresh --what pages`: the server, or a crowd of pages.

import { subscribe } from 'node:diagnostics_channel';

import { tapped } from '../../src/testing/hops/engine/tapped-transport.ts';
import { type Contact, Disgover, idOf, ws } from '../../test/support/built/disgover.ts';
import { serveCalls } from '../../test/support/processes/child.ts';
import { machineTime } from '../../test/support/processes/machine-time.ts';
import { inFlight } from '../../test/support/runs/in-flight.ts';
import { sizeOf } from '../../test/support/size-of.ts';
import { FIND_NODE } from '../lib/counting-transport.ts';
import { used } from '../peers/measure-memory.ts';

const AT_ONCE = 8;

let server: Disgover;
let accepted = 0;
/** Of each watching page: whether it has searched for the name, and the last data of its watch with the machine's time. */
const watching: { hasSearched: boolean; data?: unknown; at: number }[] = [];

/** A browser's node keeps no hints either. */
const startPage = (seed: Contact, transport = ws({ listen: false })) =>
  Disgover.start({ transport, seeds: [seed], hintBytes: 0 });

async function forEach(names: readonly string[], work: (name: string) => Promise<unknown>): Promise<void> {
  for (let i = 0; i < names.length; i += AT_ONCE) await Promise.all(names.slice(i, i + AT_ONCE).map(work));
}

const calls = {
  async serve(maxSessions: number): Promise<Contact> {
    subscribe('net.server.socket', () => accepted++);
    server = await Disgover.start({ transport: ws(), expect: 1, maxSessions });
    return server.contact;
  },

  async measure() {
    const warnings = server.snapshot().warnings.map(({ message }) => message);
    return { sessions: sizeOf(server, 'sessions'), accepted, warnings, ...(await used()) };
  },

  async open({ seed, names }: { seed: Contact; names: readonly string[] }): Promise<void> {
    await forEach(names, async (name) => (await startPage(seed)).register({ name }));
  },

  /** Registers a name at the server, and resolves to the machine's time before the call. */
  async publish(entity: { name: string; data: number }): Promise<number> {
    const at = machineTime();
    await server.register(entity);
    return at;
  },

  async watch({ seed, name, count }: { seed: Contact; name: string; count: number }): Promise<void> {
    const id = Buffer.from(idOf(name), 'base64');
    await inFlight(AT_ONCE, count, async () => {
      const page = { hasSearched: false, at: 0 };
      const replace = (frame: Uint8Array) => {
        page.hasSearched ||= frame[0] === FIND_NODE && Buffer.from(frame).includes(id);
        return frame;
      };
      const node = await startPage(
        seed,
        tapped(ws({ listen: false }), () => ({ onFrame() {}, replace })),
      );
      watching.push(page);
      const follow = async () => {
        for await (const contact of node.watch({ name }))
          Object.assign(page, { data: contact?.data, at: machineTime() });
      };
      void follow();
    });
  },

  /** How many watching pages have searched for the name since the last call. */
  countSearchers(): number {
    const count = watching.filter(({ hasSearched }) => hasSearched).length;
    for (const page of watching) page.hasSearched = false;
    return count;
  },

  /** When the watches that have this data now have got it. */
  timesOf: (data: number) => watching.filter((page) => page.data === data).map(({ at }) => at),

  /** How many of the pages a further page finds. Each must confirm its name through the server. */
  async find({ seed, names }: { seed: Contact; names: readonly string[] }): Promise<number> {
    const finder = await startPage(seed);
    let found = 0;
    await forEach(names, async (name) => {
      if (await finder.find({ name }, { alive: true, fresh: true }).catch(() => undefined)) found++;
    });
    await finder.close();
    return found;
  },
};

export type Calls = typeof calls;
serveCalls(calls);
