// `disgover demo-host SEED`: a plain node that claims each name that the demo sends, and ends with the demo.

import type { Command } from 'commander';
import { tcp } from '../../../transports/tcp/index.js';
import { Disgover } from '../../index.js';

export function define(command: Command): void {
  command.argument('<seed>').action(async (seed: string) => {
    // The channel also closes when the demo crashes. It may have closed while this process was loading.
    if (process.connected === false) return;
    process.once('disconnect', () => process.kill(process.pid, 'SIGKILL'));
    const node = await Disgover.start({ transport: tcp(), seeds: [seed] });
    process.on('message', async (name: string) => {
      const { isMine, contact } = await node.claim({ name, data: { pid: process.pid } });
      process.send?.({ isMine, pid: contact.data.pid });
    });
    process.send?.({});
    await new Promise((resolve) => process.once('disconnect', resolve));
  });
}
