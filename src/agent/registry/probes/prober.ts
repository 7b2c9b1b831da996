// Runs the probes of an agent under its policy.

import { isIP } from 'node:net';
import type { Health } from '../../../cluster/directory/row-state.js';
import { DisgoverError, type Runtime } from '../../../index.js';
import { type Check, targetOf } from '../check.js';
import type { Probe } from '../probe.js';
import type { CheckPolicy } from './policy.js';

const TIMEOUT_SECONDS = 2;
/** Longest wait for the first result of a check. Clients give up after 10 seconds. */
const FIRST_PROBE_MS = 5_000;

export interface ProberParts {
  readonly runtime: Runtime;
  readonly probe: Probe;
  readonly policy: CheckPolicy;
}

export class Prober {
  readonly #parts: ProberParts;
  // Bounded by the checks of the records and of the puts under way.
  readonly #running = new Set<() => void>();

  constructor(parts: ProberParts) {
    this.#parts = parts;
  }

  /**
   * Refuses checks of forbidden addresses. Names are judged at each probe. Returns `remote` of their states.
   * @throws DisgoverError `ERR_BAD_CHECK`.
   */
  admit(checks: readonly Check[], client: string | undefined): string | undefined {
    const { policy } = this.#parts;
    const targets = checks.flatMap((check) => targetOf(check) ?? []);
    const remote = targets.length === 0 ? undefined : policy.remoteOf(client);
    for (const { host } of targets) {
      const address = host === 'localhost' ? '127.0.0.1' : host;
      const refusal = isIP(address) === 0 ? undefined : policy.refusalOf(address, remote);
      if (refusal !== undefined) throw new DisgoverError('BAD_CHECK', refusal);
    }
    return remote;
  }

  /** Probes a new check, while its client waits. */
  first(check: Check, remote: string | undefined): Promise<Health | undefined> {
    return this.probe(check, remote, FIRST_PROBE_MS);
  }

  probe(check: Check, remote: string | undefined, maxMs = Infinity): Promise<Health | undefined> {
    const { probe, runtime, policy } = this.#parts;
    const timeoutMs = Math.min(maxMs, 1_000 * (check.timeout ?? TIMEOUT_SECONDS));
    const refusalOf = (address: string) => policy.refusalOf(address, remote);
    return probe(check, { runtime, timeoutMs, refusalOf, running: this.#running });
  }

  /** Ends the probes under way. */
  stop(): void {
    for (const end of this.#running) end();
  }
}
