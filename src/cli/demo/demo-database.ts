// `disgover demo-database SEED PRIORITY`: a plain node that registers the demo's database. It ends with the demo.

import type { Command } from 'commander';
import { byRank } from '../../../arbiters/vector-clock.ts';
import { tcp } from '../../../transports/tcp/index.ts';
import { type Contact, Disgover } from '../../index.ts';

export const NAME = 'db';

export const priorityOf = (contact: Contact | undefined) =>
  (contact?.data as { priority?: number } | undefined)?.priority;

/** The options that all nodes of the database's network share. */
export const byPriority = () => ({ ...byRank(priorityOf), arbiterName: 'priority' });

export function define(command: Command): void {
  command.arguments('<seed> <priority>').action(async (seed: string, priority: string) => {
    // The channel also closes when the demo crashes. It may have closed while this process was loading.
    if (process.connected === false) return;
    process.once('disconnect', () => process.kill(process.pid, 'SIGKILL'));
    const node = await Disgover.start({ transport: tcp(), seeds: [seed], ...byPriority() });
    await node.register({ name: NAME, data: { priority: Number(priority) } });
    process.send?.('registered');
    await new Promise((resolve) => process.once('disconnect', resolve));
  });
}
