// A process of `peers.ts`. It has one node, and is a host or a reader in all registries at once.

import { type Contact, Disgover, tcp } from '../../test/support/built/disgover.ts';
import { serveCalls } from '../../test/support/processes/child.ts';
import { machineTime } from '../../test/support/processes/machine-time.ts';
import { consulRegistry } from './consul-registry.ts';
import { etcdRegistry } from './etcd-registry.ts';
import { FoundRegistry, type Timed } from './found-registry.ts';

export interface Setting {
  readonly secret: string;
  readonly seeds: readonly Contact[];
  readonly listen: boolean;
  readonly etcd: string;
  readonly consul: string;
}

/** The value that a reader has, and the machine's time since which it has had it without a break. */
export interface Seen {
  readonly value?: string | undefined;
  readonly since: number;
}

const registriesOf = (node: Disgover, { etcd, consul }: Setting) => ({
  disgover: new FoundRegistry(node),
  'etcd, lease of 5 s': etcdRegistry(etcd, 5),
  'etcd, lease of 10 s': etcdRegistry(etcd, 10),
  'Consul, TCP check': consulRegistry(consul, 'tcp'),
  'Consul, TTL check': consulRegistry(consul, 'ttl'),
});

export type System = keyof typeof registries;

let registries: ReturnType<typeof registriesOf>;
// By system and name.
const seen = new Map<string, Seen>();

const calls = {
  async start(setting: Setting): Promise<Contact> {
    const { secret, seeds, listen } = setting;
    const node = await Disgover.start({ transport: tcp(listen ? {} : { listen }), secret, seeds });
    registries = registriesOf(node, setting);
    return node.contact;
  },

  /** Without a value, it deletes the name. Resolves to the time at which the call began. */
  async write({ system, name, value }: { system: System; name: string; value?: string | undefined }) {
    const at = machineTime();
    await (value === undefined ? registries[system].delete(name) : registries[system].set(name, value));
    return at;
  },

  read(): void {
    for (const [system, registry] of Object.entries(registries))
      void registry.read((name, value) => {
        const key = `${system} ${name}`;
        const last = seen.get(key);
        if (last === undefined || last.value !== value) seen.set(key, { value, since: machineTime() });
      });
  },

  use: (name: string) => void registries.disgover.names.add(name),
  drop: (name: string) => void registries.disgover.names.delete(name),

  time: (timed: Timed | undefined) => registries.disgover.time(timed),

  seen: ({ system, name }: { system: System; name: string }) => seen.get(`${system} ${name}`),
};

export type Calls = typeof calls;
serveCalls(calls);
