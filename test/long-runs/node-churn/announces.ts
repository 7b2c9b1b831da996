// Peers that announce to one node as fast as they can, beside one that wants nothing but an answer now and then. It asks a second node as
// well, to which nobody announces: what that one takes is the machine's doing.

import type { Contact } from '../../support/built/disgover.js';
import { Child } from '../../support/processes/child.js';
import type { Run } from '../../support/runs/figures.js';
import { summarize } from '../../support/runs/stats.js';
import type { AnnouncerCalls } from './announcers.js';
import { type Host, startHosts } from './host.js';

const PEERS = 16;
const MIB = 1_048_576;

export async function announces({ flood: seconds }: { flood: number }): Promise<Run> {
  const hosts = await startHosts(3, 1);
  const [asked, idle, honest] = hosts as [Host, Host, Host];
  const announcers = new Child(new URL('announcers.ts', import.meta.url));
  try {
    const to = asked.contacts[0] as Contact;
    const before = await asked.call('usage', undefined);
    const peak = asked.call('peakBytes', { seconds });
    const given: Parameters<AnnouncerCalls>[0] = { to, peers: PEERS, seconds };
    const announcing = announcers.ask<Awaited<ReturnType<AnnouncerCalls>>>(given, 1_000 * seconds + 60_000);
    const pingsOf = async (to: Contact) => {
      const took = await honest.call('pingTimes', { to, seconds });
      return summarize(took.map((ms) => ms ?? Number.POSITIVE_INFINITY));
    };
    const [pings, pingsOfIdle] = await Promise.all([pingsOf(to), pingsOf(idle.contacts[0] as Contact)]);
    const { announced, refused } = await announcing;
    return {
      figures: [
        { name: 'PING of another node, p99', value: pings.p99, unit: 'ms', most: 100 },
        { name: 'the same, median', value: pings.p50, unit: 'ms' },
        { name: 'the same, longest', value: pings.max, unit: 'ms' },
        { name: 'to a node that nobody announces to, p99', value: pingsOfIdle.p99, unit: 'ms' },
        { name: 'growth of the node', value: ((await peak) - before.rssBytes) / MIB, unit: 'MiB', most: 128 },
        { name: 'contacts announced a second', value: Math.round(announced / seconds), unit: '' },
        ...Object.entries(refused).map(([code, value]) => ({
          name: `requests that ended with ${code}`,
          value,
          unit: '',
        })),
      ],
    };
  } finally {
    announcers.end();
    for (const host of hosts) host.kill();
  }
}
