// @slow
// A crash among five hosts. Its death is proved once, and each of its actors then costs no more than a new one.

import { expect } from 'chai';
import { type Actors, actors } from '../../src/actors/index.js';
import { ID_OF_KEY, SimulatedGroup } from '../support/simulated-group.js';

const NAMES = Array.from({ length: 40 }, (_, i) => `old-${i}`);
/** A vote and an announce at each of four other hosts, and some room for renewals and probes. */
const FRAMES_OF_ACTIVATION = 18;

class Crash {
  readonly group = new SimulatedGroup(1, ID_OF_KEY, { latencyMs: { min: 2, max: 8 } });
  readonly hosts: Actors<number>[] = [];
  activations = 0;

  async addHost(): Promise<Actors<number>> {
    const node = await this.group.start(`host-${this.hosts.length}`, this.hosts.length > 0 ? ['host-0'] : []);
    const host = actors(node, { prefix: 'room/', idleMs: Infinity, activate: () => this.activations++ });
    this.hosts.push(host);
    return host;
  }

  /** For each name. */
  async costOf(hosts: readonly Actors<number>[], gapMs: number) {
    const { network, runtime } = this.group;
    const [before, activations] = [network.counts, this.activations];
    const call = (name: string) => Promise.all(hosts.map((host) => host.locate(name)));
    await Promise.all(NAMES.map((name, i) => runtime.sleep(i * gapMs).then(() => call(name))));
    expect(this.activations - activations).to.equal(NAMES.length);
    return {
      frames: (network.counts.frames - before.frames) / NAMES.length,
      dials: (network.counts.dials - before.dials) / NAMES.length,
    };
  }
}

const afterCrash = (scenario: (crash: Crash) => Promise<void>) => () => {
  const crash = new Crash();
  return crash.group.run(async (group) => {
    for (let i = 0; i < 5; i++) await crash.addHost();
    await group.runtime.sleep(40_000);
    await Promise.all([...NAMES, 'first'].map((name) => crash.hosts[4]?.locate(name)));
    group.kill('host-4');
    await scenario(crash);
  });
};

describe('a takeover', () => {
  for (const [where, index] of [
    ['a survivor', 0],
    ['a host that has joined since', 5],
  ] as const)
    it(
      `at ${where} needs no find, and no connection to the dead host`,
      afterCrash(async (crash) => {
        await crash.addHost();
        await crash.group.runtime.sleep(3_000);
        const host = crash.hosts[index] as Actors<number>;
        await host.locate('first');
        const { frames, dials } = await crash.costOf([host], 50);
        expect(frames).to.be.at.most(FRAMES_OF_ACTIVATION);
        expect(dials).to.be.below(0.5);
      }),
    );

  it(
    'shares the first find with the other claims for that host',
    afterCrash(async (crash) => {
      await crash.group.runtime.sleep(500);
      expect((await crash.costOf(crash.hosts.slice(0, 1), 0)).frames).to.be.below(6);
    }),
  );

  it(
    'needs no find at the hosts that wait for the same actor',
    afterCrash(async (crash) => {
      expect((await crash.costOf(crash.hosts.slice(0, 4), 25)).frames).to.be.below(12);
    }),
  );

  it(
    'shares its announces with others although a second host crashes after its vote',
    afterCrash(async (crash) => {
      await crash.hosts[0]?.locate('first');
      const cost = crash.costOf(crash.hosts.slice(0, 1), 0);
      await crash.group.runtime.sleep(35);
      crash.group.kill('host-3');
      expect((await cost).frames).to.be.below(1.5);
    }),
  );

  it(
    'shares its lookup with others if the voters know a host that the claimant has not met',
    afterCrash(async (crash) => {
      await crash.hosts[1]?.locate('first');
      const heal = crash.group.cutOff('host-1', { from: ['host-5'] });
      await crash.addHost();
      await crash.group.runtime.sleep(3_000);
      heal();
      expect((await crash.costOf(crash.hosts.slice(1, 2), 0)).frames).to.be.below(1.5);
    }),
  );
});
