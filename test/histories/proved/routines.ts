// What operators and applications do to a healthy group. None of it may cost another process its claim.
//
// While the nodes differ in `quorum` or `maxLeaseMs`, the promise holds only if they have met. So a partition may then
// interrupt the deploy, but no process starts behind it.

import assert from 'node:assert/strict';
import { type Choose, oneIn } from '../../support/choose.js';
import { type Aim, aimOf, cut } from './faults.js';
import type { Routine } from './history.js';
import { JOBS } from './model.js';
import { ADDRESSES, type Host, type ProvedScene } from './scene.js';

const POLL_MS = 500;
const longerLeaseOf = ({ leaseMs }: ProvedScene) => (7 * leaseMs) / 5;

async function untilReady(scene: ProvedScene, host: Host): Promise<void> {
  const isYoung = () =>
    host.started?.node.snapshot().warnings.some(({ condition }) => condition === 'young') ?? true;
  for (let ms = 0; isYoung(); ms += POLL_MS) {
    assert(ms < 2 * longerLeaseOf(scene), `${host.name} does not get ready`);
    await scene.sleep(POLL_MS);
  }
}

async function replace(scene: ProvedScene, choose: Choose, hosts: readonly Host[]): Promise<void> {
  for (const host of hosts) {
    await scene.close(host);
    await untilReady(scene, scene.start(host, choose));
  }
}

/** Two hosts are a quorum by the smaller number, and the other three of five by the larger one. */
async function maybeSplit(scene: ProvedScene, choose: Choose, side: readonly Host[]): Promise<void> {
  if (oneIn(choose, 3)) return;
  await scene.model.duringFault(() => cut(aimOf(scene, choose) as Aim, side, choose([9_000, 9_000, 40_000])));
  await scene.model.checkRecovery();
}

async function grow(scene: ProvedScene, choose: Choose): Promise<void> {
  const [old, side] = [scene.hosts, scene.listeners.slice(0, 2)];
  const addresses = ADDRESSES.slice(0, 5);
  const added = addresses.filter((address) => !scene.addresses.includes(address));
  scene.settings.quorum = 3;
  scene.addresses = addresses;
  for (const address of added) await untilReady(scene, scene.start({ address }, choose));
  await maybeSplit(scene, choose, side);
  await replace(scene, choose, old);
}

/** The nodes that leave keep the larger quorum in force until they have gone. */
async function shrink(scene: ProvedScene, choose: Choose): Promise<void> {
  scene.settings.quorum = 2;
  scene.addresses = ADDRESSES.slice(0, 3);
  const leaving = scene.listeners.filter(({ address }) => !scene.addresses.includes(address));
  await replace(
    scene,
    choose,
    scene.hosts.filter((host) => !leaving.includes(host)),
  );
  await maybeSplit(scene, choose, scene.listeners.slice(-2));
  for (const host of leaving) await scene.close(host);
}

export const routines: Record<Routine, (scene: ProvedScene, choose: Choose) => unknown> = {
  release(scene) {
    for (const job of JOBS) scene.model.release(job);
  },

  async deploy(scene, choose) {
    for (const host of scene.listeners) await untilReady(scene, host);
    for (const host of scene.history.onlyClientsClaim ? scene.hosts : scene.listeners) {
      scene.during(() => scene.model.checkHandoff(host));
      await replace(scene, choose, [host]);
    }
  },

  /** `maxLeaseMs` rises before the leases do or together with them, or the deploy is rolled back halfway. */
  async 'change the lease'(scene, choose) {
    const { settings } = scene;
    // The nodes must allow the longer lease before a client-only host asks for it.
    const hosts = [...scene.listeners, ...scene.hosts.filter(({ isClientOnly }) => isClientOnly)];
    const longerMs = longerLeaseOf(scene);
    const plan = choose(['in turn', 'together', 'rolled back'] as const);
    settings.maxLeaseMs = longerMs;
    if (plan === 'together') settings.leasesMs = [longerMs];
    await replace(scene, choose, hosts.slice(0, 2));
    await maybeSplit(scene, choose, scene.hosts.slice(0, 2));
    if (plan === 'rolled back') {
      settings.maxLeaseMs = scene.leaseMs;
      return replace(scene, choose, scene.hosts.slice(-2));
    }
    await replace(scene, choose, hosts.slice(2));
    if (plan === 'together') return;
    settings.leasesMs = [longerMs, longerMs, 0.6 * scene.leaseMs];
    await replace(scene, choose, scene.hosts.slice(0, 2));
  },

  'change the quorum': (scene, choose) => (scene.settings.quorum === 2 ? grow : shrink)(scene, choose),
};
