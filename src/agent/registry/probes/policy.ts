// Decides which addresses a check may connect to. Without a rule, a client could use the agent to reach hosts
// that it cannot reach itself.
//
// Node.js omits an interface whose link is down, although its addresses still lead to this machine. Local checks must pass
// then, or an agent whose cable is pulled would drop its own services. So an interface keeps its last addresses while it is
// missing. An agent that starts meanwhile knows at least the addresses of its node.

import { isIP } from 'node:net';
import { networkInterfaces } from 'node:os';
import { type Cidr, holds } from '../../../base/address/cidr.js';
import { isLoopback, isWildcard } from '../../../base/address/host.js';
import { canonicalIp, parseIp } from '../../../base/address/ip.js';
import { LatestMap } from '../../../base/runtime/latest-map.js';
import { DisgoverError, type Runtime } from '../../../index.js';
import { type Check, targetOf } from '../check.js';

/** Reading the interfaces takes longer than a probe, so their addresses are kept for this time. */
const INTERFACES_MS = 1_000;
const MAX_INTERFACES = 1_024;

/** The addresses of each interface, by its name. */
type Interfaces = Readonly<Record<string, readonly { readonly address: string }[] | undefined>>;

export interface CheckPolicyDeps {
  readonly runtime: Pick<Runtime, 'now'>;
  /** Networks that the checks of all clients may reach. */
  readonly networks: readonly Cidr[];
  /** The hosts at which other members reach this agent. */
  readonly nodeHosts?: readonly string[];
  /** Default: those of the system. */
  readonly interfaces?: () => Interfaces;
}

export class CheckPolicy {
  readonly #deps: CheckPolicyDeps;
  readonly #lastAddresses = new LatestMap<string, readonly string[]>(MAX_INTERFACES);
  /** The addresses of the interfaces that are up. Only they show that a client is local. */
  #up: readonly string[] = [];
  /** The addresses that a local client may check. */
  #own = new Set<string>();
  #readAt = Number.NEGATIVE_INFINITY;

  constructor(deps: CheckPolicyDeps) {
    this.#deps = deps;
  }

  /**
   * Refuses checks of forbidden addresses. Names are judged at each probe. Returns `remote` of their states.
   * @throws DisgoverError `ERR_BAD_CHECK`.
   */
  admit(checks: readonly Check[], client: string | undefined): string | undefined {
    const targets = checks.flatMap((check) => targetOf(check) ?? []);
    const remote = targets.length === 0 ? undefined : this.remoteOf(client);
    for (const { host } of targets) {
      const address = host === 'localhost' ? '127.0.0.1' : host;
      const refusal = isIP(address) === 0 ? undefined : this.refusalOf(address, remote);
      if (refusal !== undefined) throw new DisgoverError('BAD_CHECK', refusal);
    }
    return remote;
  }

  /** The address of a client on another machine. `undefined` for a client on this one. */
  remoteOf(client: string | undefined): string | undefined {
    const address = client && canonical(client);
    return address === undefined || this.#isUp(address) ? undefined : address;
  }

  /** Why a check must not connect to an IP address, if it must not. `remote`: from `remoteOf`. */
  refusalOf(target: string, remote: string | undefined): string | undefined {
    const address = canonical(target);
    if (remote === undefined ? this.#isUp(address) || this.#own.has(address) : address === remote)
      return undefined;
    const bytes = parseIp(address);
    if (bytes && this.#deps.networks.some((network) => holds(network, bytes))) return undefined;
    return `${address} is not ${remote === undefined ? 'this machine' : `the client, ${remote},`} or in checks.networks`;
  }

  /** A connection to a wildcard address reaches this machine. */
  #isUp(address: string): boolean {
    if (isLoopback(address) || isWildcard(address)) return true;
    if (this.#deps.runtime.now() - this.#readAt >= INTERFACES_MS) this.#read();
    return this.#up.includes(address);
  }

  #read(): void {
    const { runtime, interfaces = systemInterfaces, nodeHosts = [] } = this.#deps;
    const up = interfaces();
    for (const [name, all = []] of Object.entries(up))
      this.#lastAddresses.set(
        name,
        all.map(({ address }) => address),
      );
    this.#up = addressesIn(up);
    this.#own = new Set([...nodeHosts.map(canonical), ...[...this.#lastAddresses].flatMap(([, all]) => all)]);
    this.#readAt = runtime.now();
  }
}

function canonical(address: string): string {
  return canonicalIp(address) ?? address;
}

export function interfaceAddresses(): readonly string[] {
  return addressesIn(systemInterfaces());
}

function addressesIn(interfaces: Interfaces): readonly string[] {
  return Object.values(interfaces).flatMap((all = []) => all.map(({ address }) => address));
}

function systemInterfaces(): Interfaces {
  try {
    return networkInterfaces();
  } catch {
    // A sandbox may forbid netlink sockets. Only loopback is known then.
    return {};
  }
}
