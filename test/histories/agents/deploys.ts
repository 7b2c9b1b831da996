// The processes of one application, which follow each other under one name. Each acts as `AgentClient.register` does: it
// fetches a handle, puts, renews, and puts again after a 404. Its requests can be late, and its responses lost.
//
// The newest process is never told that it was superseded, and all members list it once they are connected. The one
// exception is a process that may have got an early place from its agent's clock.

import assert from 'node:assert/strict';
import { idOf } from '../../../src/index.js';
import type { Machine } from '../../support/agent-machines.js';
import { type Choose, oneIn } from '../../support/choose.js';
import type { AgentScene } from './scene.js';

const NAME = 'deployed';
const HANDLE = 'x-disgover-handle';
const TTL_SECONDS = 9;
const RENEWAL_MS = 3_000;
const TIMEOUT_MS = 10_000;
/** Places rise by up to a millisecond with each handle. */
const MARGIN_MS = 20;

interface Process {
  readonly version: number;
  agent: Machine;
  handle?: string | undefined;
  /** Its place is certainly after those of all earlier processes. */
  isLast: boolean;
  /** A listed row may then be that of its first attempt. */
  readonly hasRetried: boolean;
  isRunning: boolean;
  /** It cannot reach its agent until then. */
  cutUntil: number;
  losesResponse: boolean;
}

export class Deploys {
  readonly #scene: AgentScene;
  readonly #processes: Process[] = [];
  /** Sends the puts that have timed out. */
  readonly #late: (() => Promise<unknown>)[] = [];
  /** No place is later than this time. */
  #latestPlaceMs = Number.NEGATIVE_INFINITY;

  constructor(scene: AgentScene) {
    this.#scene = scene;
  }

  /** A new process registers. Its first attempt may time out, and the earlier processes may not hear of it for a while. */
  async deploy(choose: Choose, version: number): Promise<void> {
    const scene = this.#scene;
    const agent = choose(scene.agents);
    if (agent === undefined) return;
    const hasRetried = oneIn(choose, 3);
    const process = {
      version,
      agent,
      hasRetried,
      isLast: false,
      isRunning: false,
      cutUntil: 0,
      losesResponse: false,
    };
    if (oneIn(choose, 2)) this.cutOff(choose);
    await this.#takePlace(process);
    if (hasRetried) {
      const attempt = { ...process };
      this.#late.push(() => this.#put(attempt));
      await scene.sleep(500);
      process.agent = choose([agent, choose(scene.agents)]);
      await this.#takePlace(process);
    }
    this.#processes.push(process);
    process.isRunning = true;
    await this.#put(process);
    if (oneIn(choose, 3)) this.cutOff(choose);
    void scene.guarded(() => this.#keep(process));
  }

  /** The processes do not reach their agents until their leases have expired. They return in any order. */
  cutOff(choose: Choose): void {
    for (const process of this.#processes) {
      process.cutUntil = this.#scene.now + choose([10_000, 14_000, 18_000, 22_000]);
      process.losesResponse = oneIn(choose, 4);
    }
  }

  async deliverLate(): Promise<void> {
    for (const send of this.#late.splice(0)) await send();
  }

  /** The oldest process releases its registration, unless it is the only one. */
  async retire(): Promise<void> {
    const process = this.#processes.slice(0, -1).find(({ isRunning }) => isRunning);
    if (process === undefined) return;
    process.isRunning = false;
    await this.#send(process, 'DELETE', '');
  }

  /** What holds some time after the last fault. */
  checkSettled(): void {
    const { running } = this.#scene;
    const newest = this.#processes.at(-1);
    if (newest === undefined || !running.includes(newest.agent)) return;
    this.#scene.count(this.#mustWin(newest));
    for (const machine of this.#mustWin(newest) ? running : []) {
      const version = versionAt(machine);
      assert(version === newest.version, `${machine.slot} lists process ${version}, not ${newest.version}`);
    }
  }

  #mustWin(process: Process): boolean {
    return process === this.#processes.at(-1) && process.isLast && !this.#scene.clocks.wereFarApart;
  }

  async #takePlace(process: Process): Promise<void> {
    const { now, clocks } = this.#scene;
    const previous = this.#processes.at(-1);
    process.isLast ||=
      now + process.agent.clockMs > this.#latestPlaceMs + MARGIN_MS ||
      (previous?.isLast === true && versionAt(process.agent) === previous.version && !previous.hasRetried);
    process.handle = (await this.#send(process, 'GET', '/handle'))?.json.handle;
    this.#latestPlaceMs = now + clocks.mostAheadMs;
  }

  async #keep(process: Process): Promise<void> {
    const scene = this.#scene;
    // The virtual time of a history is bounded.
    while (process.isRunning) {
      await scene.sleep(RENEWAL_MS);
      if (!process.isRunning || scene.now < process.cutUntil) continue;
      const answer = await this.#send(process, 'POST', '/renew');
      if (answer?.status === 404) await this.#put(process);
    }
  }

  async #put(process: Process): Promise<void> {
    // The arbiter of priorities also prefers the later process.
    const body = { data: { priority: process.version }, ttl: TTL_SECONDS };
    const answer = await this.#send(process, 'PUT', '', body);
    if (!process.losesResponse) process.handle = answer?.headers.get(HANDLE) ?? process.handle;
    process.losesResponse = false;
  }

  async #send(process: Process, method: string, path: string, body?: object) {
    const scene = this.#scene;
    const { agent, handle, version } = process;
    if (!agent.isUp || agent.isPaused) return undefined;
    const asking = agent.ask(method, `/v1/names/${NAME}${path}`, body, handle ? { [HANDLE]: handle } : {});
    const answer = await Promise.race([asking, scene.sleep(TIMEOUT_MS)]);
    if (!answer) return undefined;
    const { status, json } = answer;
    if (path !== '/renew' || status !== 200)
      scene.note(
        agent,
        `process ${version}: ${method} ${path} ${handle ?? ''} → ${status} ${json?.code ?? ''}`,
      );
    if (status === 409 || status === 412) {
      process.isRunning = false;
      assert(!this.#mustWin(process), `the newest process is told: ${json.message}`);
    }
    return answer;
  }
}

/** Also if its agent is in maintenance. */
function versionAt({ cluster }: Machine): number | undefined {
  const contact = cluster.listedParts(idOf(NAME)) ?? cluster.healthOf(idOf(NAME))?.contact;
  return Object(contact?.data).priority;
}
