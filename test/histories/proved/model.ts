// What the proved level promises. These rules have no exceptions:
//
// 1. `stillOwns()` is never true once it has been true for a later claim of the job, in another process.
// 2. Each job has an owner within three leases after the last fault.
// 3. A claim is lost only during a fault, or while the group recovers from it, which takes at most those three leases.
// 4. In a deploy that waits for readiness, the jobs of a host that closes move without waiting for a lease.
//
// `stillOwns()` never becomes true again, so rule 1 needs no sampling. It is enough to ask the earlier owners at each win,
// and a paused one when it runs again.

import type { Host, ProvedScene } from './scene.js';

export const JOBS = ['job/0', 'job/1', 'job/2'];
const RECOVERY_LEASES = 3;
/** An actor starts only with its next call, which may be two seconds away. */
const HANDOFF_MS = 3_000;
const POLL_MS = 250;

export interface Ownership {
  readonly lost: AbortSignal;
  stillOwns(): boolean;
  release(): unknown;
}

interface Tenure extends Ownership {
  readonly job: string;
  readonly host: Host;
  successor?: Host;
  isReleased?: boolean;
}

export class Model {
  readonly #scene: ProvedScene;
  readonly #tenures: Tenure[] = [];
  #faults = 0;
  /** Set until the group has recovered. */
  #faultsEndedAt: number | undefined;
  #lastWinAt = 0;

  constructor(scene: ProvedScene) {
    this.#scene = scene;
  }

  /** The process that has won the job last, unless it knows that it has lost it. */
  ownerOf(job: string): Host | undefined {
    return this.#tenureOf(job)?.host;
  }

  onWon(host: Host, job: string, ownership: Ownership): void {
    if (this.#tenures.some(({ lost }) => lost === ownership.lost) || !ownership.stillOwns()) return;
    this.#scene.note(host, `owns ${job}`);
    for (const earlier of this.#tenures)
      if (earlier.job === job && earlier.host !== host) earlier.successor ??= host;
    const tenure = { ...ownership, job, host };
    this.#tenures.push(tenure);
    this.#lastWinAt = this.#scene.now;
    ownership.lost.addEventListener('abort', () => this.#onLost(tenure));
    this.checkFormerOwners();
  }

  release(job: string): void {
    const tenure = this.#tenureOf(job);
    if (tenure === undefined) return;
    this.#scene.note(tenure.host, `releases ${job}`);
    tenure.isReleased = true;
    tenure.release();
  }

  async duringFault(fault: () => Promise<unknown>): Promise<void> {
    this.#faults++;
    await fault();
    this.#faultsEndedAt = this.#scene.now;
    if (--this.#faults === 0) this.#scene.note(undefined, 'the faults are over');
  }

  checkFormerOwners(): void {
    for (const { host, job, successor, stillOwns } of this.#tenures) {
      if (successor === undefined || host.state === 'exited' || host.process.isPaused) continue;
      this.#scene.count(true);
      if (stillOwns()) this.#scene.fail('two owners', host, `still owns ${job} after ${successor.name}`);
    }
  }

  /** Called when the host begins to close. */
  async checkHandoff(host: Host): Promise<void> {
    const jobs = JOBS.filter((job) => this.ownerOf(job) === host);
    const earlier = this.#tenures.length;
    await this.#scene.sleep(HANDOFF_MS);
    const stalled = jobs.filter((job) => !this.#tenures.slice(earlier).some((one) => one.job === job));
    this.#scene.count(true);
    if (stalled.length > 0) this.#scene.fail('a deploy stalls a claim', host, stalled.join());
  }

  /** Waits until each job has an owner. After a fault, all must also have kept their jobs for a lease. */
  async checkRecovery(): Promise<void> {
    const scene = this.#scene;
    const leaseMs = Math.max(...scene.hosts.map(({ maxLeaseMs }) => maxLeaseMs));
    const deadline = (this.#faultsEndedAt ?? scene.now) + RECOVERY_LEASES * leaseMs;
    const steadyAt = () =>
      this.#faultsEndedAt === undefined ? 0 : Math.max(this.#faultsEndedAt, this.#lastWinAt) + leaseMs;
    const orphans = () => JOBS.filter((job) => !this.#tenureOf(job)?.stillOwns());
    while (scene.now < deadline && (scene.now < steadyAt() || orphans().length > 0))
      await scene.sleep(Math.min(POLL_MS, deadline - scene.now));
    this.#faultsEndedAt = undefined;
    this.checkFormerOwners();
    scene.count(true);
    if (orphans().length > 0) scene.fail('no owner after three leases', undefined, orphans().join());
  }

  #tenureOf(job: string): Tenure | undefined {
    const tenure = this.#tenures.findLast((one) => one.job === job);
    return tenure?.host.state === 'runs' && !tenure.lost.aborted && !tenure.isReleased ? tenure : undefined;
  }

  #onLost({ host, job, lost, isReleased }: Tenure): void {
    if (isReleased || host.state !== 'runs') return;
    const text = `loses ${job}: ${lost.reason.message}`;
    if (this.#faults > 0 || this.#faultsEndedAt !== undefined) this.#scene.note(host, text);
    else this.#scene.fail('a loss without a fault', host, text);
  }
}
