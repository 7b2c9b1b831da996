// `disgover demo`: runs a guided tour, and leaves its five agents running for the user.

import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { Command } from 'commander';
import type { Context } from '../context.ts';
import { DemoProcess } from '../demo/demo-process.ts';
import { Stage } from '../demo/stage.ts';
import { type Cast, names, runStory } from '../demo/story.ts';
import { aborted, bounded, throwIfInterrupted } from '../interruption.ts';
import { NegativeAnswer } from '../output/failure.ts';

/** A generous limit for slow machines. The tour takes some seconds. */
const STORY_MS = 180_000;

export function define(command: Command, { output, interruption }: Context): void {
  command
    .description(
      'Shows a failover, actors, names and hops. Then it starts five agents, which you can try from a browser and another terminal.',
    )
    .option('--once', 'exit after the tour, with exit code 0 if every step succeeded')
    .option('--failures', 'also show an agent that crashes and returns, and a failing health check')
    .action(async ({ once = false, failures = false }: Readonly<Record<string, boolean>>) => {
      const folder = await mkdtemp(join(tmpdir(), 'disgover-demo-'));
      const agents = names.map((name) => [name, new DemoProcess(name, folder)]);
      const cast: Cast = Object.fromEntries(agents);
      const stage = new Stage(output, bounded(interruption, STORY_MS, 'the tour has not finished'));
      try {
        stage.say(output.colors.bold('disgover: find anything by its name, without a central server'));
        await runStory(cast, stage, failures);
        stage.say(
          '',
          stage.failures === 0 ? 'Every step went right.' : `${stage.failures} steps went wrong.`,
        );
        if (!once) {
          stage.say(...invitation(cast));
          await aborted(interruption);
        }
      } finally {
        await Promise.all(Object.values(cast).map((agent) => agent.end()));
        await rm(folder, { recursive: true, force: true });
      }
      if (stage.failures > 0) throw new NegativeAnswer('DEMO_FAILED', `${stage.failures} steps went wrong`);
      if (!once) throwIfInterrupted(interruption);
    });
}

/** Uses `npx`, which finds the command both in a clone and in a project with the package installed. */
function invitation({ cairo, quito }: Cast): string[] {
  const { http, dns } = cairo;
  const [dnsHost, dnsPort] = dns.split(':');
  return [
    'The agents run on. Ask them in any language:',
    '',
    `   curl ${http}/v1/names/db.example`,
    `   curl -X POST ${http}/v1/contacts -H 'content-type: application/json' -d '{"name":"mine"}'`,
    `   dig @${dnsHost} -p ${dnsPort} db.example.disgover SRV`,
    '',
    'Or from another terminal, in this directory:',
    '',
    `   npx disgover find --name db.example --agent ${http}`,
    `   npx disgover resolve image-resizer --agent ${http}`,
    `   npx disgover members --watch --agent ${http}`,
    `   npx disgover trace --name mail.example --seed ${quito.address}`,
    '',
    'Now watch a lookup cross 100 nodes, follow a notice to a cache, and let an arbiter decide.',
    'The page of the agents is one click from there:',
    '',
    `   ${http}/explorer`,
    '',
    'Ctrl-C ends it.',
  ];
}
