// Hosts run actors through deploys and faults. The changes stay within what a claim with a lease promises.

import { type Choose, some } from '../../support/choose.js';
import { slowRoundTripsMs } from '../faults.js';
import type { Family } from '../runner.js';
import { deployBadly } from './bad-deploy.js';
import { blockUrl } from './blocked-url.js';
import { type Change, historyOf } from './history.js';
import { ActorScene, type Host, JOB, LEASE_MS, reasonsOf } from './scene.js';

const names = Array.from({ length: 10 }, (_, i) => `cart-${i}`);
/** After a cut, the group needs this long to be one network again. */
const REJOIN_MS = 30_000;
/** A plain claim, such as the job's, waits this long for a process that has restarted. */
const STARTING_MS = 10_000;
/** Longer than the deadline of a call, and than any `idleMs`. */
const REST_MS = 25_000;
/** The largest group whose hosts keep their actors after a pause. */
const K = 20;
const ROUTINE: readonly Change[] = ['deploy', 'scale out', 'scale in', 'quiet'];

const addressesOf = (hosts: readonly Host[]) => hosts.map(({ address }) => address);
const startSome = (scene: ActorScene, count: number) =>
  Promise.all(Array.from({ length: count }, () => scene.start()));
const leaveAll = (scene: ActorScene, hosts: readonly Host[]) =>
  Promise.all(hosts.map((host) => scene.leave(host)));

async function untilReady(scene: ActorScene, hosts: readonly Host[]): Promise<void> {
  if (!scene.history.probesNewHosts) return;
  const waiting = () => hosts.filter((host) => reasonsOf(host).length > 0);
  for (let ms = 0; ms < 2 * LEASE_MS && waiting().length > 0; ms += 100) await scene.runtime.sleep(100);
  scene.check(waiting().length === 0, 'a healthy new host stops a deploy', `${addressesOf(waiting())}`);
}

/** Half of the faults hit the host of the job. */
function victimOf(scene: ActorScene, choose: Choose): Host {
  const any = choose(scene.serving);
  const victim = choose([any, scene.running.get(JOB)?.host ?? any]);
  scene.note(victim, 'is hit');
  return victim;
}

/** The hosts are cut off or slow for `forMs`. `begin` returns the function that ends the fault. */
async function isolate(
  scene: ActorScene,
  hosts: readonly Host[],
  forMs: number,
  begin: () => () => void,
): Promise<void> {
  for (const host of hosts) host.state = 'cut off';
  scene.troubledUntil = scene.runtime.now() + forMs + REJOIN_MS;
  scene.runtime.setTimer(forMs, begin());
  await scene.runtime.sleep(forMs + REJOIN_MS);
  for (const host of hosts) host.state = 'serves';
}

function cutOff(scene: ActorScene, hosts: readonly Host[], forMs: number): Promise<void> {
  scene.note(undefined, `${addressesOf(hosts)} cut off for ${forMs} ms`);
  return isolate(scene, hosts, forMs, () => scene.cutOff(addressesOf(hosts)));
}

/** The hosts stop together, for about a lease or longer, and may go on at different times. */
async function pause(scene: ActorScene, choose: Choose, hosts: readonly Host[]): Promise<void> {
  const { runtime } = scene;
  const [forMs, spreadMs] = [choose([4_000, 5_000, 6_000, 6_000, 12_000]), choose([0, 200, 2_000])];
  scene.note(undefined, `the pause lasts ${forMs} to ${forMs + spreadMs} ms`);
  scene.troubledUntil = runtime.now() + forMs + spreadMs + 2 * LEASE_MS;
  // A host that has left may still count as a silent node, which is a doubt.
  const isWholeGroup = hosts.length === scene.hosts.length && hosts.length <= K;
  scene.keepsActors = isWholeGroup && forMs > LEASE_MS;
  for (const host of hosts) {
    host.state = 'paused';
    // Only a pause that loses no frames promises to keep the actors.
    const resume = (scene.keepsActors ? scene.group : scene).pause(host.address);
    runtime.setTimer(forMs + spreadMs * runtime.random(), resume);
  }
  await runtime.sleep(scene.troubledUntil - runtime.now());
  scene.keepsActors = false;
  for (const host of hosts) host.state = 'serves';
}

const changes: Record<Change, (scene: ActorScene, choose: Choose) => Promise<unknown>> = {
  async deploy(scene, choose) {
    const old = scene.serving;
    const size = Math.ceil(old.length / choose([1, 2, 4]));
    while (old.length > 0) {
      await untilReady(scene, await startSome(scene, Math.min(size, old.length)));
      await leaveAll(scene, old.splice(0, size));
    }
  },
  'scale out': (scene, choose) => startSome(scene, choose([1, 7])),
  'scale in': (scene, choose) =>
    leaveAll(scene, some(choose, scene.serving, Math.min(choose([1, 4, 20]), scene.serving.length - 3))),
  async kill(scene, choose) {
    scene.kill(victimOf(scene, choose));
    // The check follows 2 s later. The manual promises 13 s, but a refused connection makes it faster.
    await Promise.all([scene.start(), scene.sleep(scene.network.closedPorts === 'silent' ? 11_000 : 6_000)]);
  },
  /** The next process has the same address, and the same id or a new one. */
  async restart(scene, choose) {
    const victim = victimOf(scene, choose);
    const [downMs, id] = [choose([50, 300, 1_000, 3_000]), choose([victim.node.id, undefined])];
    scene.note(victim, `is back after ${downMs} ms, with ${id ? 'its' : 'a new'} id`);
    scene.kill(victim);
    await scene.runtime.sleep(downMs);
    await scene.start(victim.address, id);
    await scene.runtime.sleep(STARTING_MS);
  },
  cut: (scene, choose) => cutOff(scene, [victimOf(scene, choose)], choose([2_000, 6_000, 20_000])),
  /** A minority of up to two hosts, so that each name keeps a holder on the other side. */
  split(scene, choose) {
    const victim = victimOf(scene, choose);
    const others = scene.serving.filter((host) => host !== victim);
    return cutOff(scene, [victim, ...some(choose, others, others.length >= 4 ? 1 : 0)], 20_000);
  },
  slow(scene, choose) {
    const [victim, ms] = [victimOf(scene, choose), choose(slowRoundTripsMs)];
    scene.note(victim, `its round trips take ${ms} ms`);
    return isolate(scene, [victim], 20_000, () => scene.slowDown(victim.address, ms));
  },
  pause: (scene, choose) => pause(scene, choose, [victimOf(scene, choose)]),
  'pause all': (scene, choose) => pause(scene, choose, scene.serving),
  async busy(scene, choose) {
    const { address } = victimOf(scene, choose);
    for (let i = 0; i < 4; i++) {
      scene.runtime.setTimer(1_500, scene.group.pause(address));
      await scene.runtime.sleep(1_700);
    }
  },
  block: (scene, choose) => blockUrl(scene, choose, victimOf(scene, choose)),
  'bad deploy': deployBadly,
  quiet: (scene) => scene.runtime.sleep(5_000),
};

/** Calls actors at random hosts, until the signal aborts. */
async function load(scene: ActorScene, choose: Choose, gapsMs: number[], signal: AbortSignal): Promise<void> {
  while (!signal.aborted) {
    const hosts = scene.hosts.filter(
      ({ state, process }) => state !== 'closed' && state !== 'killed' && !process.isPaused,
    );
    const name = choose(names);
    for (const host of some(choose, hosts, choose([1, 1, 3]))) {
      scene.openCalls++;
      const friend = choose([undefined, undefined, undefined, choose(names)]);
      void scene.add(host, name, friend).then(() => scene.openCalls--);
    }
    await scene.sleep(choose(gapsMs));
  }
}

export const actors: Family<ActorScene> = {
  name: 'actors',
  historyOf,
  sceneOf: (history, print) => new ActorScene(history, print),

  async begin(scene) {
    for (let i = 0; i < scene.history.nodes; i++) await scene.start();
  },

  async step(scene, { kind }, choose) {
    const over = new AbortController();
    void load(scene, choose, ['cut', 'split', 'slow'].includes(kind) ? [20, 1_000] : [20, 300], over.signal);
    await scene.sleep(2_000);
    scene.note(undefined, kind);
    await changes[kind](scene, choose);
    await scene.sleep(2_000);
    scene.check(scene.running.has(JOB), 'no host runs the job', `after ${kind}`);
    scene.checkOwners();
    scene.isHealthy &&= ROUTINE.includes(kind);
    if (scene.isHealthy) scene.checkNoWarnings();
    over.abort();
  },

  async end(scene) {
    await scene.sleep(REST_MS);
    scene.check(scene.openCalls === 0, 'a call does not end', `${scene.openCalls} calls`);
    const running = [...scene.running.keys()].join();
    scene.check(running === JOB, 'more or less than the job runs at rest', running);
    for (const host of scene.serving)
      scene.check(
        reasonsOf(host).length === 0,
        'a host is not ready at rest',
        `${host.address}: ${reasonsOf(host)}`,
      );
    const { node } = scene.serving[0] as Host;
    for (const name of names) {
      const found = await node.find({ name: `counter/${name}` }, { fresh: true, alive: true });
      scene.check(found === undefined, 'a stopped actor keeps its name', name);
    }
  },
};
