// Judges rules 5 and 6 of `model.ts` throughout a history, also during its faults.

import { JOBS, type Tenure } from './model.js';
import { Outlook } from './outlook.js';
import type { Host, ProvedScene } from './scene.js';

const MARGIN_MS = 5_000;
/** Every fault lasts longer than this. */
const SAMPLE_MS = 100;
/** A standby that has waited this long is ahead of a young process. */
const STANDBY_MS = 2_000;

export class Liveness {
  readonly #scene: ProvedScene;
  readonly #outlooks = new Map<Host, Outlook>();
  /** When each node last heard from an owner of each job. */
  readonly #heardAt = new Map(JOBS.map((job) => [job, new Map<Host, number>()]));
  readonly #latest = new Map<string, Tenure>();
  readonly #outOfTurn = new Set<Tenure>();
  readonly #registrations = new Set<Pick<Tenure, 'host' | 'job'>>();
  readonly #registeredAt = new Map<string, number>();
  /** The jobs that have been reported, until they have an owner again. */
  readonly #late = new Set<string>();
  #longestLeaseMs = 0;

  constructor(scene: ProvedScene) {
    this.#scene = scene;
  }

  watch(): void {
    this.#updateOutlooks();
    for (const job of JOBS) this.#checkJob(job);
    this.#scene.runtime.setTimer(SAMPLE_MS, () => this.watch());
  }

  onWon(tenure: Tenure): void {
    const { job, host } = tenure;
    const former = this.#latest.get(job)?.host;
    const isSuccessor = former !== host && former?.address === host.address;
    const waitedMs = this.#longestWaitFor(job, host)?.ms ?? 0;
    if (isSuccessor && this.#isYoung(host) && waitedMs >= STANDBY_MS) {
      this.#scene.note(host, `is young, and has taken ${job} from the standbys`);
      this.#outOfTurn.add(tenure);
    }
    if (this.#late.delete(job))
      this.#scene.note(host, `ends a wait of ${Math.round(waitedMs)} ms for ${job}`);
    this.#latest.set(job, tenure);
    for (const one of this.#registrations)
      if (one.job === job && one.host.state === 'exited') this.#registrations.delete(one);
    if (!this.#outOfTurn.has(tenure)) this.#noteHeard(job, host);
  }

  onRegister(host: Host, job: string): () => void {
    const registration = { host, job };
    this.#registrations.add(registration);
    this.#registeredAt.set(job, this.#scene.now);
    return () => this.#registrations.delete(registration);
  }

  /** Whether rule 6 forbids that the owner loses its claim now. */
  mustKeep({ host, job, wonAt }: Tenure): boolean {
    // A registration can end the claim although its process has just crashed.
    const registeredAt = this.#registeredAt.get(job) ?? -Infinity;
    if (this.#registrantsOf(job).length > 0 || this.#scene.now < registeredAt + MARGIN_MS) return false;
    this.#updateOutlooks();
    const since = this.#outlooks.get(host)?.quorumSince ?? Infinity;
    return since <= Math.max(wonAt, this.#scene.now - host.leaseMs - MARGIN_MS);
  }

  #updateOutlooks(): void {
    for (const host of this.#scene.hosts) {
      const outlook = this.#outlooks.get(host) ?? new Outlook(this.#scene, host);
      this.#outlooks.set(host, outlook);
      outlook.update();
      this.#longestLeaseMs = Math.max(this.#longestLeaseMs, host.leaseMs);
    }
  }

  #checkJob(job: string): void {
    for (const host of this.#registrantsOf(job)) this.#noteHeard(job, host);
    const tenure = this.#latest.get(job);
    if (tenure !== undefined && tenure.host.state !== 'exited' && !tenure.lost.aborted) {
      if (this.#outOfTurn.has(tenure) && this.#isYoung(tenure.host)) return;
      this.#noteHeard(job, tenure.host);
    }
    const isLeftOver = (one: Pick<Tenure, 'host' | 'job'>) => one.job === job && one.host.state === 'exited';
    if ([...this.#registrations].some(isLeftOver)) return;
    const wait = this.#longestWaitFor(job);
    if (wait === undefined || wait.ms <= this.#longestLeaseMs + MARGIN_MS || this.#late.has(job)) return;
    this.#late.add(job);
    const since = this.#scene.secondsOf(this.#scene.now - wait.ms);
    this.#scene.fail('late owner', wait.host, `has waited for ${job} with a quorum since ${since}`);
  }

  #registrantsOf(job: string): Host[] {
    return [...this.#registrations]
      .filter((one) => one.job === job && one.host.state !== 'exited')
      .map(({ host }) => host);
  }

  #noteHeard(job: string, owner: Host): void {
    const { listeners, reach, now } = this.#scene;
    for (const node of listeners) if (reach.arrives(owner, node)) this.#heardAt.get(job)?.set(node, now);
  }

  #longestWaitFor(job: string, except?: Host): { readonly host: Host; readonly ms: number } | undefined {
    const heardAt = (node: Host) => this.#heardAt.get(job)?.get(node) ?? 0;
    let longest: { host: Host; ms: number } | undefined;
    for (const host of this.#scene.hosts) {
      if (host === except || !host.started?.jobs.includes(job)) continue;
      const since = this.#outlooks.get(host)?.oldQuorumSince(heardAt) ?? Infinity;
      const ms = this.#scene.now - Math.max(since, host.started.at);
      if (ms > (longest?.ms ?? 0)) longest = { host, ms };
    }
    return longest;
  }

  #isYoung({ isClientOnly, startedAt, maxLeaseMs }: Host): boolean {
    return !isClientOnly && this.#scene.now - startedAt < maxLeaseMs;
  }
}
