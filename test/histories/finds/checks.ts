// Compares finds, the results of `register` and `displaced` events with the model.

import { type ClaimResult, type Contact, DisgoverError } from '../../../src/index.ts';
import type { Choose } from '../../support/choose.ts';
import { BULK, names } from './history.ts';
import {
  beats,
  type Entry,
  expected,
  faultOf,
  hasOneOutcome,
  isBarred,
  isSet,
  isStricter,
  MAX_AGE_MS,
  NOTICE_MS,
  SLACK_MS,
  type View,
} from './model.ts';
import type { FindScene, Reading, Registration } from './scene.ts';
import { isExpectedBack, isSeenToRefuse, noticeMsOf, searchMsOf, signOfEnd } from './soundness.ts';
import type { Machine } from './timeline.ts';

export interface Asked {
  readonly fresh?: boolean;
  readonly alive?: boolean;
  readonly maxAgeMs?: number;
  readonly timeoutMs?: number;
  readonly agree?: number;
}

/** A denial in the first seconds of a process counts as silence. */
const YOUNG_PROCESS_MS = 10_000;
/** A host that only fails to respond is given up this long after a find has first asked it. */
const GIVING_UP_MS = 45_000;
/** For this long after a first report, a find returns a contact only if its host confirms it. */
const REPORTED_MS = 5_000;
/** In a calm network, a watch is at most this far behind. */
const WATCH_MS = 3_000;
const ways: Asked[] = [
  {},
  {},
  {},
  { fresh: true },
  { alive: true },
  { maxAgeMs: 5_000 },
  { fresh: true, timeoutMs: 50 },
];

function viewOf(scene: FindScene, finder: Machine, name: string, from: number, asked: Asked): View<Machine> {
  const { timeline, history } = scene;
  const isCalm = timeline.isCalm(from);
  const isSteady = isCalm || timeline.isSteady(finder, from);
  const maxAgeMs = asked.maxAgeMs ?? (asked.fresh ? 0 : MAX_AGE_MS);
  return {
    from,
    to: scene.now,
    // During faults, and across bridges, only the 30 s are promised.
    maxAgeMs: isCalm && !history.isMixed ? maxAgeMs : MAX_AGE_MS,
    isAlive: asked.alive === true,
    isCalm,
    noticeMs: Infinity,
    signOfEnd: (entry) => signOfEnd(scene, entry, from),
    reaches: (host) => isSteady && timeline.haveReached(finder, host, from),
    // A relay's empty answer is silence, so a host that only dials denies nothing.
    isDenied: ({ host }) =>
      !host.isClientOnly &&
      timeline.up.some(
        (one) =>
          one.address === host.address &&
          timeline.haveReached(finder, one, from - (one === host ? 0 : YOUNG_PROCESS_MS)),
      ),
    isGivenUp: ({ host, values }) => {
      if (!host.hasEnded) return false;
      if (isSeenToRefuse(scene, finder, host, from)) return true;
      const wasAsked = ({ values: found, at }: (typeof scene.sightings)[number]) =>
        timeline.wasCalm(at, from) &&
        at < from - GIVING_UP_MS &&
        values.every((value) => found.includes(value));
      const refuses = !host.isClientOnly && scene.network.closedPorts === 'refused';
      return isCalm
        ? refuses || scene.sightings.some(wasAsked)
        : refuses && timeline.hasOnlyOne('start', from);
    },
    isExpectedBack: () => false,
    // Holders share a transport with the host. Only a rival host can name a contact that it cannot dial.
    isTrusted: ({ host }) =>
      !timeline.canDial(finder, host) &&
      scene.entriesOf(name).some((rival) => !timeline.canDial(rival.host, host)),
    isHandedOver: (entry) => timeline.isGentle(entry.from),
    hasSurvived: (entry) => timeline.hasKeptCopies(entry.from, entry.host, scene.now),
    wasFoundWith: (entry, other) =>
      scene.sightings.some(
        ({ values, at }) =>
          Math.max(entry.sureAt, other.sureAt) < at &&
          at < from - MAX_AGE_MS &&
          [...entry.values, ...other.values].every((value) => values.includes(value)) &&
          timeline.hasKeptCopies(at, entry.host),
      ),
  };
}

/** The view of a find or a watch, which notices keep fresh. */
function withNotices(
  scene: FindScene,
  finder: Machine,
  name: string,
  view: View<Machine>,
  extraMs = 0,
): View<Machine> {
  const noticeMs = noticeMsOf(scene, finder, name, view.from) + extraMs;
  if (noticeMs === Infinity) return view;
  // `alive` may leave out a slow host, and so may a reader that has just reported a contact as unreachable.
  const hasReported = view.from < (finder.reportedAt ?? -Infinity) + REPORTED_MS;
  if (noticeMs > NOTICE_MS && (view.isAlive || hasReported)) return { ...view, noticeMs };
  return { ...view, noticeMs, reaches: ({ stoppedAt }) => stoppedAt > scene.now };
}

function describe(scene: FindScene, { host, values, rank, from, endedAt }: Entry<Machine>): string {
  const end = endedAt === Infinity ? 'now' : scene.secondsOf(endedAt);
  return `${values} (node ${host.slot}, rank ${rank}, ${scene.secondsOf(from)} to ${end})`;
}

function compare(
  scene: FindScene,
  machine: Machine,
  call: string,
  entries: readonly Entry<Machine>[],
  view: View<Machine>,
  contact: Contact | undefined,
  promptView = view,
): void {
  const { kit } = scene;
  const values = contact && kit.valuesOf(contact);
  for (const value of values ?? []) scene.found.add(value);
  if (values && call.startsWith('find') && (view.isCalm || call.includes('fresh')))
    scene.sightings.push({ values, at: view.from });
  if (values && kit.rule === 'set with leases') checkParts(scene, machine, call, entries, values);
  const lenient = expected(kit.rule, entries, view);
  const want = promptView === view ? lenient : expected(kit.rule, entries, promptView);
  const fault = faultOf(entries, want, values);
  // A miss of an id that no host has ever had proves little.
  if (entries.length > 0) scene.count(hasOneOutcome(kit.rule, want), isStricter(want, lenient));
  if (fault === undefined && !scene.isTraced) return;
  const least = isSet(kit.rule) ? `at least [${[...new Set([...want.must, ...want.kept])]}] of` : 'one of';
  const text = `${call} gives ${values ?? 'undefined'}; allowed: ${least} [${want.may}]${want.canMiss ? ' or a miss' : ''}`;
  if (fault === undefined) return scene.trace(machine, text);
  const [verb = ''] = call.split(' ');
  const isOnlyLate = faultOf(entries, lenient, values) === undefined;
  const when = isOnlyLate ? ', although all is sound' : view.isCalm ? '' : ', during faults';
  const kind = `${/find|ping/.test(verb) ? '' : `${verb}: `}${fault}${when}`;
  scene.fail(kind, machine, `${text}. Entries: ${entries.map((one) => describe(scene, one)).join(', ')}`);
}

/** A set with leases has one part of each host. Across a bridge it may have two, since no holder knows the hosts of both sides. */
function checkParts(
  scene: FindScene,
  machine: Machine,
  call: string,
  entries: readonly Entry<Machine>[],
  values: readonly number[],
): void {
  const hosts = values.flatMap((value) => entries.find((one) => one.values.includes(value))?.host ?? []);
  if (!scene.history.isMixed && new Set(hosts).size < hosts.length)
    scene.fail('two parts of one host', machine, `${call} gives ${values}`);
}

/** Fails if a set without leases lacks members that it had `before`. */
export function checkKept(
  scene: FindScene,
  machine: Machine,
  call: string,
  before: Contact | undefined,
  after: Contact | undefined,
): void {
  const [had = [], has = []] = [before, after].map((contact) => contact && scene.kit.valuesOf(contact));
  const lost = had.filter((value) => !has.includes(value) && !has.includes(-value));
  if (scene.kit.rule === 'set' && lost.some((value) => value > 0))
    scene.fail('set shrinks', machine, `${call} gives ${has}, and has lost ${lost}`);
}

/** A reader's set only grows, during faults too, while one of its hosts stays and no fault can have destroyed its copies. */
export function checkGrowth(
  scene: FindScene,
  machine: Machine,
  call: string,
  last: Reading | undefined,
  contact: Contact,
): void {
  if (last === undefined) return;
  const had = scene.kit.valuesOf(last.contact);
  const keepsSet = ({ host, values, from, sureAt, endingAt, ttlMs }: Entry<Machine>) =>
    sureAt < last.at &&
    values.every((value) => had.includes(value)) &&
    Math.min(endingAt, from + ttlMs) > scene.now &&
    scene.timeline.hasKeptCopies(last.at, host);
  if (scene.entriesOf(last.name).some(keepsSet)) checkKept(scene, machine, call, last.contact, contact);
}

/** A call may reject with a `DisgoverError`, but not in a calm network. A find also bears one silent node. */
export function checkRejection(
  scene: FindScene,
  machine: Machine,
  call: string,
  from: number,
  error: unknown,
): void {
  if (!(error instanceof DisgoverError)) throw error;
  if (machine.stoppedAt <= scene.now) return;
  const text = `${call} rejects: ${error.code}, ${error.message}`;
  const { timeline } = scene;
  // Client-only nodes hold nothing, so the last listening node is alone. Without `expect: 1`, it must not report a miss.
  const isAlone = timeline.up.every((one) => one === machine || one.isClientOnly);
  const lacksKeeper = timeline.up.filter((one) => timeline.isSeed(one)).length < scene.history.seeds;
  if (call.startsWith('claim') && lacksKeeper) scene.trace(machine, text);
  else if (isAlone && ['ERR_NO_NODES', 'ERR_UNCONFIRMED'].includes(error.code)) scene.trace(machine, text);
  else if (timeline.isCalm(from) || (call.startsWith('find') && timeline.lacksOnlyOne(machine, from)))
    scene.fail('rejection', machine, text);
  else scene.trace(machine, text);
}

/** Finds the name, and checks the result. */
export async function find(
  scene: FindScene,
  finder: Machine,
  name: string,
  asked: Asked,
): Promise<Contact | undefined> {
  const from = scene.now;
  const call = `find ${name} ${JSON.stringify(asked)}`;
  if (Object.keys(asked).length > 0) finder.insistedAt = from;
  let contact: Contact | undefined;
  try {
    contact = await finder.node.find({ name }, asked);
  } catch (error) {
    if (asked.timeoutMs === undefined) checkRejection(scene, finder, call, from, error);
    return undefined;
  }
  if (finder.stoppedAt <= scene.now) return contact;
  const view = {
    ...viewOf(scene, finder, name, from, asked),
    isExpectedBack: (entry: Entry<Machine>) => isExpectedBack(scene, finder, entry, from),
  };
  compare(scene, finder, call, scene.entriesOf(name), view, contact, withNotices(scene, finder, name, view));
  if (contact === undefined) return undefined;
  const last = scene.readings.findLast((one) => one.machine === finder && one.name === name && one.at < from);
  checkGrowth(scene, finder, call, last, contact);
  scene.readings.push({ machine: finder, name, contact, at: scene.now });
  return contact;
}

/** A host's answer to a ping is as true as a find, also if it is the contact of a rival. */
async function ping(scene: FindScene, asker: Machine, { name, host, entry }: Registration): Promise<void> {
  const { rule } = scene.kit;
  // A ping rejects a signed version that is older than a known one.
  if (host.isClientOnly || !scene.timeline.canDial(asker, host) || isSet(rule) || rule === 'signed') return;
  const from = scene.now;
  const call = `ping ${name} at node ${host.slot}`;
  const contact = await asker.node
    .ping({ name, transport: host.node.contact.transport })
    .catch((error) => checkRejection(scene, asker, call, from, error));
  if (!contact || scene.kit.valuesOf(contact)[0] === entry.values[0]) return;
  compare(scene, asker, call, scene.entriesOf(name), viewOf(scene, asker, name, from, {}), contact);
}

/** Compares the last value of each watch whose node has been in the network for 30 s, or has sound links and holders. */
export function checkWatches(scene: FindScene): void {
  const { timeline, now, history } = scene;
  for (const { machine, name, from, last } of scene.watches) {
    if (!timeline.running.includes(machine)) continue;
    const maxAgeMs = history.isMixed ? MAX_AGE_MS : WATCH_MS;
    const view = viewOf(scene, machine, name, now, { alive: true, maxAgeMs });
    const promptView = withNotices(scene, machine, name, view, searchMsOf(scene));
    if (promptView === view && !view.isCalm && !timeline.isSteady(machine, now)) continue;
    if (last !== undefined)
      compare(scene, machine, `watch ${name}`, scene.entriesOf(name), view, last.contact, promptView);
    else if (view.isCalm && from < now - WATCH_MS) scene.fail('watch without a value', machine, name);
  }
}

/**
 * A claim never wins beside another. In a calm network, it wins only if no living host has the id, and a loser gets a
 * value that a find may.
 */
export function checkClaimed(scene: FindScene, own: Registration, from: number, result: ClaimResult): void {
  const { name, host, entry } = own;
  const rivals = [...scene.registrations].filter((one) => one !== own && one.name === name);
  const claimant = rivals.find((one) => !one.host.process.isPaused && one.stillOwns?.());
  if (result.stillOwns() && claimant !== undefined)
    scene.fail('two owners', host, `${name} ${describe(scene, claimant.entry)}`);
  const view = viewOf(scene, host, name, from, { fresh: true, alive: true });
  if (!view.isCalm) return;
  const others = scene.entriesOf(name).filter((other) => other !== entry);
  // A `register` asks no one, so it may race with the claim.
  const isOwner = ({ isClaim, entry: other }: Registration) =>
    other.endingAt === Infinity &&
    other.sureAt <= (isClaim ? scene.now : from - SLACK_MS) &&
    (isClaim || !isBarred(scene.kit.rule, other, others, view));
  const owner = rivals.find(isOwner);
  if (result.isMine && owner !== undefined)
    scene.fail('claim wins against a living host', host, `${name} ${describe(scene, owner.entry)}`);
  if (result.isMine) return;
  const mayHaveWon = others.some((one) => one.calledAt >= from - SLACK_MS && !one.isClaim);
  if (scene.found.has(entry.values[0] as number) && !mayHaveWon) scene.fail('loser was found', host, name);
  compare(scene, host, `claim ${name}`, others, view, result.contact);
}

/** Finds after a step. They are few, because a find also mends the copies that it meets. */
export function probe(scene: FindScene, choose: Choose): void {
  checkWatches(scene);
  for (let left = choose([0, 1, 2, 4]); left > 0; left--) {
    const [finder, name, asked] = [choose(scene.timeline.running), choose(names), choose(ways)];
    if (finder === undefined) continue;
    for (let i = 0; i < BULK && scene.history.hasBulk && left === 4; i++)
      finder.node.find({ name: `${i} of 0` }).catch(() => {});
    void scene.call(finder, `find ${name}`, () => find(scene, finder, name, asked));
  }
}

/** In a calm network, `register` resolves to what a find gives once the host's own entry counts. */
export function checkRegistered(
  scene: FindScene,
  name: string,
  own: Entry<Machine>,
  from: number,
  result: Contact,
): void {
  const { kit } = scene;
  const { host } = own;
  const view = viewOf(scene, host, name, from, {});
  if (!view.isCalm) return;
  const others = scene.entriesOf(name).filter((entry) => entry.host !== host);
  const earlier = scene.entriesOf(name).filter((entry) => entry.host === host && entry !== own);
  const entries = [
    ...others,
    ...earlier.map((entry) => (kit.rule === 'set' ? entry : { ...entry, ttlMs: -Infinity })),
    { ...own, sureAt: -Infinity },
  ];
  // The merges that the host's earlier entries met are left to the finds.
  compare(
    scene,
    host,
    `register ${name}`,
    entries,
    { ...view, isHandedOver: () => false, hasSurvived: () => false, wasFoundWith: () => false },
    result,
  );
  const isAlone = others.every(({ sureAt, endedAt }) => Math.min(sureAt, endedAt) < from - SLACK_MS);
  if (!kit.isVersioned || !isAlone || kit.valuesOf(result)[0] === own.values[0]) return;
  scene.fail(
    'register: version does not follow',
    host,
    `${describe(scene, own)} loses to ${kit.valuesOf(result)}`,
  );
}

/** Each `displaced` needs a rival at another host. A rival that had long ended counts only during faults. */
export function checkDisplacements(scene: FindScene): void {
  const { kit, timeline } = scene;
  for (const { name, host, own, at } of scene.displacements.splice(0)) {
    const entries = scene.entriesOf(name);
    const [value] = kit.valuesOf(own);
    const isRival = (rival: Entry<Machine>, entry: Entry<Machine>) => {
      if (rival.from > at || beats(kit.rule, entry, rival)) return false;
      if (kit.rule === 'signed') return rival.host !== host;
      const isLongGone =
        rival.endedAt < entry.from - MAX_AGE_MS - SLACK_MS && timeline.canDial(host, rival.host);
      return (
        rival.host !== host &&
        !timeline.isSameHost(rival.host, host) &&
        !(isLongGone && timeline.wasCalm(entry.from, at))
      );
    };
    const versions = entries.filter((entry) => entry.host === host && entry.values[0] === value);
    if (!isSet(kit.rule) && versions.some((entry) => entries.some((rival) => isRival(rival, entry))))
      continue;
    const all = entries.map((one) => describe(scene, one)).join(', ');
    scene.fail(
      'displaced without a rival',
      host,
      `${name} ${value} at ${scene.secondsOf(at)}. Entries: ${all}`,
    );
  }
}

/** The last fault is 60 s past, and the last write 30 s. */
export async function checkSettled(scene: FindScene, choose: Choose): Promise<void> {
  const { timeline, kit, history } = scene;
  const { running } = timeline;
  for (const { machine, text, from } of scene.calls)
    if (machine.stoppedAt === Infinity && from < scene.now - MAX_AGE_MS)
      scene.fail('call does not end', machine, text);
  checkWatches(scene);
  // Before the finds, which could tell a host of its rival.
  const settled = [...scene.registrations].filter(({ entry }) => entry.from < scene.now - MAX_AGE_MS);
  for (const { name, host, entry, wasDisplaced } of settled) {
    const winner = settled
      .filter((one) => one.name === name && beats(kit.rule, one.entry, entry))
      .sort((a, b) => a.entry.rank - b.entry.rank)
      .at(-1);
    if (winner === undefined || wasDisplaced) continue;
    // Holders refuse a signed version that is older than an ended one, so its rivals may never hear of it.
    if (kit.rule === 'signed' && scene.entriesOf(name).some(({ rank }) => rank > winner.entry.rank)) continue;
    scene.fail(
      'no displaced',
      host,
      `${name} ${describe(scene, entry)} lost to ${describe(scene, winner.entry)}`,
    );
  }
  if (choose([true, false])) for (const one of settled) await ping(scene, choose(running), one);
  for (const name of names.filter((one) => scene.entriesOf(one).length > 0)) {
    const some = new Set(Array.from({ length: 5 }, () => choose(running)));
    await Promise.all([...some].map((finder) => find(scene, finder, name, {})));
    const found = await Promise.all(running.map((finder) => find(scene, finder, name, { alive: true })));
    // The model allows either order of concurrent calls, but all nodes must take the same one.
    const values = new Set(found.map((contact) => contact && kit.valuesOf(contact)[0]));
    if (kit.rule === 'later wins a tie' && !history.isMixed && values.size > 1)
      scene.fail('nodes disagree', undefined, `${name} is ${[...values].join(' and ')}`);
  }
  // A registration that has been found again must hear of its next rival, too.
  const isAlone = (one: Registration) =>
    [...scene.registrations].every((other) => other === one || other.name !== one.name);
  const restored = settled.filter((one) => one.wasDisplaced && isAlone(one) && kit.rule !== 'signed');
  if (restored.length > 0) await scene.sleep(10_000);
  for (const one of restored) one.wasDisplaced = false;
}
