// Actors among nodes of two releases, beside the same story with the earlier release alone. It runs in
// virtual time.

import { SeededRandom } from '../../../src/testing/seeded-random.js';
import { shuffle } from '../../support/choose.js';
import type { Figure } from '../../support/runs/figures.js';
import type { SimulatedGroup } from '../../support/simulated-group.js';
import { ActorHost } from '../owners/actor-host.js';
import { deal, namesOf } from '../owners/claims.js';
import { type Entry, judge, runningIn, type Verdict } from '../owners/journal.js';
import { type Build, current, groupOf } from '../owners/simulated.js';

const HOSTS = 20;
const NAMES = namesOf(400);
const SEEDS = 3;
/** Calls a second at each host. */
const RATE = 2;
const SETTLE_MS = 40_000;
const PAUSE_MS = 3_000;

interface Member {
  readonly name: string;
  readonly build: Build;
  readonly host: ActorHost;
  readonly entries: Entry[];
}

/** Simulated hosts under load. */
class LoadedHosts {
  readonly nodes: SimulatedGroup;
  readonly members: Member[] = [];
  /** The hosts that serve, the oldest first. */
  serving: Member[] = [];
  readonly #random: SeededRandom;
  #started = 0;

  constructor(seed: number) {
    this.#random = new SeededRandom(seed);
    this.nodes = groupOf(seed);
  }

  some(count: number): Member[] {
    return shuffle([...this.serving], this.#random).slice(0, count);
  }

  /** The hosts join at once. */
  async add(builds: readonly Build[]): Promise<void> {
    const start = async (build: Build): Promise<Member> => {
      const [name, seed] = [`node-${this.#started++}`, this.#random.integer(2 ** 32)];
      const seeds = this.some(SEEDS).map((member) => member.name);
      const node = await this.nodes.start(name, seeds, { build });
      const entries: Entry[] = [];
      const host = new ActorHost(node, this.nodes.runtime, (entry) => entries.push(entry));
      void host.work({ names: NAMES, rate: RATE, seed });
      return { name, build, host, entries };
    };
    const added = await Promise.all(builds.map(start));
    this.members.push(...added);
    this.serving.push(...added);
  }

  /** The hosts close at once, or are killed. */
  async remove(leaving: readonly Member[], how: 'close' | 'kill'): Promise<void> {
    this.serving = this.serving.filter((member) => !leaving.includes(member));
    if (how === 'kill') for (const { name } of leaving) this.nodes.kill(name);
    await Promise.all(leaving.map(({ host }) => host.close({ withdraw: how === 'close' })));
  }

  /** Claims each name that runs nowhere, and then lets the load run. */
  async recover(ms = PAUSE_MS): Promise<void> {
    const running = new Set(this.serving.flatMap(runningIn));
    const free = NAMES.filter((name) => !running.has(name));
    const hands = deal(free, this.serving.length);
    await Promise.all(this.serving.map(({ host }, i) => host.claimAll(hands[i] as string[])));
    await this.nodes.runtime.sleep(ms);
  }

  async findAll(): Promise<void> {
    const hands = deal(NAMES, this.serving.length);
    await Promise.all(this.serving.map(({ host }, i) => host.findAll(hands[i] as string[])));
  }
}

/** `next` is the new build, or the earlier one again. */
type Story = (group: LoadedHosts, earlier: Build, next: Build) => Promise<void>;

const stories: Record<string, Story> = {
  /** Three times, a quarter of the hosts closes and is replaced, and then one is killed and replaced. */
  async 'half and half'(group, earlier, next) {
    for (let i = 0; i < HOSTS; i++) await group.add([i % 2 === 0 ? earlier : next]);
    await group.recover(SETTLE_MS);
    const replace = async (count: number, how: 'close' | 'kill') => {
      const leaving = group.some(count);
      await group.remove(leaving, how);
      await group.recover();
      await group.add(leaving.map(({ build }) => build));
      await group.recover();
    };
    for (let round = 0; round < 3; round++) {
      await replace(HOSTS / 4, 'close');
      await replace(1, 'kill');
    }
  },

  /** Two new hosts join, and the two oldest close, until all are new. */
  async 'rolling upgrade'(group, earlier, next) {
    for (let i = 0; i < HOSTS; i++) await group.add([earlier]);
    await group.recover(SETTLE_MS);
    for (let replaced = 0; replaced < HOSTS; replaced += 2) {
      await group.add([next, next]);
      await group.remove(group.serving.slice(0, 2), 'close');
      await group.recover();
    }
  },
};

export async function upgradeOwners(earlier: Build, seeds: readonly number[]): Promise<Figure[]> {
  const play = async (story: Story, next: Build) => {
    const verdicts: Verdict[] = [];
    for (const seed of seeds) {
      const group = new LoadedHosts(seed);
      await group.nodes.run(async () => {
        try {
          await story(group, earlier, next);
          await group.recover();
          await group.findAll();
          verdicts.push(judge(group.members));
        } finally {
          await group.remove(group.serving, 'kill');
        }
      });
    }
    const sum = (count: (verdict: Verdict) => number) => verdicts.reduce((all, one) => all + count(one), 0);
    return {
      doubles: sum(({ doubles }) => doubles.length),
      misses: sum(({ misses }) => misses.length),
      rejected: sum(({ rejected }) => rejected.length),
    };
  };

  const figures: Figure[] = [];
  for (const [title, story] of Object.entries(stories)) {
    const [alone, mixed] = [await play(story, earlier), await play(story, current)];
    figures.push(
      {
        name: `${title}: actors that ran twice at once`,
        value: mixed.doubles,
        unit: '',
        most: alone.doubles,
      },
      { name: '  with the release alone', value: alone.doubles, unit: '' },
      {
        name: `${title}: live actors that a find missed`,
        value: mixed.misses,
        unit: '',
        most: alone.misses,
      },
      { name: '  with the release alone', value: alone.misses, unit: '' },
      { name: `${title}: calls that rejected`, value: mixed.rejected, unit: '' },
      { name: '  with the release alone', value: alone.rejected, unit: '' },
    );
  }
  return figures;
}
