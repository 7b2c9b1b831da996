// The calls of applications. Most run beside the next steps, so that faults and other calls overlap with them.

import type { Contact, GivenContact } from '../../../src/index.ts';
import { type Choose, some } from '../../support/choose.ts';
import { workersOf } from './arbiters.ts';
import { type Asked, checkRegistered, checkRejection, find } from './checks.ts';
import { BULK, names, type Operation } from './history.ts';
import { FIRST_BATCH, isBatch, MAX_BATCHES } from './large-sets.ts';
import { type Entry, isSet, SLACK_MS } from './model.ts';
import { checkStored, checkWithdrawn } from './receipts.ts';
import type { FindScene, Registration } from './scene.ts';
import type { Machine } from './timeline.ts';

export type Action = (scene: FindScene, choose: Choose) => void | Promise<void>;

export const HOUR_MS = 3_600_000;
export const numbers = Array.from({ length: 8_000 }, (_, i) => i);

/** Ends the entry now, unless it has ended before. */
export function end(scene: FindScene, entry: Entry): void {
  entry.endingAt = Math.min(entry.endingAt, scene.now);
  entry.endedAt = Math.min(entry.endedAt, scene.now);
  scene.wroteAt = scene.now;
}

interface Origin {
  /** Other hosts' members of a custom set, which the host registers as its own. */
  readonly copied?: readonly number[];
  /** An earlier result of `register`, of which the host replaces only the data. */
  readonly base?: Contact;
  /** Whether the host adds a whole batch to a large set. */
  readonly addsBatch?: boolean;
  readonly lifetimeMs?: number;
}

/** Returns the call, so that its choices are made at the step even if it starts later. */
export function registering(
  scene: FindScene,
  choose: Choose,
  name: string,
  { copied = [], base, addsBatch, lifetimeMs }: Origin = {},
): (host: Machine) => Promise<void> {
  const { kit } = scene;
  const value = scene.newValue(choose(numbers), addsBatch ? FIRST_BATCH : undefined);
  const rank = kit.isVersioned || isSet(kit.rule) ? 0 : choose([0, 1, 1, 2, 3]);
  const ttlMs = lifetimeMs ?? choose([10_000, 30_000, ...Array<number>(8).fill(HOUR_MS)]);
  const fields = copied.length > 0 ? workersOf([...copied, value]) : kit.fieldsOf(value, rank);
  const given = { ...(base ?? { name }), ...fields } as GivenContact;

  async function register(host: Machine): Promise<void> {
    const known = scene.registrationOf(host, name);
    if (known?.isBusy || known?.isClaim || host.stoppedAt <= scene.now || host.process.isPaused) return;
    const from = scene.now;
    const old = known?.entry;
    const values = old !== undefined && kit.rule === 'set' ? [...old.values, ...copied, value] : [value];
    const never = { sureAt: Infinity, endingAt: Infinity, endedAt: Infinity, calledAt: Infinity };
    const next: Entry<Machine> = { host, values, rank, ttlMs, from, ...never };
    // The arbiter also decides between a process's registration and its next one.
    const isTieLost = kit.rule === 'greatest' && old?.rank === rank && (old.values[0] as number) > value;
    const entry = old !== undefined && !kit.isVersioned && (old.rank > rank || isTieLost) ? old : next;
    const registration: Registration = Object.assign(known ?? { name, host, wasDisplaced: false }, {
      entry,
      isBusy: true,
    });
    if (entry === next) scene.entriesOf(name).push(entry);
    entry.ttlMs = Math.max(entry.ttlMs, ttlMs);
    const { calledAt } = entry;
    entry.calledAt = Infinity;
    scene.wroteAt = from;
    scene.registrations.add(registration);
    const details = `${kit.isVersioned || isSet(kit.rule) ? '' : `, rank ${rank}`}${ttlMs < HOUR_MS ? `, ttlMs ${ttlMs}` : ''}`;
    scene.note(host, `registers ${name} ${value}${details}${base ? ', in a copy of its first contact' : ''}`);
    for (let i = 0; i < BULK && scene.history.hasBulk; i++)
      host.node.register({ name: `${i} of ${host.slot}`, ...kit.fieldsOf(value, rank) }).catch(() => {});
    if (scene.history.isPrefixed) host.node.register({ name: `signed/${host.slot}` }).catch(() => {});
    let code: string | undefined;
    const isOutdated = scene.isStrict(host) && entry !== next;
    const result = await host.node.register(given, { ttlMs }).catch((error) => {
      code = error.code;
      if (!isOutdated || code !== 'ERR_SUPERSEDED')
        checkRejection(scene, host, `register ${name}`, from, error);
    });
    if (host.stoppedAt <= scene.now) return;
    registration.isBusy = false;
    entry.calledAt = scene.wroteAt = scene.now;
    if (isOutdated && result) scene.fail('an outdated update resolves', host, `${name} ${value}`);
    // A strict node undoes an update that is refused.
    if (old !== undefined && scene.isStrict(host) && !result && code !== 'ERR_UNCONFIRMED') {
      if (entry === old) entry.calledAt = calledAt;
      else end(scene, entry);
      registration.entry = old;
      return;
    }
    if (old !== undefined && old !== entry) end(scene, old);
    // A failed call undoes a new registration, and keeps a changed or unconfirmed one.
    if (!result && old === undefined && code !== 'ERR_UNCONFIRMED') {
      scene.registrations.delete(registration);
      return end(scene, entry);
    }
    entry.sureAt = Math.min(entry.sureAt, scene.now);
    if (!result) return;
    entry.isAcknowledged = scene.isStrict(host);
    registration.lastCall = { given, result };
    scene.note(host, `register ${name} ${value} gives ${kit.valuesOf(result)}, rank ${kit.rankOf(result)}`);
    checkStored(scene, name, entry, from);
    checkRegistered(scene, name, entry, from, result);
  }
  return (host) => scene.call(host, `register ${name}`, () => register(host));
}

/** Whether another process has ever had a version that the arbiter might prefer to one of this rank. */
function hasRival(scene: FindScene, { name, host }: Registration, rank: number): boolean {
  const mayWin = (one: Entry) => one.rank >= rank || (one.sureAt === Infinity && one.endedAt === Infinity);
  return !isSet(scene.kit.rule) && scene.entriesOf(name).some((one) => one.host !== host && mayWin(one));
}

type Argument = 'name' | 'contact' | 'given object';

function unregister(scene: FindScene, registration: Registration, by: Argument): Promise<void> {
  const { name, host } = registration;
  return scene.call(host, `unregister ${name}`, async () => {
    if (!idle(scene).includes(registration)) return;
    const { entry } = registration;
    const contact = {
      name: undefined,
      contact: registration.contact,
      'given object': registration.lastCall?.given,
    }[by];
    const from = scene.now;
    scene.note(host, `unregisters ${name} ${entry.values}${contact ? ` by its ${by}` : ''}`);
    registration.isBusy = true;
    entry.endingAt = scene.wroteAt = from;
    const hasEnded = await host.node
      .unregister(contact ?? { name })
      .catch((error) => checkRejection(scene, host, `unregister ${name}`, from, error));
    if (host.stoppedAt <= scene.now) return;
    registration.isBusy = false;
    if (hasEnded === false) {
      scene.note(host, `keeps ${name}: the arbiter prefers another contact`);
      entry.endingAt = Infinity;
      if (by === 'given object' && !hasRival(scene, registration, entry.rank))
        scene.fail('unregister refuses the registered object', host, `${name} ${entry.values}`);
    } else {
      if (hasEnded) checkWithdrawn(scene, name, entry, from);
      entry.endedAt = from;
      scene.registrations.delete(registration);
    }
  });
}

function idle({ registrations }: FindScene): Registration[] {
  return [...registrations].filter(({ host, isBusy }) => !isBusy && !host.process.isPaused);
}

export function hostsOf({ registrations }: FindScene, name: string): Machine[] {
  return [...registrations].filter((one) => one.name === name).map(({ host }) => host);
}

/** The name with the fewest hosts. */
export function quietestName(scene: FindScene): string {
  return names.reduce((a, b) => (hostsOf(scene, b).length < hostsOf(scene, a).length ? b : a));
}

/** Waits for the call, and a moment more. Resolves to false if it hangs. */
async function completes(scene: FindScene, call: Promise<void>): Promise<boolean> {
  const hasEnded = await Promise.race([call.then(() => true), scene.sleep(5_000).then(() => false)]);
  await scene.sleep(1_000);
  return hasEnded;
}

export const operations: Record<Operation, Action> = {
  register(scene, choose) {
    const host = choose(scene.timeline.running);
    if (host !== undefined) void registering(scene, choose, choose(names))(host);
  },

  change(scene, choose) {
    const old = choose(idle(scene));
    if (old !== undefined) void registering(scene, choose, old.name)(old.host);
  },

  /** Another host registers the name. Then the old host may unregister it. */
  move(scene, choose) {
    const old = choose(idle(scene));
    const host = choose(scene.timeline.running.filter((one) => one !== old?.host));
    if (old === undefined || host === undefined) return;
    const isReleased = choose([true, true, false]);
    void registering(
      scene,
      choose,
      old.name,
    )(host).then(async () => {
      if (isReleased) await unregister(scene, old, 'name');
    });
  },

  race(scene, choose) {
    const name = choose(names);
    for (const host of new Set(
      Array.from({ length: choose([2, 2, 3]) }, () => choose(scene.timeline.running)),
    ))
      if (host !== undefined) void registering(scene, choose, name)(host);
  },

  /** Many hosts add to one set, so that a find meets hosts before it meets holders. */
  crowd(scene, choose) {
    const name = choose(names);
    for (const host of new Set(Array.from({ length: 8 }, () => choose(scene.timeline.running))))
      if (host !== undefined) void registering(scene, choose, name)(host);
  },

  /** Hosts add a batch each to a large set, at once or in turn. */
  async fill(scene, choose) {
    const [name, gapMs] = [choose(names.slice(0, 2)), choose([0, 0, 20, 1_000])];
    for (const host of some(choose, scene.timeline.running, choose([6, 8, MAX_BATCHES]))) {
      const entries = scene.entriesOf(name).filter(({ values }) => values.some(isBatch));
      if (new Set(entries.flatMap(({ values }) => values.filter(isBatch))).size >= MAX_BATCHES) return;
      void registering(scene, choose, name, { addsBatch: true })(host);
      await scene.sleep(gapMs);
    }
  },

  /** One of the hosts of a set that has merged registers all of its members, and one more. Then it may leave. */
  cover(scene, choose) {
    const settled = idle(scene).filter(({ entry }) => entry.sureAt < scene.now - SLACK_MS);
    const own = choose(
      settled.filter((one) => settled.some((other) => other !== one && other.name === one.name)),
    );
    if (own === undefined) return;
    const { name, host } = own;
    const members = scene.entriesOf(name).flatMap(({ values }) => values);
    const [register, isLeaving] = [
      registering(scene, choose, name, { copied: [...new Set(members)] }),
      choose([true, false]),
    ];
    scene.during(async () => {
      await register(host);
      await scene.sleep(2 * SLACK_MS);
      if (isLeaving) await unregister(scene, own, 'name');
    });
  },

  unregister(scene, choose) {
    const registration = choose(idle(scene));
    if (registration !== undefined)
      void unregister(scene, registration, choose<Argument>(['name', 'name', 'contact']));
  },

  /** A host gives one object to `register` and to `unregister`, twice. */
  async toggle(scene, choose) {
    const name = choose(names);
    const host = choose(scene.timeline.running.filter((one) => !scene.registrationOf(one, name)));
    if (host === undefined) return;
    const register = registering(scene, choose, name);
    for (let round = 0; round < 2 && !scene.registrationOf(host, name); round++) {
      const own = (await completes(scene, register(host))) && scene.registrationOf(host, name);
      if (!own || !(await completes(scene, unregister(scene, own, 'given object')))) return;
    }
  },

  /** The only host of a name keeps the first result of `register`, and registers copies of it with new data. */
  async 'update copies'(scene, choose) {
    const { kit, timeline } = scene;
    // The contact of a host that only dials has the relays of its time.
    const [name, host] = [quietestName(scene), choose(timeline.running.filter((one) => !one.isClientOnly))];
    if (host === undefined || !kit.isVersioned || hostsOf(scene, name).length > 0) return;
    await completes(scene, registering(scene, choose, name)(host));
    const own = scene.registrationOf(host, name);
    const base = own?.lastCall?.result;
    if (own === undefined || base === undefined) return;
    for (let round = 0; round < 3 && !hasRival(scene, own, kit.rankOf(base)); round++)
      if (!(await completes(scene, registering(scene, choose, name, { base })(host)))) return;
  },

  /**
   * A host keeps updating a name, which has a second host if it is a set. Other nodes find it just before, so that their requests
   * and the holders' checks cross the announces. They find it again once the update must have reached them.
   */
  async 'update while read'(scene, choose) {
    const [name, nodes] = [choose(names), some(choose, scene.timeline.running, 4)];
    const [host, other] = nodes;
    if (host === undefined || other === undefined) return;
    const findAtAll = async (asked: Asked, gapsMs: number[]) => {
      for (const one of nodes.filter((node) => scene.timeline.running.includes(node))) {
        void scene.call(one, `find ${name}`, () => find(scene, one, name, asked));
        await scene.sleep(choose(gapsMs));
      }
    };
    if (isSet(scene.kit.rule)) await completes(scene, registering(scene, choose, name)(other));
    for (let round = 0; round < 8; round++) {
      const update = registering(scene, choose, name);
      const updating = scene.sleep(choose([0, 1, 3, 10, 15, 20, 30])).then(() => update(host));
      await findAtAll({ maxAgeMs: choose([0, 5_000]), agree: 2 }, [0, 1, 3]);
      if (!(await completes(scene, updating))) return;
      await scene.sleep(100);
      await findAtAll({}, [0]);
    }
  },

  /** An application reports holders as unreachable, and finds their name. That is no fault, so it excuses nothing. */
  async 'report nodes'(scene, choose) {
    const { timeline } = scene;
    const [finder, name] = [choose(timeline.running), choose(names)];
    if (finder === undefined) return;
    const holders = timeline.holdersOf(name, scene.now).slice(0, choose([1, 3, Infinity]));
    scene.note(finder, `reports nodes ${holders.map(({ slot }) => slot)} as unreachable`);
    for (const { node } of holders) finder.node.unreachable(node.contact);
    await scene.sleep(choose([0, 0, 10, 1_000]));
    if (timeline.running.includes(finder))
      void scene.call(finder, `find ${name}`, () => find(scene, finder, name, { fresh: true }));
  },

  /** A call to the entity has failed, so the caller reports the contact and asks again. */
  unreachable(scene, choose) {
    const [finder, name] = [choose(scene.timeline.running), choose([...scene.registrations])?.name];
    if (finder === undefined || name === undefined) return;
    const asked = choose([{}, { fresh: true }]);
    void scene.call(finder, `find ${name}`, async () => {
      const contact = await find(scene, finder, name, {});
      if (contact === undefined || !scene.timeline.running.includes(finder)) return;
      scene.note(finder, `reports ${name} ${scene.kit.valuesOf(contact)} as unreachable`);
      finder.insistedAt = finder.reportedAt = scene.now;
      finder.node.unreachable(contact);
      await find(scene, finder, name, asked);
    });
  },
};
