// The calls of the hosts' programs. Each result is judged at the moment at which the program gets it.

import { type ClaimResult, type Contact, DisgoverError } from '../../../src/index.js';
import type { Choose } from '../../support/choose.js';
import { type Claim, isOwner, isRunning } from './facts.js';
import { REJOIN_MS, SETTLE_MS } from './model.js';
import type { Actor, Machine, OwnerScene } from './scene.js';

/** A claim that waits for no host takes a few round trips. One that does takes `deadAfterMs`. */
export const AT_ONCE_MS = 2_000;

export type Terms = Pick<Claim, 'leaseMs' | 'ttlMs'>;

interface Data {
  readonly value: number;
}

const valueIn = (contact: Contact | undefined) => (contact?.data as Data | undefined)?.value;

export function termsOf({ history }: OwnerScene, choose: Choose): Terms {
  const leases = [{ leaseMs: 2_000 }, { leaseMs: 5_000 }, { leaseMs: 5_000 }, { leaseMs: 13_000 }, {}];
  return choose<Terms>(history.hasLeases ? leases : [{}, {}, {}, {}, {}, {}, {}, { ttlMs: 20_000 }]);
}

/** Whether the program may call now: it runs, and has no call for the name under way. */
function canCall(scene: OwnerScene, machine: Machine, name: string): boolean {
  return !machine.calling.has(name) && scene.callers.includes(machine);
}

/** Resolves to nothing if the call rejects, or if its process has stopped meanwhile. */
async function attempt<Result>(
  scene: OwnerScene,
  machine: Machine,
  verb: 'claim' | 'find' | 'update' | 'release',
  name: string,
  call: () => Promise<Result>,
): Promise<{ result: Result } | undefined> {
  const from = scene.now;
  machine.calling.add(name);
  try {
    const result = await call();
    return isRunning(machine) ? { result } : undefined;
  } catch (error) {
    if (!(error instanceof DisgoverError)) throw error;
    if (!isRunning(machine)) return undefined;
    const text = `${verb} ${name} rejects: ${error.code}, ${error.message}`;
    const mayBeOutdated = verb !== 'find' && scene.model.mayBeOutdated(name);
    if (scene.model.mustAnswer(name, from) && !mayBeOutdated)
      scene.fail(`a ${verb} rejects in a calm group`, machine, text);
    else scene.trace(machine, text);
    return undefined;
  } finally {
    machine.calling.delete(name);
  }
}

/** Claims the name, and starts its actor if the claim wins. Resolves to nothing if the host made no call. */
export async function claim(
  scene: OwnerScene,
  machine: Machine,
  name: string,
  terms: Terms,
): Promise<Claim | undefined> {
  const { model } = scene;
  const isOwn = model.claimsOf(name).some((other) => other.host === machine && isOwner(other));
  if (isOwn || !canCall(scene, machine, name)) return undefined;
  const own: Claim = {
    name,
    value: scene.newValue(),
    host: machine,
    ...terms,
    calledAt: scene.now,
    wonAt: Infinity,
    endedAt: Infinity,
    copies: scene.history.replicas,
    lostHolders: new Set(),
  };
  model.add(own);
  scene.trace(machine, `claims ${name} ${own.value} ${JSON.stringify(terms)}`);
  const call = () => machine.node.claim({ name, data: { value: own.value } }, terms);
  const { result } = (await attempt(scene, machine, 'claim', name, call)) ?? {};
  if (result !== undefined) scene.count(model.mustLose(own));
  if (result?.isMine && !result.lost.aborted) startActor(scene, machine, own, result);
  else {
    own.endedAt = Math.min(own.endedAt, scene.now);
    if (result?.isMine === false) checkDefeat(scene, own, valueIn(result.contact));
  }
  return own;
}

function checkDefeat(
  scene: OwnerScene,
  { name, value, host, calledAt }: Claim,
  winnerValue: number | undefined,
): void {
  const { model } = scene;
  scene.trace(host, `claim ${name} ${value} loses to ${winnerValue}`);
  const winner = model.claimsOf(name).find((other) => other.value === winnerValue);
  const hasEnded = winner === undefined || winner.endedAt < calledAt - REJOIN_MS;
  if (hasEnded && model.mustAnswer(name, calledAt))
    scene.fail('a claim loses to an ended owner', host, `${name} ${value} loses to ${winnerValue}`);
}

function startActor(scene: OwnerScene, machine: Machine, own: Claim, won: ClaimResult): void {
  const { model } = scene;
  const { name, value } = own;
  own.wonAt = scene.now;
  scene.trace(machine, `wins ${scene.describe(own)}`);
  const wrong = model.judgeWin(own);
  if (wrong) scene.fail(wrong.broken, machine, `wins ${name} ${value} beside ${scene.describe(wrong.owner)}`);
  const actor: Actor = {
    claim: own,
    machine,
    lost: won.lost,
    stillOwns: won.stillOwns,
    update: () => won.update({ value }),
    release: won.release,
  };
  scene.actors.add(actor);
  won.lost.addEventListener('abort', () => {
    if (!scene.actors.has(actor)) return;
    scene.trace(machine, `has lost ${name} ${value}: ${won.lost.reason?.message}`);
    const broken = model.judgeLoss(own);
    if (broken) scene.fail(broken, machine, `${scene.describe(own)}: ${won.lost.reason?.message}`);
    stopActor(scene, actor);
  });
}

export function stopActor(scene: OwnerScene, actor: Actor): void {
  scene.actors.delete(actor);
  actor.claim.endedAt = scene.now;
}

/** Resolves to nothing if the host made no call, or if the call rejected. */
export async function find(
  scene: OwnerScene,
  machine: Machine,
  name: string,
  isFresh: boolean,
): Promise<{ value: number | undefined } | undefined> {
  if (!canCall(scene, machine, name)) return undefined;
  const { model } = scene;
  const from = scene.now;
  const answer = await attempt(scene, machine, 'find', name, () =>
    machine.node.find({ name }, { fresh: isFresh }),
  );
  if (answer === undefined) return undefined;
  const value = valueIn(answer.result);
  const owner = model.ownerToFind(name, machine, from, isFresh);
  const text = `${isFresh ? 'fresh ' : ''}find ${name} gives ${value}`;
  scene.trace(machine, text);
  scene.count(owner !== undefined);
  if (owner === undefined || value === owner.value) return { value };
  if (value === undefined)
    scene.fail('a living actor is missed', machine, `${text}, not ${scene.describe(owner)}`);
  else if (isFresh && model.isConfirmable(owner, from))
    scene.fail('an ended owner hides a living one', machine, `${text}, not ${scene.describe(owner)}`);
  return { value };
}

/** Announces the contact again. All checks of its claim go on. */
export async function update(scene: OwnerScene, actor: Actor): Promise<void> {
  const { machine, claim } = actor;
  if (!canCall(scene, machine, claim.name)) return;
  scene.trace(machine, `updates ${claim.name} ${claim.value}`);
  await attempt(scene, machine, 'update', claim.name, actor.update);
}

/** Stops the actor and releases its name. Then `next`, if given, finds the name and claims it. */
export async function passivate(
  scene: OwnerScene,
  actor: Actor,
  next?: Machine,
  terms: Terms = {},
): Promise<void> {
  const { model } = scene;
  const { machine, claim: ended } = actor;
  const { name } = ended;
  if (!scene.actors.has(actor) || !canCall(scene, machine, name)) return;
  const text = `the release of ${scene.describe(ended)}`;
  const wasQuiet = model.isQuiet();
  const mustBeFree = (own?: Claim) => wasQuiet && model.isQuiet() && model.leavesNameFree(ended, own);
  scene.trace(machine, `releases ${name} ${ended.value}`);
  stopActor(scene, actor);
  const released = await attempt(scene, machine, 'release', name, actor.release);
  if (released === undefined) return;
  if (mustBeFree() && !(released.result && actor.lost.aborted))
    scene.fail('a release does not end its claim', machine, text);

  if (next === undefined) return;
  // These are calls of the next host, so the history does not wait for them if it is killed.
  scene.call(next, async () => {
    const found = await find(scene, next, name, true);
    if (found?.value !== undefined && mustBeFree())
      scene.fail('a released name is found', next, `finds ${found.value} after ${text}`);

    const own = await claim(scene, next, name, terms);
    if (own === undefined || !mustBeFree(own) || model.mayBeOutdated(name)) return;
    if (looksLikeMinority(scene, own.calledAt)) return;
    scene.count(true);
    if (own.wonAt - own.calledAt > AT_ONCE_MS)
      scene.fail('a released name is not won at once', next, `claim ${own.value} after ${text}`);
  });
}

/** Whether half of the nodes have just crashed without a proof. The others cannot tell that from a partition, and must wait. */
function looksLikeMinority({ network, machines, running }: OwnerScene, at: number): boolean {
  const crashed = machines.filter(({ hasCrashed, stoppedAt }) => hasCrashed && stoppedAt > at - SETTLE_MS);
  return network.closedPorts !== 'refused' && crashed.length >= running.length;
}
