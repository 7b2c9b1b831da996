// Partitions between processes on the loopback. A connection is marked with the group of the process that
// dials, since all connections come from 127.0.0.1.

import { execFileSync } from 'node:child_process';

const FIRST_GID = 50_000;

/** Stops all packets of the connections that the hosts `from` dial to the hosts `to`, also of open ones. */
export interface Cut {
  readonly from: readonly string[];
  readonly to: readonly string[];
  readonly how: 'drop' | 'reject';
  /** Only the connections to this port. */
  readonly port?: number | undefined;
}

const nft = (rules: string) => execFileSync('nft', [rules], { encoding: 'utf8' });

/** Only for a network namespace of its own. */
export class Firewall {
  readonly #hosts: readonly string[];

  constructor(hosts: readonly string[], hasOwnSources: boolean) {
    this.#hosts = hosts;
    const sides = hosts.map((host) => ({ host, gid: this.gidOf(host) }));
    nft(`table ip faults {
      chain cuts {}
      counter dropped {}
      chain output {
        type filter hook output priority 0;
        ${sides.map(({ gid }) => `ct state new meta skgid ${gid} ct mark set ${gid};`).join('\n')}
        jump cuts;
      }
    }`);
    if (!hasOwnSources) return;
    nft(`table ip sources {
      chain postrouting {
        type nat hook postrouting priority 100;
        ${sides.map(({ gid, host }) => `meta skgid ${gid} snat to ${host};`).join('\n')}
      }
    }`);
  }

  /** Packets that the cuts have dropped. */
  get dropped(): number {
    return Number(/packets (\d+)/.exec(nft('list counter ip faults dropped'))?.[1]);
  }

  /** The group id that the processes of this host must have. */
  gidOf(host: string): number {
    if (!this.#hosts.includes(host)) throw new Error(`the firewall does not know ${host}`);
    return FIRST_GID + this.#hosts.indexOf(host);
  }

  /** Replaces all cuts in one transaction. */
  setCuts(cuts: readonly Cut[]): void {
    nft(['flush chain ip faults cuts', ...cuts.map((cut) => this.#ruleOf(cut))].join('\n'));
  }

  #ruleOf({ from, to, how, port }: Cut): string {
    const toPort = port === undefined ? '' : `meta l4proto tcp ct original proto-dst ${port}`;
    const match = `ct mark { ${from.map((host) => this.gidOf(host))} } ct original ip daddr { ${to} } ${toPort}`;
    // The resets themselves belong to the connection, and must pass.
    const verdict = how === 'drop' ? 'drop' : 'tcp flags & rst == 0 reject with tcp reset';
    return `add rule ip faults cuts ${match} counter name dropped ${verdict}`;
  }
}
