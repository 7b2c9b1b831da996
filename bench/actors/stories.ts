// What happens to the hosts behind nginx: a deploy and scaling, or kills and a cut.

import { setTimeout as sleep } from 'node:timers/promises';
import { loopbackHosts } from '../../test/support/processes/process-group.js';
import type { Figure } from '../../test/support/runs/figures.js';
import { median, summarize } from '../../test/support/runs/stats.js';
import { machineTime } from '../lib/machine-time.js';
import { journalOf, runningIn } from '../owners/journal.js';
import type { Post } from './clients.js';
import type { Parameters } from './flags.js';
import { withProcesses } from './processes.js';
import { FIRST_HOSTS, type Host, Site } from './site.js';

const MOST_HOSTS = 12;
const LAST_HOSTS = 3;
const PAUSE_MS = 4_000;
const KILL_EVERY_MS = 10_000;
const CUT_MS = 20_000;

const secondsOf = (times: readonly number[]) => times.reduce((most, ms) => Math.max(most, ms), 0) / 1_000;

export function deploy(parameters: Parameters): Promise<Figure[]> {
  return withProcesses(FIRST_HOSTS + MOST_HOSTS, async (processes, group) => {
    const site = new Site(group, processes);
    const [{ posts, reconnects }, figures] = await site.play(parameters, async () => {
      for (let i = 0; i < FIRST_HOSTS; i++) {
        await site.add(1);
        await sleep(PAUSE_MS);
        await site.remove(1);
        await sleep(PAUSE_MS);
      }
      await site.add(MOST_HOSTS - FIRST_HOSTS);
      await sleep(2 * PAUSE_MS);
      while (site.serving.length > LAST_HOSTS) {
        await site.remove(1);
        await sleep(PAUSE_MS);
      }
    });
    const gapsMs = reconnects.map(({ closedAt, openedAt }) => openedAt - closedAt);
    return [
      ...figures,
      {
        name: 'failed POSTs',
        value: posts.filter(({ answer }) => answer !== 'ok').length,
        unit: '',
        most: 0,
      },
      ...failuresOf(posts),
      {
        name: 'slowest POST',
        value: secondsOf(posts.map(({ sentAt, endedAt }) => endedAt - sentAt)),
        unit: 's',
      },
      { name: 'reconnects of sockets', value: gapsMs.length, unit: '' },
      { name: 'median reconnect', value: median(gapsMs) / 1_000, unit: 's' },
      { name: '95 % of the reconnects', value: summarize(gapsMs).p95 / 1_000, unit: 's', most: 1 },
      { name: 'slowest reconnect', value: secondsOf(gapsMs), unit: 's' },
    ];
  });
}

export function faults(parameters: Parameters): Promise<Figure[]> {
  const hosts = loopbackHosts(FIRST_HOSTS + parameters.kills);
  const places = hosts.map((host) => ({ host }));
  return withProcesses(places, async (processes, group) => {
    const site = new Site(group, processes);
    /** Each fault hits the oldest host, which has the most rooms. */
    const outage = async (fault: (victim: Host) => Promise<unknown>) => {
      const victim = site.serving[0] as Host;
      const [rooms, from] = [runningIn(journalOf(victim)), machineTime()];
      await fault(victim);
      return { victim: victim.url, rooms: new Set(rooms), from, until: machineTime() };
    };
    const outages: Outage[] = [];
    const kill = (victim: Host) => Promise.all([site.kill(victim), site.add(1), sleep(KILL_EVERY_MS)]);
    const cut = async (victim: Host) => {
      const heal = group.cutOff(hosts[processes.indexOf(victim.process)] as string);
      await sleep(CUT_MS);
      heal();
    };
    const [{ posts }, figures] = await site.play(parameters, async () => {
      for (let i = 0; i < parameters.kills; i++) outages.push(await outage(kill));
      // Otherwise the last POSTs of the last kill could wait at the host that is cut off.
      await sleep(PAUSE_MS);
      outages.push(await outage(cut));
      await sleep(CUT_MS);
    });
    const waitsMs = outages.map((one) => longestWaitMs(one, posts));
    return [
      ...figures,
      ...failuresOf(posts),
      {
        name: 'longest wait for a room of a killed host',
        value: secondsOf(waitsMs.slice(0, -1)),
        unit: 's',
        most: 8,
      },
      {
        name: 'the same for the host that is cut off',
        value: secondsOf(waitsMs.slice(-1)),
        unit: 's',
        most: 8,
      },
    ];
  });
}

interface Outage {
  readonly victim: string;
  readonly rooms: ReadonlySet<string>;
  readonly from: number;
  readonly until: number;
}

/** The longest time that a POST to one of the rooms has waited. A host that is cut off cannot serve those that it gets. */
function longestWaitMs({ victim, rooms, from, until }: Outage, posts: readonly Post[]): number {
  const served = posts.filter(
    ({ room, sentAt, answer, via }) =>
      rooms.has(room) && sentAt >= from && sentAt < until && answer !== 'ERR_LINK_LOST' && via !== victim,
  );
  return served.length === 0 ? Infinity : Math.max(...served.map(({ sentAt, endedAt }) => endedAt - sentAt));
}

export function failuresOf(posts: readonly Post[]): Figure[] {
  const counts = new Map<string, number>();
  for (const { answer } of posts) if (answer !== 'ok') counts.set(answer, (counts.get(answer) ?? 0) + 1);
  return Array.from(counts, ([answer, value]) => ({
    name: `POSTs that failed with ${answer}`,
    value,
    unit: '',
  }));
}
