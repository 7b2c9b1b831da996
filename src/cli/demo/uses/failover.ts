// The demo's first chapter: a host is killed, and a caller that has cached its contact finds the backup.

import { type ChildProcess, fork } from 'node:child_process';
import { once } from 'node:events';
import { setTimeout } from 'node:timers/promises';
import { tcp } from '../../../../transports/tcp/index.ts';
import { Disgover } from '../../../index.ts';
import { transportText } from '../../output/contact-text.ts';
import { byPriority, NAME, priorityOf } from '../demo-database.ts';
import type { Stage } from '../stage.ts';

const PRIORITIES = { main: 2, backup: 1 };
/** Longest time for a host to start. */
const START_MS = 60_000;
/** Far less than the 30 seconds after which a cached result expires, so only a notice lets the step succeed. */
const FAILOVER_MS = 10_000;

export async function showFailover(stage: Stage): Promise<void> {
  stage.chapter(
    'Failover: a crash reaches every cache at once',
    'Two processes register one name. A function of yours, the arbiter, says which of them counts:',
    'byRank((contact) => contact.data?.priority)',
    `A third process keeps calling find({ name: '${NAME}' }), without options. Then main is killed.`,
  );
  const seed = await Disgover.start({ transport: tcp(), ...byPriority() });
  let requests = 0;
  // A client-only node holds no copies, so all that it knows of the name is in its cache.
  const caller = await Disgover.start({
    transport: tcp({ listen: false }),
    seeds: [seed.contact],
    metrics: { increment() {}, timing: (kind) => void (kind === 'request' && requests++) },
    ...byPriority(),
  });
  const hosts = new Map<string, ChildProcess>();
  const findHost = async () => {
    const priority = priorityOf(await caller.find({ name: NAME }));
    return Object.entries(PRIORITIES).find(([, own]) => own === priority)?.[0] ?? 'no host';
  };
  const findsMain = () =>
    stage.step({ who: 'caller', does: 'finds', what: NAME }, async () => {
      const before = requests;
      const host = await findHost();
      if (host !== 'main') throw new Error(`found ${host}`);
      return { result: `at main, from ${requests === before ? 'its cache' : 'the network'}` };
    });
  try {
    for (const [who, priority] of Object.entries(PRIORITIES))
      await stage.step({ who, does: 'registers', what: NAME }, async () => {
        const args = ['demo-database', transportText(seed.contact.transport), String(priority)];
        const child = fork(process.argv[1] as string, args, { stdio: 'ignore' });
        hosts.set(who, child);
        await once(child, 'message', { signal: AbortSignal.timeout(START_MS) });
        return { result: `with priority ${priority}, process ${child.pid}` };
      });
    await findsMain();
    await findsMain();
    let killedAt = 0;
    await stage.step({ who: 'main', does: 'is killed' }, async () => {
      const main = hosts.get('main');
      killedAt = performance.now();
      if (!main?.kill('SIGKILL')) throw new Error('the process of main has exited');
      return { result: 'with SIGKILL: it says no goodbye' };
    });
    await stage.step({ who: 'caller', does: 'finds', what: NAME }, async () => {
      for (let host = await findHost(); host !== 'backup'; host = await findHost()) {
        if (host !== 'main' || performance.now() - killedAt > FAILOVER_MS) throw new Error(`found ${host}`);
        await setTimeout(1);
      }
      const ms = performance.now() - killedAt;
      return { result: `at backup, ${Math.round(ms)} ms after the kill`, ms };
    });
    stage.explain(
      'No timeout has run out. The nodes that hold the name saw its connections break, and sent a notice',
      'to those that had asked for it. An arbiter can also merge contacts. See docs/arbiters/guide.md.',
    );
  } finally {
    const killed = [...hosts.values()].filter((child) => child.kill('SIGKILL'));
    await Promise.all(killed.map((child) => once(child, 'exit')));
    await Promise.all([caller.close(), seed.close()]);
  }
}
