// Partitions between processes on the loopback. A connection is marked with the group of the process that
// dials, since all connections come from 127.0.0.1.

import { execFileSync } from 'node:child_process';

export interface Side {
  readonly gid: number;
  /** The address at which the process listens. */
  readonly host: string;
}

export type Cut = 'drop' | 'reject';

const nft = (rules: string) => execFileSync('nft', [rules], { encoding: 'utf8' });

/** Only for a network namespace of its own. */
export class Firewall {
  constructor(sides: readonly Side[]) {
    nft(`table ip faults {
      chain cuts {}
      counter dropped {}
      chain output {
        type filter hook output priority 0;
        ${sides.map(({ gid }) => `ct state new meta skgid ${gid} ct mark set ${gid};`).join('\n')}
        jump cuts;
      }
    }`);
  }

  /** Lets the connections of each process come from the address at which it listens, as between real machines. */
  static giveSources(sides: readonly Side[]): void {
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

  /** Drops or rejects all packets of the connections that `from` dials to `to`, also of open ones. */
  cut(from: readonly Side[], to: readonly Side[], how: Cut = 'drop'): void {
    const match = `ct mark { ${from.map(({ gid }) => gid)} } ct original ip daddr { ${to.map(({ host }) => host)} }`;
    // The resets themselves belong to the connection, and must pass.
    const verdict = how === 'drop' ? 'drop' : 'tcp flags & rst == 0 reject with tcp reset';
    nft(`add rule ip faults cuts ${match} counter name dropped ${verdict}`);
  }

  heal(): void {
    nft('flush chain ip faults cuts');
  }
}
