// Finds out where a call must go: to an actor of this host, or to another host.
//
// The owner that this host remembers is only a hint, and so is the one that a holder names. A hint counts if its node
// confirms the name, or if the caller can try it without harm. Otherwise a claim decides, which either meets the living
// owner or starts the actor here.

import type { Contact } from '../base/contracts/contact.js';
import { DisgoverError, quote, shown } from '../base/errors.js';
import { type Abortable, abortable, withTimeout } from '../base/runtime/abort.js';
import { LatestMap } from '../base/runtime/latest-map.js';
import { withResolvers } from '../base/runtime/with-resolvers.js';
import { isSameJson } from '../base/wire/json.js';
import type { Disgover } from '../node/disgover.js';
import type { Activations } from './activations.js';
import type { Settings } from './options.js';
import { HOST_PREFIX, type OtherHosts } from './other-hosts.js';

export interface LocatorDeps {
  readonly node: Disgover;
  readonly settings: Settings;
  readonly activations: Pick<Activations<unknown>, 'isRunning' | 'changeOf' | 'start' | 'takesActors'>;
  readonly otherHosts: OtherHosts;
}

/** Whether the caller accepts this hint without a confirmation, because it would notice a wrong one itself. */
export type MayTry = (hint: Contact) => boolean;

const REMEMBERED_OWNERS = 20_000;
const REMEMBERED_CLAIMS = 1_000;
/**
 * Only a claim starts the wait for a dead owner, so a late hint is given up. But a claim costs several times as much,
 * and in a busy group all hints are late. One claim starts that wait for all actors of the owner. So only one hint is
 * given up within this time, and the others get SLOW_HINT_MS more.
 */
const HINT_MS = 250;
const SLOW_HINT_MS = 3_000;

export class Locator {
  /** The number of calls that wait. */
  waiting = 0;
  /** The last known owner of each name. It is `undefined` if that owner has turned out to be wrong. */
  readonly owners = new LatestMap<string, Contact | undefined>(REMEMBERED_OWNERS);
  readonly #deps: LocatorDeps;
  /** The last claim of each name that has timed out. */
  readonly #undecided = new LatestMap<string, { error: DisgoverError; at: number }>(REMEMBERED_CLAIMS);
  #gaveUpAt = Number.NEGATIVE_INFINITY;

  constructor(deps: LocatorDeps) {
    this.#deps = deps;
  }

  /**
   * One step of a call whose actor does not run here. Resolves to a host that has just confirmed that it has or takes
   * the actor, to a hint that `mayTry` accepts, or to `undefined` if the call must look at this host again.
   * @throws as `Actors.locate`.
   */
  async step(name: string, mayTry: MayTry = () => false): Promise<Contact | undefined> {
    const { activations, otherHosts } = this.#deps;
    const hinted =
      activations.changeOf(name) === undefined ? await this.#hintInTime(name, mayTry) : undefined;
    if (activations.isRunning(name)) return undefined;
    // If another call has begun to start the actor meanwhile, the hint may be this very host.
    const next = activations.changeOf(name) ?? hinted;
    if (next === undefined && !activations.takesActors) return otherHosts.pick();
    const owner = await Promise.resolve(next ?? activations.start(name)).catch((error) =>
      this.#noteIfUndecided(name, error),
    );
    if (owner !== undefined) this.owners.set(name, owner);
    return owner;
  }

  /**
   * All calls for a name wait for one claim. If that times out, the calls that still have time start another, so its
   * error is only remembered. @throws any other error.
   */
  #noteIfUndecided(name: string, error: unknown): undefined {
    if (!(error instanceof DisgoverError) || error.code !== 'ERR_CLAIM_UNDECIDED') throw error;
    this.#undecided.set(name, { error, at: this.#deps.node.runtime.now() });
  }

  /** An undecided claim says more about the cause than a plain timeout does. */
  #timeoutError(name: string, since: number): DisgoverError {
    const undecided = this.#undecided.get(name);
    if (undecided !== undefined && undecided.at > since) return undecided.error;
    const { timeoutMs } = this.#deps.settings;
    return new DisgoverError('TIMEOUT', `the actor ${quote(name)} was not reached in ${timeoutMs} ms`);
  }

  forget(name: string, owner: Contact): void {
    if (this.owners.get(name) === owner) this.owners.set(name, undefined);
  }

  /** Counts a call as waiting during `work`. `since`: when it has begun. @throws `ERR_BUSY`, `ERR_TIMEOUT`; as `work`. */
  async wait<Result>(
    name: string,
    since: number,
    work: () => Promise<Result>,
    signal?: Abortable,
  ): Promise<Result> {
    const { runtime } = this.#deps.node;
    const { maxWaiting, timeoutMs } = this.#deps.settings;
    if (this.waiting >= maxWaiting)
      throw new DisgoverError('BUSY', `${maxWaiting} calls wait for their actors`);
    const reason = () => this.#timeoutError(name, since);
    const ms = since + timeoutMs - runtime.now();
    if (ms <= 0) throw reason();
    this.waiting++;
    try {
      return await withTimeout({ timers: runtime, ms, signal, reason }, (stop) => abortable(work(), stop));
    } finally {
      this.waiting--;
    }
  }

  /** @throws DisgoverError `ERR_BAD_ID`, `ERR_CLOSED`. */
  async #hintInTime(name: string, mayTry: MayTry): Promise<Contact | undefined> {
    const { runtime } = this.#deps.node;
    const { promise: givenUp, resolve: giveUp } = withResolvers<undefined>();
    let timer = runtime.setTimer(HINT_MS, () => {
      const isFirst = this.#deps.activations.takesActors && runtime.now() - this.#gaveUpAt >= HINT_MS;
      if (isFirst) this.#gaveUpAt = runtime.now();
      timer = runtime.setTimer(isFirst ? 0 : SLOW_HINT_MS, () => giveUp(undefined));
    });
    try {
      return await Promise.race([this.#usableHint(name, mayTry), givenUp]);
    } catch (error) {
      if (['ERR_BAD_ID', 'ERR_CLOSED'].includes((error as DisgoverError).code)) throw error;
      return undefined;
    } finally {
      timer.cancel();
    }
  }

  async #usableHint(name: string, mayTry: MayTry): Promise<Contact | undefined> {
    const { node, settings, activations } = this.#deps;
    const isUsable = async (hint: Contact) =>
      mayTry(hint) || isSameJson(await node.ping(hint).catch(() => undefined), hint);
    const known = this.owners.get(name);
    if (known !== undefined && (await isUsable(known))) return known;
    if (known !== undefined) this.forget(name, known);
    // The node's own replica or cache saves the requests, and a claim corrects a wrong answer. But the cache is
    // likely to be wrong if the actor has moved, and a host that takes no actors makes no claim.
    const fresh = this.owners.has(name) || !activations.takesActors;
    const held = await node.find({ name: settings.prefix + name }, { fresh, maxAgeMs: Infinity });
    return held !== undefined && !isSameJson(held, known) && (await isUsable(held)) ? held : undefined;
  }
}

/** Names that differ only in their Unicode form have one id, and so one actor. @throws DisgoverError `ERR_BAD_ID`. */
export function normalName(name: unknown): string {
  if (typeof name === 'string' && name !== '' && !name.startsWith(HOST_PREFIX)) return name.normalize('NFC');
  const expected = `a string that is not empty and does not begin with "${HOST_PREFIX}"`;
  throw new DisgoverError('BAD_ID', `the name of an actor must be ${expected}, got ${shown(name)}`);
}
