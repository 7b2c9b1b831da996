// Clusters with a control plane, on a simulated network, in virtual time.

import { Identity } from '../../src/base/identity/identity.js';
import type { ClusterOptions } from '../../src/cluster/index.js';
import { type ControllerOptions, controller, sqlite } from '../../src/control/index.js';
import { SimulatedClusters } from './clusters.js';

/** By name. Deriving a key is costly, and tests ask for the same few names. */
const identities = new Map<string, Identity>();

export function identityOf(name: string): Identity {
  const identity = identities.get(name) ?? new Identity(Buffer.from(name.padEnd(32, '.')));
  identities.set(name, identity);
  return identity;
}

export class Controlled extends SimulatedClusters {
  readonly store = sqlite(':memory:', { runtime: this.runtime });

  override start(name: string, seeds: readonly string[] = [], options: object = {}) {
    return super.start(name, seeds, { id: identityOf(name).id, identity: identityOf(name), ...options });
  }

  override async close() {
    await super.close();
    await this.store.close();
  }

  /** A controller on the store of all. */
  controller(options: ControllerOptions = {}) {
    const { name, read, commit, lease, watch, status } = this.store;
    const [own, close] = [this.store, async () => {}];
    return controller(
      {
        name,
        close,
        read: read.bind(own),
        commit: commit.bind(own),
        lease: lease.bind(own),
        watch: watch.bind(own),
        status: status.bind(own),
      },
      options,
    );
  }

  /** The first controller, `a`, once it leads. */
  async begin(options: ClusterOptions = {}) {
    const cluster = await this.join('a', [], { control: this.controller(), ...options });
    await this.until(['a'], ({ control }) => control?.member !== undefined);
    return cluster;
  }
}

export const controlled = (scenario: (world: Controlled) => Promise<void>) => async () => {
  const world = new Controlled(1);
  // The first use of SQLite loads it, which takes real time.
  await world.store.read('');
  await world.run(() => scenario(world));
};
