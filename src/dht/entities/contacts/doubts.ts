// Keeps the doubts of `standing.ts`. Every copy that a holder serves is looked up here, so they are indexed by node id: the copies
// of other hosts then need not be parsed.

import type { ContactId } from '../../../base/id/contact-id.ts';
import { limits } from '../../../base/limits.ts';
import { LatestMap } from '../../../base/runtime/latest-map.ts';
import { type Host, processKeyOf } from './copy.ts';
import type { Doubt } from './standing.ts';

export interface DoubtedProcess {
  readonly key: string;
  readonly host: ContactId | undefined;
  doubt: Doubt;
  /** The ids that a new process at the address has not registered yet. At most one for each copy at this node. */
  awaitedIds?: Set<ContactId>;
}

/** Two processes share a node id during a deploy, and more than that only in a crash loop. */
const PROCESSES_PER_NODE = 4;

export class Doubts {
  /** The time of the latest doubt that found no room. It then stands for all hosts. */
  allSince = Number.NEGATIVE_INFINITY;
  readonly #onForgotten: (process: DoubtedProcess) => void;
  readonly #byHost = new LatestMap<ContactId | undefined, readonly DoubtedProcess[]>(limits.silentHosts);

  constructor(onForgotten: (process: DoubtedProcess) => void) {
    this.#onForgotten = onForgotten;
  }

  get({ contact, host }: Host): DoubtedProcess | undefined {
    return this.#byHost.get(host)?.find(({ key }) => key === processKeyOf(contact, host));
  }

  set(about: Host, doubt: Doubt): DoubtedProcess {
    const { contact, host } = about;
    const process = this.get(about) ?? { key: processKeyOf(contact, host), host, doubt };
    process.doubt = doubt;
    const processes = [process, ...(this.#byHost.get(host) ?? []).filter((other) => other !== process)];
    this.#evict(processes.splice(PROCESSES_PER_NODE));
    this.#evict(this.#byHost.set(host, processes) ?? []);
    return process;
  }

  /** After limits.cacheMs, the age of a copy has the effect of a doubt. */
  dropExpired(now: number): void {
    for (const [host, processes] of this.#byHost) {
      if (processes.some(({ doubt }) => doubt.since >= now - limits.cacheMs)) continue;
      this.#byHost.delete(host);
      for (const process of processes) this.#onForgotten(process);
    }
  }

  #evict(processes: readonly DoubtedProcess[]): void {
    for (const process of processes) {
      this.allSince = Math.max(this.allSince, process.doubt.since);
      this.#onForgotten(process);
    }
  }
}
