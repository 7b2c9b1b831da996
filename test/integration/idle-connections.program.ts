// The parts of idle-connections.test.ts that need a process of their own. Each prints its result as JSON.

import { execFileSync } from 'node:child_process';
import { openSync, readdirSync } from 'node:fs';
import { Disgover } from '../../src/index.js';
import { tcp } from '../../transports/tcp/index.js';
import { SkippingRuntime } from '../support/skipping-runtime.js';

const runtime = new SkippingRuntime();
const nodes: Disgover[] = [];
const failures: unknown[] = [];
const metrics = {
  increment: (name: string, labels: unknown) => void (name === 'requestFailed' && failures.push(labels)),
};

/** Without seeds, all sessions become idle. */
async function addIdleNodes(count: number, idleMs = 150_000): Promise<void> {
  for (let i = 0; i < count; i++) {
    const seeds = nodes.slice(0, 1).map(({ contact }) => contact);
    nodes.push(
      await Disgover.start({ runtime, metrics, seeds, transport: tcp({ host: '127.0.0.1', port: 0 }) }),
    );
    nodes.at(-1)?.setSeeds([]);
  }
  await runtime.skip(idleMs);
}

const nft = (rules: string) => execFileSync('nft', [rules], { encoding: 'utf8' });

/** Drops all further packets of the connections that exist now. */
const dropConnections = (mark: number) =>
  nft(`flush chain ip firewall input
    add rule ip firewall input tcp flags syn / syn,ack ct mark set ${mark}
    add rule ip firewall input ct mark != ${mark} counter name dropped drop`);

const parts = {
  async nat() {
    nft('table ip firewall { counter dropped {}; chain input { type filter hook input priority 0; }; }');
    dropConnections(1);
    await addIdleNodes(8);
    const calls = [
      async (node: Disgover) => (await node.register({ name: 'db', data: 1 })).data,
      async (node: Disgover) => (await node.find({ name: 'db' }))?.data,
      async (node: Disgover) => (await node.find({ name: 'nobody' })) ?? 'absent',
      async (node: Disgover) => (await node.claim({ name: 'job' })).isMine,
    ];
    const [results, callMs] = [[] as unknown[], [] as number[]];
    for (const [i, call] of calls.entries()) {
      await runtime.skip(70_000);
      dropConnections(2 + i);
      const began = runtime.now();
      results.push(await call(nodes[i] as Disgover));
      callMs.push(Math.round(runtime.now() - began));
    }
    return {
      results,
      callMs,
      dropped: Number(/packets (\d+)/.exec(nft('list counter ip firewall dropped'))?.[1]),
    };
  },

  async descriptors() {
    for (let i = 0; i < 12; i++) await addIdleNodes(2);
    return { open: readdirSync('/proc/self/fd').length };
  },

  /** The application takes all descriptors before any session has become idle. */
  async exhausted() {
    const openFiles = (most: number) => {
      for (let opened = 0; opened < most; opened++)
        try {
          openSync('/dev/null', 'r');
        } catch {
          return opened;
        }
      return most;
    };
    openFiles(280);
    await addIdleNodes(2, 0);
    openFiles(1_000);
    await runtime.skip(150_000);
    return { freed: openFiles(1_000) };
  },
};

const result = await parts[process.argv[2] as keyof typeof parts]();
console.log(
  JSON.stringify({
    ...result,
    failures,
    smallestTable: Math.min(...nodes.map(({ routing }) => routing.size)),
  }),
);
process.exit();
