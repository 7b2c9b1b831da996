// What happens to the processes of a history: deploys, scaling, crashes, pauses and cuts. Most changes run beside
// the next steps until they have ended.

import { mark } from '../../../src/base/mark.js';
import { type Choose, some } from '../../support/choose.js';
import { AT_ONCE_MS, claim, passivate, stopActor, termsOf } from './calls.js';
import { type Absence, absencesOf, BUSY_MS, RELEASE_MS } from './facts.js';
import { type Change, K, lateNames, names } from './history.js';
import { type Action, claimAll, findAt, slotsOf } from './operations.js';
import { type Actor, addressesOf, type Machine, type OwnerScene } from './scene.js';

const MAX_RUNNING = 44;
/** Bounds the processor time of a history. */
const MAX_STARTS = 56;
/** A close may take 8 s. */
const CLOSE_MS = 8_500;

export const listenersOf = (machines: readonly Machine[]) =>
  machines.filter(({ isClientOnly }) => !isClientOnly);

const namesAt = (scene: OwnerScene, machines: readonly Machine[]) =>
  scene.actorsAt(machines).map(({ claim }) => claim.name);

/** A starting node needs its seeds. Without them, it would found a group of its own. */
function isNeededAsSeed(scene: OwnerScene, machine: Machine): boolean {
  return scene.machines.some(({ startedAt, seeds }) => startedAt === Infinity && seeds.includes(machine));
}

/** Whether a change may hit the process. */
function isAvailable(scene: OwnerScene, machine: Machine): boolean {
  return !isNeededAsSeed(scene, machine) && scene.undisturbed.includes(machine);
}

/** How many more nodes may leave. */
function spareOf(scene: OwnerScene): number {
  return listenersOf(scene.undisturbed).length - (scene.history.mayBeAlone ? 1 : 3);
}

/** Up to `count` processes that the group can do without. The first is usually the host of actors. */
function victimsOf(
  scene: OwnerScene,
  choose: Choose,
  count: number,
  isWanted = (_one: Machine) => true,
): Machine[] {
  const candidates = scene.running.filter((one) => isAvailable(scene, one) && isWanted(one));
  const hosts = candidates.filter((one) => scene.actorsAt([one]).length > 0);
  const first = some(choose, choose([hosts, hosts, candidates]), 1);
  const most = Math.max(0, Math.min(count, spareOf(scene)));
  const victims = [...new Set([...first, ...some(choose, candidates, count)])].slice(0, most);
  const hit = namesAt(scene, victims);
  scene.hotNames = hit.length > 0 ? hit : names;
  return victims;
}

/** One process, or two holders of one name. */
function crashingOf(scene: OwnerScene, choose: Choose, among: readonly string[]): Machine[] {
  const holders = scene.model.holdersOf(choose(among));
  if (choose([true, false])) return victimsOf(scene, choose, 1);
  return victimsOf(scene, choose, 2, (one) => holders.includes(one));
}

/** Ends the actors and the open claims of the process. */
function stop(scene: OwnerScene, machine: Machine): void {
  machine.stoppedAt = scene.now;
  for (const actor of scene.actorsAt([machine])) stopActor(scene, actor);
  for (const name of machine.calling)
    for (const open of scene.model.claimsOf(name))
      if (open.host === machine) open.endedAt = Math.min(open.endedAt, scene.now);
  scene.model.onChange();
}

function kill(scene: OwnerScene, machine: Machine): void {
  machine.hasCrashed = true;
  stop(scene, machine);
  scene.group.kill(machine.address);
}

async function close(scene: OwnerScene, machine: Machine): Promise<void> {
  const actors = scene.actorsAt([machine]);
  const from = scene.now;
  scene.trace(machine, 'closes');
  stop(scene, machine);
  const closed = machine.node.close();
  await scene.runtime.sleep(0);
  const running = actors.find(({ lost }) => !lost.aborted);
  if (running) scene.fail('close does not abort lost', machine, scene.describe(running.claim));
  await closed;
  if (scene.now - from > CLOSE_MS) scene.fail('close takes too long', machine, `${scene.now - from} ms`);
  scene.group.kill(machine.address);
}

/** Starts a new host, which claims some names as soon as it has joined. */
async function join(scene: OwnerScene, choose: Choose, wanted: readonly string[]): Promise<Machine> {
  const machine = await scene.start(scene.newPlace());
  claimAll(scene, choose, machine, wanted);
  return machine;
}

/** New hosts start, the old ones close together, and each new one claims the names of an old one. */
async function replace(scene: OwnerScene, choose: Choose, batch: readonly Machine[]): Promise<void> {
  for (const old of batch) old.isLeaving = true;
  const successors = await Promise.all(batch.map(() => join(scene, choose, some(choose, names, 1))));
  const handoff = async (old: Machine, i: number) => {
    old.isLeaving = spareOf(scene) >= 0 && !isNeededAsSeed(scene, old);
    if (!old.isLeaving) return;
    const wanted = namesAt(scene, [old]);
    await close(scene, old);
    claimAll(scene, choose, successors[i], wanted);
  };
  await Promise.all(batch.map(handoff));
  scene.renewSeeds();
}

/** Returns the function that ends the absence. */
export function beginAbsence(
  scene: OwnerScene,
  machines: readonly Machine[],
  type: Absence['type'],
): () => void {
  const absence = { type, from: scene.now, to: Infinity };
  for (const { absences } of machines) absences.push(absence);
  scene.model.onAbsence();
  return () => {
    absence.to = scene.now;
    scene.note(undefined, `nodes ${slotsOf(machines)} are back`);
    scene.renewSeeds();
  };
}

/** A rival claims some names of the absent hosts. It releases one again, so that its owner returns to no successor. */
export function takeOver(scene: OwnerScene, choose: Choose, absent: readonly Machine[]): void {
  const rival = choose(scene.undisturbed);
  const [released, ...kept] = some(choose, namesAt(scene, absent), 3);
  if (rival === undefined || released === undefined) return;
  claimAll(scene, choose, rival, kept);
  scene.call(rival, async () => {
    const won = await claim(scene, rival, released, {});
    const actor = scene.actorsAt([rival]).find((one) => one.claim === won);
    if (actor !== undefined) await passivate(scene, actor);
  });
}

const hasAbsence = (scene: OwnerScene) => scene.running.some((one) => absencesOf(one, scene.now).length > 0);

/** One absence at a time: two short ones on one path would add up to a long one. The others stay the majority. */
export function absenteesOf(scene: OwnerScene, choose: Choose, count: number): Machine[] {
  const listeners = listenersOf(scene.undisturbed).length;
  return hasAbsence(scene) || listeners < 3 ? [] : victimsOf(scene, choose, listeners >= 8 ? count : 1);
}

export const changes: Record<Change, Action> = {
  /** A quarter, half or most of the nodes close together. */
  'scale in'(scene, choose) {
    const victims = victimsOf(scene, choose, Math.ceil(choose([0.25, 0.5, 0.75]) * scene.running.length));
    const gapMs = choose([0, 0, 5, 100]);
    if (victims.length === 0) return;
    scene.note(undefined, `nodes ${slotsOf(victims)} close, ${gapMs} ms apart`);
    mark(
      'most nodes close while another one is absent',
      () =>
        victims.length > scene.running.length / 2 &&
        scene.running.some((one) => !victims.includes(one) && absencesOf(one, scene.now).length > 0),
    );
    for (const victim of victims) victim.isLeaving = true;
    scene.during(async () => {
      await Promise.all(
        victims.map((one, i) => scene.runtime.sleep(i * gapMs).then(() => close(scene, one))),
      );
      scene.renewSeeds();
    });
  },

  /** Many nodes start together, and each claims names at once. */
  'scale out'(scene, choose) {
    const room = Math.min(MAX_RUNNING - scene.running.length, MAX_STARTS - scene.machines.length);
    const count = Math.min(room, choose(scene.running.length <= 5 ? [12, 40] : [4, 8, 16]));
    const gapMs = choose([0, 0, 5, 100]);
    if (count <= 0) return;
    scene.note(undefined, `${count} nodes start ${gapMs} ms apart, from node ${scene.machines.length} on`);
    for (let i = 0; i < count; i++)
      scene.during(() =>
        scene.runtime.sleep(i * gapMs).then(() => join(scene, choose, some(choose, names, 3))),
      );
  },

  /** A rolling deploy, in batches. */
  'replace all'(scene, choose) {
    const old = scene.running;
    const [size, gapMs] = [choose([1, 3, 6]), choose([0, 500, 2_000])];
    if (scene.machines.length + old.length > MAX_STARTS) return;
    scene.note(undefined, `all nodes are replaced, ${size} at a time and ${gapMs} ms apart`);
    scene.during(async () => {
      for (let at = 0; at < old.length; at += size) {
        const batch = old.slice(at, at + size).filter((one) => isAvailable(scene, one));
        await replace(scene, choose, batch);
        await scene.runtime.sleep(gapMs);
      }
    });
  },

  /** The next process of a host starts at another address, with the same key, before the old one stops. */
  overlap(scene, choose) {
    const [old] = victimsOf(scene, choose, 1, (one) => scene.hasKey(one) && !one.isClientOnly);
    if (old === undefined) return;
    const [forMs, isKilled] = [choose([500, 3_000, 12_000]), choose([false, false, true])];
    old.isLeaving = true;
    scene.note(old, `runs beside node ${scene.machines.length}, which has its key, for ${forMs} ms`);
    scene.during(async () => {
      const next = await scene.start({ ...scene.newPlace(), key: old.key, isClientOnly: false });
      next.isLeaving = true;
      const wanted = [...namesAt(scene, [old]), ...some(choose, names, 4)];
      // The old process hands some names over while it still runs.
      for (const actor of some(choose, scene.actorsAt([old]), 3))
        scene.call(old, () => passivate(scene, actor, next, termsOf(scene, choose)));
      claimAll(scene, choose, next, wanted);
      await scene.runtime.sleep(forMs);
      scene.note(old, isKilled ? 'is killed' : 'closes');
      if (isKilled) kill(scene, old);
      else await close(scene, old);
      next.isLeaving = false;
      claimAll(scene, choose, next, wanted);
    });
  },

  /** A host is killed, and is back at its address, with its key or a new one. It claims its names again. */
  restart(scene, choose) {
    const { model } = scene;
    const [old] = victimsOf(scene, choose, 1);
    if (old === undefined) return;
    const ended = scene.actorsAt([old]).map((actor) => actor.claim);
    const [downMs, { key }] = [choose([50, 50, 2_000]), choose([old, old, scene.newPlace()])];
    const wasQuiet = model.isQuiet();
    scene.note(
      old,
      `is killed, and is back as node ${scene.machines.length} with ${key === old.key ? 'its' : 'a new'} key`,
    );
    kill(scene, old);
    scene.during(async () => {
      await scene.runtime.sleep(downMs);
      const next = await scene.start({ address: old.address, key, isClientOnly: old.isClientOnly });
      // A host that only dials has no address that could tell it its own copies.
      const mustBeQuick = () => wasQuiet && !old.isClientOnly && model.isQuiet([old, next]);
      for (const last of ended)
        scene.call(next, async () => {
          const own = await claim(scene, next, last.name, termsOf(scene, choose));
          if (own === undefined || !mustBeQuick() || !model.leavesNameFree(last, own)) return;
          if (own.wonAt - own.calledAt > AT_ONCE_MS && !model.mayBeOutdated(last.name))
            scene.fail(
              'a restarted host waits for itself',
              next,
              `claim ${own.value} after ${scene.describe(last)}`,
            );
        });
    });
  },

  kill(scene, choose) {
    for (const victim of crashingOf(scene, choose, names)) {
      scene.note(victim, 'is killed');
      kill(scene, victim);
    }
    scene.renewSeeds();
  },

  /** The machine falls silent for good. Its peers see neither closed links nor refused connections. */
  'power loss'(scene, choose) {
    if (listenersOf(scene.undisturbed).length < 5) return;
    for (const victim of crashingOf(scene, choose, [...names, ...lateNames])) {
      scene.note(victim, 'loses power');
      scene.group.cutOff(victim.address);
      beginAbsence(scene, [victim], 'power loss');
      kill(scene, victim);
    }
  },

  /** The event loop blocks again and again, but never for `deadAfterMs`. */
  busy(scene, choose) {
    const [machine] = absenteesOf(scene, choose, 1);
    if (machine === undefined) return;
    const [blockedMs, times] = [choose([1_500, 3_000, BUSY_MS, BUSY_MS]), choose([3, 8])];
    scene.note(machine, `blocks ${times} times for ${blockedMs} ms`);
    const end = beginAbsence(scene, [machine], 'busy');
    scene.during(async () => {
      for (let i = 0; i < times; i++) {
        const resume = scene.group.pause(machine.address);
        await scene.runtime.sleep(blockedMs);
        resume();
        await scene.runtime.sleep(200);
      }
      end();
    });
  },

  /** A new host claims free names before it accepts connections, so no holder can verify its address. A rival follows. */
  backlog(scene, choose) {
    const rival = choose(scene.undisturbed);
    if (!scene.model.isQuiet()) return;
    const place = { ...scene.newPlace(), isClientOnly: false };
    const [wanted, forMs] = [some(choose, names, 6), choose([1_000, 4_000, 12_000])];
    scene.note(
      undefined,
      `node ${scene.machines.length} claims ${wanted}, and accepts nothing for ${forMs} ms`,
    );
    for (const actor of scene.actors)
      if (wanted.includes(actor.claim.name)) scene.call(actor.machine, () => passivate(scene, actor));
    scene.backlogged.add(place.address);
    scene.during(async () => {
      const host = await scene.start(place);
      const end = beginAbsence(scene, [host], 'busy');
      claimAll(scene, choose, host, wanted);
      await scene.runtime.sleep(forMs);
      for (const name of wanted.slice(3)) findAt(scene, rival, name, true);
      claimAll(scene, choose, rival, wanted.slice(0, 3));
      await scene.runtime.sleep(RELEASE_MS);
      scene.backlogged.delete(place.address);
      end();
    });
  },

  pause(scene, choose) {
    const [machine] = absenteesOf(scene, choose, 1);
    if (machine === undefined) return;
    const forMs = choose([7_000, 16_000, 40_000]);
    scene.note(machine, `is paused for ${forMs} ms`);
    const [end, resume] = [beginAbsence(scene, [machine], 'pause'), scene.pause(machine.address)];
    takeOver(scene, choose, [machine]);
    scene.during(async () => {
      await scene.runtime.sleep(forMs);
      resume();
      // The program runs only after the events that have waited.
      await scene.runtime.sleep(0);
      end();
    });
  },

  /** One holder of a name is paused, and the others are killed. Their replacements must not grant the name to a rival. */
  async 'last holder'(scene, choose) {
    const { model, runtime, history } = scene;
    // Earlier changes settle, and the reservations of earlier claims expire.
    await scene.sleep(20_000);
    const listeners = listenersOf(scene.undisturbed);
    // In a larger group, the rival may never have known the holders.
    if (!model.isQuiet() || listeners.length < history.replicas + 4 || listeners.length > K + 2) return;
    const isHeldByOthers = ({ claim }: Actor) =>
      model.nodesThatMustHold(claim).length === history.replicas && claim.lostHolders.size === 0;
    const actor = choose(scene.actorsAt(listeners).filter(isHeldByOthers));
    if (actor === undefined) return;
    const { name } = actor.claim;
    const holders = model.holdersOf(name) as Machine[];
    if (!holders.every((one) => isAvailable(scene, one))) return;
    const last = choose(holders);
    const rival = choose(listeners.filter((one) => one !== actor.machine && !holders.includes(one)));
    const [delayMs, forMs] = [choose([0, 20, 1_000, 4_000]), choose([7_000, 16_000])];
    // In a young group too, a peer may still be waiting for the check of its address.
    const known = rival?.node.snapshot().nodes.map(({ id }) => id);
    const knowsHolders = holders.every(({ node }) => known?.includes(node.id));
    scene.note(last, `is paused for ${forMs} ms, and the other holders of ${name} are killed`);
    const [end, resume] = [beginAbsence(scene, [last], 'pause'), scene.pause(last.address)];
    for (const holder of holders) if (holder !== last) kill(scene, holder);
    scene.renewSeeds();
    await runtime.sleep(delayMs);
    scene.call(rival, async () => {
      const own = await claim(scene, rival, name, {});
      if (own !== undefined && own.wonAt < Infinity && last.process.isPaused && knowsHolders)
        scene.fail('a rival wins while the last holder is paused', rival, scene.describe(own));
    });
    await runtime.sleep(forMs - delayMs);
    resume();
    await runtime.sleep(0);
    end();
  },

  /** One host or a few are cut off. They claim names, too. */
  cut(scene, choose) {
    const group = absenteesOf(scene, choose, choose([1, 1, 1, 3]));
    if (group.length === 0) return;
    const forMs = choose([4_000, 9_000, 18_000, 28_000, 28_000, 70_000]);
    scene.note(undefined, `nodes ${slotsOf(group)} are cut off for ${forMs} ms`);
    const [end, heal] = [beginAbsence(scene, group, 'cut'), scene.cutOff(addressesOf(group))];
    claimAll(scene, choose, choose(group), some(choose, names, 3));
    takeOver(scene, choose, group);
    scene.during(async () => {
      await scene.runtime.sleep(forMs);
      heal();
      end();
    });
  },

  /** A host is cut off in the middle of its claims of free names, each at another stage. A rival claims them, too. */
  'cut in a claim'(scene, choose) {
    const { runtime } = scene;
    const [host] = absenteesOf(scene, choose, 1);
    const rival = choose(scene.undisturbed.filter((one) => one !== host));
    if (host === undefined) return;
    const wanted = some(choose, names, 8);
    scene.note(host, `is cut off while it claims ${wanted}`);
    for (const actor of scene.actors)
      if (wanted.includes(actor.claim.name)) scene.call(actor.machine, () => passivate(scene, actor));
    const end = beginAbsence(scene, [host], 'cut');
    scene.during(async () => {
      await runtime.sleep(RELEASE_MS);
      for (const name of wanted) {
        scene.call(host, () => claim(scene, host, name, { leaseMs: 13_000 }));
        await runtime.sleep(4);
      }
      const heal = scene.cutOff([host.address]);
      claimAll(scene, choose, rival, wanted);
      await runtime.sleep(18_000);
      heal();
      end();
    });
  },

  /** Two holders of some free names are cut off. Both sides claim those names around the end of the cut. */
  split(scene, choose) {
    const { model, runtime } = scene;
    const holders = model.holdersOf(choose(names)).slice(0, 2);
    const group = scene.running.filter((one) => holders.includes(one));
    const rival = choose(scene.undisturbed.filter((one) => !group.includes(one)));
    const mayCut = !hasAbsence(scene) && listenersOf(scene.undisturbed).length >= 5;
    if (!mayCut || !group.every((one) => isAvailable(scene, one))) return;
    const wanted = names.filter((name) => group.every((one) => model.holdersOf(name).includes(one)));
    const forMs = choose([7_000, 14_000]);
    scene.note(undefined, `nodes ${slotsOf(group)}, which hold ${wanted}, are cut off for ${forMs} ms`);
    for (const actor of scene.actors)
      if (wanted.includes(actor.claim.name)) scene.call(actor.machine, () => passivate(scene, actor));
    const end = beginAbsence(scene, group, 'cut');
    scene.during(async () => {
      await runtime.sleep(RELEASE_MS);
      const heal = scene.cutOff(addressesOf(group));
      claimAll(scene, choose, group[0], some(choose, wanted, wanted.length / 2));
      await runtime.sleep(forMs - 4_000);
      claimAll(scene, choose, rival, wanted);
      await runtime.sleep(4_000);
      heal();
      end();
      claimAll(scene, choose, group[0], wanted);
    });
  },
};
