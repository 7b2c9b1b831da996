// Simulated nodes with the faults that claims and watches must bear.

import type { Contact, Disgover } from '../../src/index.js';
import { SimulatedNodes, type StartOptions } from './simulated-nodes.js';
import { SimulatedProcess } from './simulated-process.js';

export const OWNER_FAULTS = ['killed', 'frozen', 'cut off'] as const;

export class ActorNodes extends SimulatedNodes {
  readonly #processes = new Map<Disgover, readonly [name: string, process: SimulatedProcess]>();

  override async start(name: string, seeds?: readonly string[], options?: StartOptions): Promise<Disgover> {
    const process = new SimulatedProcess(this.runtime);
    const node = await super.start(name, seeds, { ...options, runtime: process } as StartOptions);
    this.#processes.set(node, [name, process]);
    return node;
  }

  /** Distinct nodes. */
  some(count: number): Disgover[] {
    const nodes = new Set<Disgover>();
    while (nodes.size < Math.min(count, this.byName.size)) nodes.add(this.any());
    return [...nodes];
  }

  /** Returns the function that ends the fault. Until then, the node is not among `all`. */
  fail(node: Disgover, how: (typeof OWNER_FAULTS)[number]): () => void {
    const [name, process] = this.#processes.get(node) as [string, SimulatedProcess];
    this.byName.delete(name);
    if (how === 'killed') {
      this.network.crash(name);
      void node.close({ withdraw: false, timeoutMs: 0 });
      this.#processes.delete(node);
      return () => {};
    }
    const ends = [
      this.network.partition([name], [...this.byName.keys()]),
      how === 'frozen' && process.pause(),
    ];
    return () => {
      for (const end of ends) if (end) end();
      this.byName.set(name, node);
    };
  }

  /** Collects the values of a watch, each with its time. */
  watch(node: Disgover, name: string, signal?: AbortSignal): { at: number; contact: Contact | undefined }[] {
    const seen: { at: number; contact: Contact | undefined }[] = [];
    const read = async () => {
      for await (const contact of node.watch({ name }, signal && { signal }))
        seen.push({ at: this.runtime.now(), contact });
    };
    void read();
    return seen;
  }
}
