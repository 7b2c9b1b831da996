// Faults in which the nodes see different things: broken links, a blocked port, a slow node, a machine that sleeps, and
// a late network.

import { localViewOf } from '../../../src/base/local-view.js';
import { type Choose, some } from '../../support/choose.js';
import { claim, passivate } from './calls.js';
import { absenteesOf, beginAbsence, listenersOf, takeOver } from './changes.js';
import { names, type UnevenFault } from './history.js';
import { type Action, claimAll, slotsOf } from './operations.js';
import { addressesOf, type Machine, type OwnerScene, urlOf } from './scene.js';

/** Longer than an unresponsive node counts. */
const BROKEN_MS = 45_000;
const LATE_NETWORK_MS = 4_000;
/** A claim waits for one round trip of a slow voter, and may have to vote again. */
const SLOWEST_CLAIM_MS = 7_500;
/** Among fast nodes, the timeout of a request stays at its floor of 500 ms. */
const LONGEST_TIMEOUT_MS = 1_000;
const SLOW_MS = 20_000;
const TURNS_MS = 10_000;
const MOST_SHARE_OF_TURNS = 0.8;

/** All nodes start at once, each reachable only after a while, and claim the same names. */
export async function startTogether(scene: OwnerScene, choose: Choose): Promise<void> {
  const places = Array.from({ length: scene.history.nodes }, () => scene.newPlace());
  const wanted = some(choose, names, 4);
  scene.note(undefined, `all nodes start at once, and claim ${wanted}`);
  const starts = places.map(async (place) => {
    const others = places.filter((other) => other !== place);
    const heal = scene.group.cutOff(place.address, { from: addressesOf(others) });
    scene.runtime.setTimer(LATE_NETWORK_MS * scene.runtime.random(), heal);
    claimAll(
      scene,
      choose,
      await scene.start(place, { seeds: others.map(urlOf), expect: places.length }),
      wanted,
    );
  });
  await Promise.all(starts);
}

/** Up to four hosts whose calls nothing should delay. A signed name belongs to one key, so such groups have none. */
function healthyHostsOf(scene: OwnerScene, choose: Choose): readonly Machine[] {
  const isCalm = scene.model.isQuiet() && scene.history.arbiter !== 'signed';
  return isCalm ? some(choose, listenersOf(scene.undisturbed), 4) : [];
}

/** The hosts wait for one short job, again and again. The model does not follow its name. */
async function shareJob(scene: OwnerScene, hosts: readonly Machine[]): Promise<void> {
  const until = scene.now + TURNS_MS;
  const turnsOf = async ({ node }: Machine) => {
    let turns = 0;
    while (scene.now < until) {
      const { release } = await node.claim({ name: 'short job' }, { wait: true, leaseMs: 5_000 });
      if (scene.now < until) turns++;
      await scene.runtime.sleep(50).then(release);
    }
    return turns;
  };
  const turns = await Promise.all(hosts.map(turnsOf));
  const sum = turns.reduce((all, count) => all + count);
  if (Math.max(...turns) > MOST_SHARE_OF_TURNS * sum)
    scene.fail('one host takes all turns', hosts[0], `${turns}`);
}

/** Healthy hosts claim new names. The model does not follow these names. */
async function claimBesideSlowNode(scene: OwnerScene, hosts: readonly Machine[]): Promise<void> {
  const until = scene.now + SLOW_MS - 5_000;
  for (let turn = 0; scene.now < until; turn++) {
    const [from, host] = [scene.now, hosts[turn % hosts.length] as Machine];
    const claim = await host.node.claim({ name: `at ${from}` }, { leaseMs: 5_000 }).catch(() => undefined);
    if (scene.now - from > SLOWEST_CLAIM_MS)
      scene.fail('a slow node delays the others', host, `its claim takes ${scene.now - from} ms`);
    const { requestTimeoutMs } = localViewOf(host.node);
    if (requestTimeoutMs > LONGEST_TIMEOUT_MS)
      scene.fail('a slow node stretches the timeouts of the others', host, `to ${requestTimeoutMs} ms`);
    claim?.release().catch(() => {});
    await scene.runtime.sleep(500);
  }
}

export const unevenFaults: Record<UnevenFault, Action> = {
  /** An owner loses its links to just so many nodes that a minority is half of the rest. Then that minority is cut off. */
  'broken link'(scene, choose) {
    const { runtime } = scene;
    const [owner] = absenteesOf(scene, choose, 1);
    const others = some(choose, listenersOf(scene.undisturbed), scene.history.nodes).filter(
      (one) => one !== owner,
    );
    if (owner === undefined || owner.isClientOnly || !scene.model.isQuiet() || others.length >= 12) return;
    const minority = [owner, ...others.splice(0, Math.floor(others.length / 2) - 1)];
    const unlinked = others.slice(0, others.length - minority.length);
    scene.note(
      owner,
      `cannot reach nodes ${slotsOf(unlinked)}; later, nodes ${slotsOf(minority)} are cut off`,
    );
    const endOfLinks = beginAbsence(scene, [owner, ...unlinked], 'busy');
    const mend = scene.cutOff([owner.address], { from: addressesOf(unlinked) });
    for (const one of unlinked) owner.node.ping(one.node.contact).catch(() => {});
    // No other change may hit these nodes, since the model counts on the size of the group.
    const all = [...minority, ...others];
    for (const one of all) one.isLeaving = true;
    scene.during(async () => {
      await runtime.sleep(BROKEN_MS);
      for (const one of others) one.isLeaving = false;
      const isSameGroup = listenersOf(scene.running).length === all.length;
      const endings = isSameGroup
        ? [scene.cutOff(addressesOf(minority)), beginAbsence(scene, minority, 'cut')]
        : [];
      takeOver(scene, choose, [owner]);
      await runtime.sleep(18_000);
      for (const one of minority) one.isLeaving = false;
      for (const end of [mend, ...endings, endOfLinks]) end();
    });
  },

  /** An owner accepts no connections, and may lose its open ones. It still dials, so it must keep its leased names. */
  async 'blocked port'(scene, choose) {
    const [owner] = absenteesOf(scene, choose, 1);
    if (owner === undefined || owner.isClientOnly || !scene.model.isQuiet()) return;
    const [forMs, losesLinks] = [choose([8_000, 25_000, BROKEN_MS]), choose([true, false])];
    scene.note(owner, `accepts no connections for ${forMs} ms${losesLinks ? ', and loses its links' : ''}`);
    // Only a lease makes an owner dial. Without one, and without links, nobody may hear from it.
    const end = beginAbsence(scene, [owner], losesLinks && !scene.history.hasLeases ? 'slow' : 'busy');
    scene.backlogged.add(owner.address);
    if (losesLinks) scene.group.breakLinks(owner.address);
    takeOver(scene, choose, [owner]);
    await scene.runtime.sleep(forMs / 2);
    takeOver(scene, choose, [owner]);
    await scene.runtime.sleep(forMs / 2);
    scene.backlogged.delete(owner.address);
    end();
  },

  /** The machine is suspended. Its program checks its claims when it wakes. */
  sleep(scene, choose) {
    const [machine] = absenteesOf(scene, choose, 1);
    if (machine === undefined) return;
    const forMs = choose([16_000, 40_000]);
    scene.note(machine, `sleeps for ${forMs} ms`);
    const [end, resume] = [beginAbsence(scene, [machine], 'pause'), machine.process.suspend()];
    takeOver(scene, choose, [machine]);
    scene.during(async () => {
      await scene.runtime.sleep(forMs);
      resume();
      await scene.runtime.sleep(0);
      for (const actor of scene.actorsAt([machine])) actor.stillOwns();
      end();
    });
  },

  /** One node has long round trips. It claims names, too. */
  async slow(scene, choose) {
    const [machine] = absenteesOf(scene, choose, 1);
    if (machine === undefined) return;
    const { slowMs = 2_000 } = scene.history;
    scene.note(machine, `has round trips of ${slowMs} ms for 20 s`);
    const healthy = healthyHostsOf(scene, choose).filter((one) => one !== machine);
    const end = beginAbsence(scene, [machine], 'slow');
    const repair = scene.slowDown(machine.address, slowMs);
    claimAll(scene, choose, machine, some(choose, names, 3));
    takeOver(scene, choose, [machine]);
    scene.during(async () => {
      await scene.runtime.sleep(SLOW_MS);
      repair();
      await scene.runtime.sleep(slowMs / 2);
      end();
    });
    if (healthy.length >= 3) await claimBesideSlowNode(scene, healthy);
  },

  /** Several hosts claim one name and release it again, as fast as they can. */
  'quick turns'(scene, choose) {
    const [name, hosts] = [choose(names), some(choose, scene.callers, 4)];
    const waiters = healthyHostsOf(scene, choose);
    if (waiters.length >= 3) scene.during(() => shareJob(scene, waiters));
    scene.note(undefined, `nodes ${slotsOf(hosts)} take turns with ${name}`);
    for (const actor of scene.actors)
      if (actor.claim.name === name) scene.call(actor.machine, () => passivate(scene, actor));
    for (const host of hosts)
      scene.call(host, async () => {
        for (let turn = 0; turn < 8; turn++) {
          const won = await claim(scene, host, name, { leaseMs: 5_000 });
          await scene.runtime.sleep(choose([0, 5, 50]));
          const actor = scene.actorsAt([host]).find((one) => one.claim === won);
          if (actor !== undefined) await passivate(scene, actor);
        }
      });
  },
};
