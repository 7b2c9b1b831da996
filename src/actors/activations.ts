// Starts and stops the actors of this host.
//
// A name is in one of three states here: absent, running, or changing. A change is a start (claim, then `activate`) or
// a stop (finish the calls, `deactivate`, then release). Calls reach only a running actor, and otherwise wait for the
// change and look again. But the calls that a stop waits for may call their actor once more, and would then wait for
// themselves. So until they have ended, the actor still takes calls from its own process.
//
// Invariant: a name has one change at a time, and its claim lasts from before `activate` until after `deactivate`. So
// two activations of a name overlap only if a claim is lost. A start that hangs gives its claim up, so that it does not
// block its name for good.

import type { Contact } from '../base/contracts/contact.js';
import type { Timer } from '../base/contracts/runtime.js';
import { DisgoverError } from '../base/errors.js';
import { AbortScope, abortable, onAbort, withTimeout } from '../base/runtime/abort.js';
import type { ClaimResult } from '../dht/claim/ownerships.js';
import type { Disgover } from '../node/disgover.js';
import { Calls, type Connection } from './calls.js';
import type { Settings } from './options.js';
import type { OtherHosts } from './other-hosts.js';
import type { Reports } from './reports.js';
import type { ActorsOptions, StopReason } from './types.js';

export interface ActivationsDeps<Actor> {
  readonly node: Disgover;
  readonly settings: Settings;
  readonly hooks: Pick<ActorsOptions<Actor>, 'activate' | 'deactivate'>;
  readonly reports: Reports;
  readonly otherHosts: Pick<OtherHosts, 'offer'>;
}

interface Running<Actor> extends Pick<ClaimResult, 'lost' | 'release' | 'stillOwns'> {
  readonly actor: Actor;
  readonly calls: Calls;
  /** When its last call has ended. */
  usedAt: number;
  idleTimer?: Timer;
}

/** Resolves to the owner's contact if a start has lost its claim. Rejects if a start has failed. */
export type Change = Promise<Contact | undefined>;

/** A start may take this long, or `timeoutMs` if that is longer. */
const START_MS = 60_000;

/** Its `cause` is what `activate` has thrown. */
export class ActivationFailed extends Error {}

export class Activations<Actor> {
  readonly #deps: ActivationsDeps<Actor>;
  // Together bounded by `maxActors`.
  readonly #running = new Map<string, Running<Actor>>();
  readonly #changes = new Map<string, Change>();
  /** The stops that wait for the calls that ran when they began. */
  readonly #finishing = new Map<string, Running<Actor>>();
  readonly #draining = new AbortController();
  /** Aborts when a drain has lasted for `graceMs`. Actors that are still starting then lose their names. */
  readonly #overdue = new AbortScope();

  constructor(deps: ActivationsDeps<Actor>) {
    this.#deps = deps;
    this.#updateOffer();
  }

  get size(): number {
    return this.#running.size;
  }

  get takesActors(): boolean {
    return !this.#draining.signal.aborted && this.size + this.#changes.size < this.#deps.settings.maxActors;
  }

  isRunning(name: string): boolean {
    const running = this.#running.get(name);
    // After a pause of this process, calls can arrive before the timer of the lease fires.
    if (running?.stillOwns() === false) this.#stop(name, running, 'lost');
    return this.#running.has(name);
  }

  takesLocalCalls(name: string): boolean {
    return this.isRunning(name) || this.#finishing.get(name)?.stillOwns() === true;
  }

  changeOf(name: string): Change | undefined {
    return this.#changes.get(name);
  }

  /** Calls an actor that takes the call. It is not idle until `work` has settled. */
  async call<Result>(
    name: string,
    connection: Connection,
    work: (actor: Actor) => Promise<Result>,
  ): Promise<Result> {
    const running = (this.#running.get(name) ?? this.#finishing.get(name)) as Running<Actor>;
    try {
      return await running.calls.track(connection, work(running.actor));
    } finally {
      running.usedAt = this.#deps.node.runtime.now();
      // After a pause of this process, the call can end before the timer of the lease fires. It must still fail.
      if (!running.stillOwns()) connection.destroy();
    }
  }

  /** The name must be absent. */
  start(name: string): Change {
    return this.#change(name, this.#claimAndActivate(name));
  }

  /** Resolves when all names are released. Never rejects. */
  async drain(): Promise<void> {
    this.#draining.abort();
    this.#updateOffer();
    for (const [name, running] of this.#running) this.#stop(name, running, 'drain');
    const { node, settings } = this.#deps;
    const grace = node.runtime.setTimer(settings.graceMs, () => this.#overdue.abort(undefined));
    await Promise.allSettled(this.#changes.values());
    grace.cancel();
  }

  #change(name: string, work: Change): Change {
    const change = work.finally(() => {
      // A stop may follow a start before the start has been removed.
      if (this.#changes.get(name) === change) this.#changes.delete(name);
      this.#updateOffer();
    });
    this.#changes.set(name, change);
    this.#updateOffer();
    return change;
  }

  #updateOffer(): void {
    this.#deps.otherHosts.offer(this.takesActors);
  }

  async #claimAndActivate(name: string): Change {
    const { node, settings } = this.#deps;
    const { prefix, data, leaseMs } = settings;
    const { signal } = this.#draining;
    const claim = await node
      .claim({ name: prefix + name, data }, { leaseMs, deadAfterMs: leaseMs, signal })
      .catch((error) => {
        if (!signal.aborted) throw error;
      });
    if (!claim?.isMine) return claim?.contact;
    return claim.stillOwns() ? this.#activate(name, claim) : undefined;
  }

  /** Once the name is lost, nothing waits for `activate`. An actor that it still returns is stopped at once. */
  #activate(name: string, claim: ClaimResult): Change {
    const { node, settings, hooks, reports } = this.#deps;
    const ms = Math.max(settings.timeoutMs, START_MS);
    const timer = node.runtime.setTimer(ms, () => {
      reports.fail(name, 'activate', new DisgoverError('TIMEOUT', `activate has not returned in ${ms} ms`));
      void claim.release();
    });
    const forget = onAbort(this.#overdue, claim.release);
    const activating = (async () => hooks.activate(name, { signal: claim.lost }))();
    const run = (actor: Actor) => this.#run(name, actor, claim);
    const fail = async (cause: unknown) => {
      if (claim.lost.aborted) return void activating.then(run, () => {});
      reports.fail(name, 'activate', cause);
      await claim.release();
      throw new ActivationFailed('the actor has failed to start', { cause });
    };
    const stopWaiting = () => {
      timer.cancel();
      forget();
    };
    return abortable(activating, claim.lost).finally(stopWaiting).then(run, fail);
  }

  /** The actor has started. It takes calls, unless its name is lost or this host drains. */
  async #run(name: string, actor: Actor, { lost, release, stillOwns }: ClaimResult): Promise<undefined> {
    const { node, settings, reports } = this.#deps;
    const { signal } = this.#draining;
    reports.emit('activated', { name });
    const running = { actor, lost, release, stillOwns, calls: new Calls(), usedAt: node.runtime.now() };
    if (lost.aborted || signal.aborted) return this.#deactivateAndRelease(name, running, 'drain');
    this.#running.set(name, running);
    lost.addEventListener('abort', () => this.#stop(name, running, 'lost'));
    this.#stopWhenIdle(name, running, settings.idleMs);
    return undefined;
  }

  /** The timer is not moved at each call. When it fires too early, it is set for the rest of the time. */
  #stopWhenIdle(name: string, running: Running<Actor>, afterMs: number): void {
    const { runtime } = this.#deps.node;
    const { idleMs } = this.#deps.settings;
    if (idleMs === Number.POSITIVE_INFINITY) return;
    running.idleTimer = runtime.setTimer(afterMs, () => {
      const leftMs = running.calls.size > 0 ? idleMs : running.usedAt + idleMs - runtime.now();
      if (leftMs > 0) this.#stopWhenIdle(name, running, Math.ceil(leftMs));
      else this.#stop(name, running, 'idle');
    });
  }

  #stop(name: string, running: Running<Actor>, reason: StopReason): void {
    if (this.#running.get(name) !== running) return;
    this.#running.delete(name);
    running.idleTimer?.cancel();
    void this.#change(name, this.#deactivateAndRelease(name, running, reason));
  }

  async #deactivateAndRelease(name: string, running: Running<Actor>, why: StopReason): Promise<undefined> {
    const { node, settings } = this.#deps;
    const { actor, calls, lost, release, stillOwns } = running;
    if (calls.size > 0) this.#finishing.set(name, running);
    // The stop may come from within a call, which counts only when its first step has returned.
    await undefined;
    await calls.finish(node.runtime, settings.graceMs, lost);
    if (this.#finishing.delete(name)) await calls.finish(node.runtime, settings.graceMs, lost);
    const stopped = this.#deactivate(name, actor, stillOwns() ? why : 'lost');
    // Once the name is lost, another host may run the actor. A `deactivate` that hangs must not keep calls from it.
    const limit = { timers: node.runtime, ms: settings.graceMs };
    await abortable(stopped, lost)
      .catch(() => withTimeout(limit, (late) => abortable(stopped, late)))
      .catch(() => {});
    await release();
  }

  async #deactivate(name: string, actor: Actor, reason: StopReason): Promise<void> {
    const { hooks, reports } = this.#deps;
    try {
      await hooks.deactivate?.(actor, { name, reason });
    } catch (error) {
      reports.fail(name, 'deactivate', error);
    }
    reports.emit('deactivated', { name, reason });
  }
}
