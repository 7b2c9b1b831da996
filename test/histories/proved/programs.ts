// What the hosts of the two families run. Each program tries to own its jobs for as long as its process lives.

import { actors } from '../../../src/actors/index.js';
import type { Disgover } from '../../../src/index.js';
import type { Host, ProvedScene } from './scene.js';

export interface Program {
  /** Tries to own the job, and resolves when it is time to try again. */
  standBy(job: string): Promise<unknown>;
  close(): Promise<unknown>;
}

export type ProgramOf = (scene: ProvedScene, host: Host, node: Disgover) => Program;

const PREFIX = 'job/';
const BETWEEN_CALLS_MS = 2_000;

/** For a node that only listens. */
export const noClaims: ProgramOf = (_scene, _host, node) => ({
  standBy: () => new Promise(() => {}),
  close: () => node.close(),
});

export const waitingClaims: ProgramOf = ({ model }, host, node) => ({
  async standBy(job) {
    const claim = await node.claim({ name: job }, { wait: true, leaseMs: host.leaseMs });
    model.onWon(host, job, claim);
    if (!claim.lost.aborted) await new Promise((resolve) => claim.lost.addEventListener('abort', resolve));
  },
  close: () => node.close(),
});

export const calledActors: ProgramOf = (scene, host, node) => {
  const jobs = actors(node, {
    prefix: PREFIX,
    idleMs: Infinity,
    leaseMs: host.leaseMs,
    activate(name, { signal, stillOwns }): object {
      scene.model.onWon(host, PREFIX + name, { lost: signal, stillOwns, release: () => jobs.stop(name) });
      return {};
    },
  });
  return {
    async standBy(job) {
      await scene.mayFail(host, jobs.locate(job.slice(PREFIX.length)));
      await scene.sleepAt(host, BETWEEN_CALLS_MS);
    },
    close: () => jobs.drain().then(() => node.close()),
  };
};
