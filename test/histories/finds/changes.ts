// The faults of a history. Each ends by itself, and runs beside the next steps until then.

import { type Choose, some } from '../../support/choose.ts';
import { slowRoundTripsMs } from '../faults.ts';
import { checkKept, find } from './checks.ts';
import { watch } from './claims.ts';
import { type Fault, names } from './history.ts';
import { type Action, end, HOUR_MS, hostsOf, quietestName, registering } from './operations.ts';
import type { FindScene, Registration } from './scene.ts';
import { type Machine, type Place, SETTLE_MS } from './timeline.ts';

const MAX_NODES = 64;
const durations = [2_000, 5_000, 15_000, 15_000, 40_000, 70_000, 120_000];

type Stop = 'is killed' | 'closes' | 'closes without withdrawals';

/** Hosts and seeds are hit more often than their share of the nodes. */
function victimOf({ timeline, registrations }: FindScene, choose: Choose): Machine | undefined {
  const { running } = timeline;
  const hosts = running.filter((one) => [...registrations].some(({ host }) => host === one));
  const seeds = running.filter((one) => timeline.isSeed(one));
  return choose(choose([hosts, hosts, running, running, seeds])) ?? choose(running);
}

async function stop(scene: FindScene, machine: Machine, how: Stop): Promise<void> {
  if (!scene.timeline.running.includes(machine)) return;
  scene.note(machine, how);
  for (const one of [...scene.registrations].filter(({ host }) => host === machine))
    scene.registrations.delete(one);
  const entries = scene.entries.filter(({ host }) => host === machine);
  for (const entry of entries) entry.endingAt = Math.min(entry.endingAt, scene.now);
  machine.hasLeftCopies = how === 'closes without withdrawals';
  const close = () => machine.node.close({ withdraw: how === 'closes' });
  await scene.timeline.stop(machine, how === 'is killed' ? undefined : close);
  for (const entry of entries) end(scene, entry);
}

export function join(scene: FindScene, place: Place = scene.timeline.newPlace()): Promise<Machine> {
  scene.note(place as Machine, `starts at ${place.address} with key ${place.key}`);
  return scene.start(place);
}

/** Repairs a fault of links after a while. */
function last(scene: FindScene, choose: Choose, text: string, repair: () => void): void {
  const ms = choose(durations);
  scene.note(undefined, `for ${ms / 1_000} s, ${text}`);
  scene.during(async () => {
    await scene.sleep(ms);
    repair();
    scene.note(undefined, `no longer: ${text}`);
  });
}

const slotsOf = (machines: readonly Machine[]) => machines.map(({ slot }) => slot).join();

const stopOne =
  (how: Stop): Action =>
  (scene, choose) => {
    const machine = victimOf(scene, choose);
    if (machine !== undefined) scene.during(() => stop(scene, machine, how));
  };

export const changes: Record<Fault, Action> = {
  kill: stopOne('is killed'),
  close: stopOne('closes'),

  /** The next process may register the names of the last one, with other values. A seed keeps its address. */
  restart(scene, choose) {
    const { timeline } = scene;
    const old = victimOf(scene, choose);
    if (old === undefined) return;
    const how = choose<Stop>(['is killed', 'is killed', 'closes', 'closes without withdrawals']);
    const downMs = choose([0, 2_000, 2_000, 15_000, 45_000]);
    const unused = timeline.newPlace();
    const { key } = choose([old, old, unused]);
    const { address } = timeline.isSeed(old) ? old : choose([old, old, unused]);
    const calls = [...scene.registrations]
      .filter(({ host }) => host === old && choose([true, true, false]))
      .map(({ name }) => registering(scene, choose, name));
    scene.during(async () => {
      await stop(scene, old, how);
      await scene.sleep(downMs);
      const machine = await join(scene, { ...old, key, address });
      for (const register of calls) void register(machine);
    });
  },

  /** Long after a host was killed, a process starts at its address, and registers other names. */
  async 'late successor'(scene, choose) {
    const { timeline } = scene;
    const { host: old, name = '' } = choose([...scene.registrations]) ?? {};
    if (old === undefined || timeline.isSeed(old) || !timeline.running.includes(old)) return;
    const findAnywhere = async () => {
      const finder = choose(timeline.running);
      if (finder) await scene.call(finder, `find ${name}`, () => find(scene, finder, name, {}));
    };
    await stop(scene, old, 'is killed');
    await scene.sleep(SETTLE_MS + 10_000);
    if (choose([false, true])) await findAnywhere();
    const next = await join(scene, { ...old, key: choose([old, timeline.newPlace()]).key });
    for (const other of names) if (other !== name) void registering(scene, choose, other)(next);
    await scene.sleep(1_000);
    for (let i = 0; i < 3; i++) await Promise.all([findAnywhere(), scene.sleep(2_000)]);
  },

  /**
   * A host of two names is killed, and the holders see its port refuse. Its successor at the address registers one of the names, and
   * stalls. The other name must not come back, whatever the successor's silence excuses otherwise.
   */
  async 'slow successor'(scene, choose) {
    const { timeline, history, kit, network } = scene;
    const old = choose(timeline.running.filter((one) => !timeline.isSeed(one) && !one.isClientOnly));
    const readers = some(
      choose,
      timeline.running.filter((one) => one !== old),
      3,
    );
    const [first, second] = some(choose, names, 2) as [string, string];
    if (old === undefined || history.isMixed || kit.rule === 'set' || network.closedPorts !== 'refused')
      return;
    await scene.sleep(SETTLE_MS);
    if (!timeline.isCalm(scene.now)) return;
    for (const name of [first, second]) await registering(scene, choose, name)(old);
    const ended = scene.registrationOf(old, second)?.entry.values ?? [];
    await scene.sleep(2_000);
    await stop(scene, old, 'is killed');
    await Promise.all(
      readers.map((one) => find(scene, one, second, { fresh: true, agree: history.replicas ?? history.k })),
    );
    await scene.sleep(choose([1_500, 12_000, 40_000]));
    const next = await join(scene, { ...old, key: choose([old, timeline.newPlace()]).key });
    await registering(scene, choose, first)(next);
    await scene.sleep(choose([0, 20, 300]));
    const resume = timeline.pause(next);
    scene.note(next, 'is paused');
    for (const reader of readers) {
      const contact = await find(scene, reader, second, choose([{}, { maxAgeMs: 5_000 }]));
      if (contact && kit.valuesOf(contact).some((value) => ended.includes(value)))
        scene.fail('a killed process returns', reader, `find ${second} gives ${kit.valuesOf(contact)}`);
    }
    resume();
  },

  /** A name changes while a reader is paused. The reader finds it as it resumes, whether or not a notice is waiting. */
  async 'pause a reader'(scene, choose) {
    const { timeline, history, kit } = scene;
    const name = quietestName(scene);
    const [reader, host] = some(
      choose,
      timeline.running.filter((one) => !timeline.isSeed(one)),
      2,
    );
    if (!reader || !host || host.isClientOnly || history.isMixed || !kit.isVersioned) return;
    await scene.sleep(SETTLE_MS);
    if (!timeline.isCalm(scene.now) || hostsOf(scene, name).length > 0 || kit.rule === 'signed') return;
    await registering(scene, choose, name)(host);
    const before = await find(scene, reader, name, {});
    const resume = timeline.pause(reader);
    scene.note(reader, 'is paused');
    await scene.sleep(100);
    await registering(scene, choose, name)(host);
    await scene.sleep(choose([1_100, 5_000, 20_000]));
    resume();
    const after = await find(scene, reader, name, {});
    if (before && after && kit.valuesOf(before)[0] === kit.valuesOf(after)[0])
      scene.fail(
        'a resumed reader gives a replaced contact',
        reader,
        `find ${name} gives ${kit.valuesOf(after)}`,
      );
  },

  /** In a calm network, a host closes without withdrawals, while two nodes keep finding one of its names. */
  async 'close while in use'(scene, choose) {
    const { timeline } = scene;
    const isLasting = ({ host, entry }: Registration) => entry.ttlMs >= HOUR_MS && !timeline.isSeed(host);
    const { host, name = '' } = choose([...scene.registrations].filter(isLasting)) ?? {};
    if (host === undefined) return;
    const others = timeline.running.filter((one) => one !== host);
    const readers = some(choose, others, 2);
    const readFor = async (ms: number) => {
      for (const until = scene.now + ms; scene.now < until; await scene.sleep(2_000))
        for (const one of readers.filter((reader) => timeline.running.includes(reader)))
          void scene.call(one, `find ${name}`, () => find(scene, one, name, {}));
    };
    await readFor(SETTLE_MS + choose([2_000, 12_000, 22_000]));
    await stop(scene, host, 'closes without withdrawals');
    await readFor(24_000);
  },

  /** Hosts add to a set. Then its hosts restart in turn at their addresses, and add nothing or something new. */
  async 'restart writers'(scene, choose) {
    const { timeline } = scene;
    const name = quietestName(scene);
    // The restart of a seed is an upheaval, after which the model demands less.
    const mayRestart = (one: Machine) => timeline.running.includes(one) && !timeline.isSeed(one);
    const writers = Array.from({ length: choose([1, 2, 2, 3]) }, () =>
      choose(timeline.up.filter(mayRestart)),
    );
    for (const host of new Set(writers)) if (host !== undefined) void registering(scene, choose, name)(host);
    const addsAgain = choose([[false], [false], [true, false], [true]]);
    await scene.sleep(5_000);
    for (const old of hostsOf(scene, name)) {
      if (!mayRestart(old)) continue;
      await stop(scene, old, choose<Stop>(['is killed', 'closes without withdrawals']));
      const machine = await join(scene, { ...old, key: choose([old, timeline.newPlace()]).key });
      await scene.sleep(choose([0, 0, 45_000]));
      if (choose(addsAgain)) void registering(scene, choose, name)(machine);
      await scene.sleep(5_000);
    }
    await scene.sleep(SETTLE_MS);
    for (const finder of new Set([choose(timeline.running), choose(timeline.running)]))
      if (finder) void scene.call(finder, `find ${name}`, () => find(scene, finder, name, {}));
  },

  /** On the small side of a partition, a host adds to a set that has another host there. Then it stops. */
  async 'add while apart'(scene, choose) {
    const { timeline } = scene;
    const stayer = choose([...scene.registrations]);
    const writer = choose(timeline.running.filter((one) => one !== stayer?.host && !timeline.isSeed(one)));
    if (stayer === undefined || writer === undefined) return;
    const { name, host } = stayer;
    const side = [...new Set([host, writer, ...some(choose, timeline.running, choose([0, 1, 3, 7]))])];
    scene.note(undefined, `nodes ${slotsOf(side)} are cut off from all others`);
    const heal = timeline.cut(side, 'both');
    await scene.sleep(choose([0, 5_000, 40_000, 100_000]));
    await registering(scene, choose, name)(writer);
    await scene.sleep(choose([0, 20_000, 40_000]));
    await stop(scene, writer, choose<Stop>(['closes', 'closes', 'is killed']));
    await scene.sleep(choose([0, 20_000]));
    for (const finder of side.filter((one) => one !== writer).slice(0, choose([1, 3])))
      await find(scene, finder, name, { fresh: true });
    await scene.sleep(choose([0, 20_000, 240_000]));
    heal();
    scene.note(undefined, 'the partition heals');
  },

  /** Readers of a set are cut off from all its holders, and one of them adds to it. They read on until after the cut. */
  async 'add without holders'(scene, choose) {
    const { timeline } = scene;
    const name = choose([...scene.registrations])?.name;
    if (name === undefined) return;
    const holders = timeline.holdersOf(name, scene.now);
    const others = timeline.running.filter((one) => !holders.includes(one));
    const side = some(choose, others, choose([3, 6, 12]));
    const readers = side.slice(0, 3);
    if (readers[0] === undefined) return;
    const read = () =>
      Promise.all(readers.map((one) => find(scene, one, name, choose([{}, { fresh: true }]))));
    watch(scene, readers[0], name);
    await read();
    scene.note(undefined, `nodes ${slotsOf(side)} are cut off from all others`);
    const heal = timeline.cut(side, 'both');
    await scene.sleep(choose([5_000, 40_000, 100_000]));
    await registering(scene, choose, name)(choose(side) as Machine);
    for (const waitMs of [0, 40_000]) await scene.sleep(waitMs).then(read);
    heal();
    scene.note(undefined, 'the partition heals');
    for (let round = 0; round < 10; round++) await scene.sleep(2_000).then(read);
  },

  /** While one host of a set is cut off, the other hosts leave, and the holders restart in turn. */
  async 'restart while apart'(scene, choose) {
    const { timeline } = scene;
    const stayer = choose([...scene.registrations].filter(({ entry }) => entry.ttlMs >= HOUR_MS));
    if (stayer === undefined) return;
    const { name, host } = stayer;
    const holders = timeline.holdersOf(name, scene.now).filter((one) => one !== host);
    const hosts = hostsOf(scene, name).filter((one) => one !== host);
    const before = await find(scene, host, name, { fresh: true });
    scene.note(undefined, `node ${host.slot} is cut off from all others`);
    const heal = timeline.cut([host], 'both');
    await scene.sleep(45_000);
    for (const old of new Set([...holders.slice(0, 4), ...hosts])) {
      if (timeline.isSeed(old)) continue;
      await stop(scene, old, 'closes');
      await join(scene, choose([old, timeline.newPlace()]));
      await scene.sleep(20_000);
    }
    heal();
    scene.note(undefined, 'the partition heals');
    await scene.sleep(SETTLE_MS);
    const finder = choose(timeline.running) as Machine;
    checkKept(scene, finder, name, before, await find(scene, finder, name, { fresh: true }));
  },

  /**
   * A host is away until its contact has expired, and another registers the name meanwhile. The successor begins at the first
   * version, but keeps the name.
   */
  async 'return after expiry'(scene, choose) {
    const { timeline } = scene;
    const name = quietestName(scene);
    const [host, successor] = some(
      choose,
      timeline.running.filter((one) => !timeline.isSeed(one)),
      2,
    );
    if (!timeline.isCalm(scene.now) || hostsOf(scene, name).length > 0 || !host || !successor) return;
    for (let left = choose([2, 3]); left > 0; left--)
      await registering(scene, choose, name, { lifetimeMs: 10_000 })(host);
    const isPaused = choose([false, true]);
    scene.note(host, isPaused ? 'is paused' : 'is cut off from all others');
    const heal = isPaused ? timeline.pause(host) : timeline.cut([host], 'both');
    await scene.sleep(choose([45_000, 120_000]));
    await registering(scene, choose, name)(successor);
    await scene.sleep(choose([0, 5_000]));
    const [own, next] = [host, successor].map((one) => scene.registrationOf(one, name));
    if (own && next) own.entry.rank = next.entry.rank - 1;
    heal();
    scene.note(host, 'is back');
  },

  /** A third or half of the nodes close together. These are often the ones that are closest to a name. */
  async 'close at once'(scene, choose) {
    const { timeline } = scene;
    const name = choose([...scene.registrations])?.name;
    const count = Math.floor(timeline.running.length / choose([2, 3]));
    const holders = name !== undefined && choose([true, false]) ? timeline.holdersOf(name, scene.now) : [];
    const leaving = [...new Set([...holders, ...some(choose, timeline.running, count)])].slice(0, count);
    await Promise.all(
      leaving.filter((one) => !timeline.isSeed(one)).map((one) => stop(scene, one, 'closes')),
    );
  },

  join: (scene) => scene.during(() => join(scene)),

  pause(scene, choose) {
    const machine = victimOf(scene, choose);
    if (machine === undefined) return;
    last(scene, choose, `node ${machine.slot} is paused`, scene.timeline.pause(machine));
    // A miss asks more nodes than other finds do, and so meets the silent one.
    const finder = choose(scene.timeline.running);
    if (finder) void scene.call(finder, 'find nobody', () => find(scene, finder, 'nobody', {}));
  },

  cut(scene, choose) {
    const { timeline } = scene;
    const victim = victimOf(scene, choose);
    if (victim === undefined) return;
    const others = (odds: boolean[]) => timeline.up.filter((one) => one !== victim && choose(odds));
    const group = [victim, ...others(choose([[false], [false], [true, false, false, false], [true, false]]))];
    const way = choose(['both', 'both', 'out', 'in'] as const);
    const from = choose([false, false, false, true]) ? others([true, false]) : undefined;
    const verb = { both: 'are cut off from', out: 'cannot send to', in: 'hear nothing from' }[way];
    const text = `nodes ${slotsOf(group)} ${verb} ${from ? `nodes ${slotsOf(from)}` : 'all others'}`;
    last(scene, choose, text, timeline.cut(group, way, from));
  },

  loss(scene, choose) {
    const share = choose([0.02, 0.1, 0.3]);
    if (scene.network.loss === 0)
      last(scene, choose, `${100 * share} % of frames are lost`, scene.timeline.lose(share));
  },

  slow(scene, choose) {
    const [machine, ms] = [victimOf(scene, choose), choose(slowRoundTripsMs)];
    if (machine !== undefined)
      last(
        scene,
        choose,
        `node ${machine.slot} has round trips of ${ms} ms`,
        scene.timeline.slowDown(machine, ms),
      );
  },

  /** New nodes, or their own next processes, replace up to eight that host nothing, one after the other. */
  replace(scene, choose) {
    const { timeline, registrations } = scene;
    const isRestart = choose([false, true]);
    const isIdle = (one: Machine) =>
      !timeline.isSeed(one) && ![...registrations].some(({ host }) => host === one);
    scene.during(async () => {
      for (const machine of timeline.running.filter(isIdle).slice(0, 8)) {
        if (!timeline.running.includes(machine)) continue;
        await stop(scene, machine, 'is killed');
        await join(scene, isRestart ? machine : undefined);
        await scene.sleep(5_000);
      }
    });
  },

  /** Within a minute, a small network grows by eight times, or a network loses half or most of its nodes. */
  resize(scene, choose) {
    const { timeline } = scene;
    const { running } = timeline;
    // With keys, 64 nodes would take as long as ten other histories.
    const canGrow = running.length <= 8 && !scene.history.hasKeys;
    const isGrowth = running.length <= 4 || (canGrow && choose([true, false, false]));
    const odds = choose([
      [true, false],
      [true, true, true, false],
    ]);
    const how = choose<Stop>(['is killed', 'closes']);
    const changes = isGrowth
      ? Array.from(
          { length: 7 * running.length },
          () => async () => timeline.up.length < MAX_NODES && join(scene),
        )
      : running
          .filter((one) => !timeline.isSeed(one) && choose(odds))
          .map((one) => () => stop(scene, one, how));
    const gapMs = choose([5_000, 20_000, 55_000]) / changes.length;
    scene.during(async () => {
      for (const change of changes) {
        timeline.disturb('upheaval');
        scene.during(change);
        await scene.sleep(gapMs);
      }
    });
  },
};
