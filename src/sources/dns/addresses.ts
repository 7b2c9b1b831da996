// The addresses of names, A and AAAA.

import type { Answer, StringAnswer } from 'dns-packet';
import { canonicalIp } from '../../base/address/ip.js';
import type { Timer } from '../../base/contracts/runtime.js';
import { asDisgoverError, DisgoverError, quote } from '../../base/errors.js';
import { limits } from '../../base/limits.js';
import { onAbort } from '../../base/runtime/abort.js';
import type { ExchangeContext } from './exchange.js';
import type { Server } from './options.js';
import { resolve } from './resolver.js';

export interface Addresses {
  readonly hosts: readonly string[];
  readonly ttlMs: number;
}

const families = ['A', 'AAAA'] as const;
/** For the other family, once one has addresses: some resolvers lose the answer to AAAA (RFC 8305 §3 proposes 50 ms for interactive use). */
const GRACE_MS = 300;
/** A family without an answer is asked for again after this at the latest. */
const RETRY_MS = 30_000;

/** The last addresses of each name and family, for a family that fails while the other answers. */
export class LastAddresses {
  // Bounded by two for each target of a source; the oldest goes first.
  readonly #hosts = new Map<string, readonly string[]>();

  get(name: string, family: string): readonly string[] {
    return this.#hosts.get(`${family} ${name}`) ?? [];
  }

  set(name: string, family: string, hosts: readonly string[]): void {
    const key = `${family} ${name}`;
    this.#hosts.delete(key);
    this.#hosts.set(key, hosts);
    const [oldest = key] = this.#hosts.keys();
    if (this.#hosts.size > families.length * limits.seedsPerSource) this.#hosts.delete(oldest);
  }
}

/**
 * The addresses of a name, IPv4 and IPv6; one family is enough. Of a family that fails, or is late, the last addresses stand.
 * @throws DisgoverError `ERR_DNS_NO_RECORDS`, or why neither family has an answer.
 */
export async function addressesOf(
  name: string,
  servers: readonly Server[],
  context: ExchangeContext,
  last: LastAddresses,
): Promise<Addresses> {
  const { runtime, signal } = context;
  const late = new AbortController();
  const forget = onAbort(signal, () => late.abort(signal.reason));
  let grace: Timer | undefined;
  const answers = await Promise.allSettled(
    families.map(async (type) => {
      const { records, ttlMs } = await resolve({ name, type }, servers, { ...context, signal: late.signal });
      const hosts = hostsOf(records);
      last.set(name, type, hosts);
      if (hosts.length > 0)
        grace ??= runtime.setTimer(GRACE_MS, () =>
          late.abort(new DisgoverError('DNS_TIMEOUT', `no answer for ${type} of ${quote(name)}`)),
        );
      return { hosts, ttlMs };
    }),
  );
  grace?.cancel();
  forget();
  signal.throwIfAborted();
  const found = answers.flatMap((answer) => (answer.status === 'fulfilled' ? [answer.value] : []));
  const failed = answers.find((answer) => answer.status === 'rejected');
  if (found.some(({ hosts }) => hosts.length > 0)) {
    const ttls = found.map(({ ttlMs }) => ttlMs);
    return {
      hosts: families.flatMap((type) => last.get(name, type)),
      ttlMs: Math.min(...ttls, failed === undefined ? Number.POSITIVE_INFINITY : RETRY_MS),
    };
  }
  if (failed !== undefined) throw asDisgoverError(failed.reason);
  throw new DisgoverError(
    'DNS_NO_RECORDS',
    `${quote(name)} has no A and no AAAA records; for SRV records take dnssrv://`,
  );
}

/** The addresses of a name among what came along with its SRV record, which spares the questions. */
export function addressesIn(additionals: readonly Answer[], name: string): Addresses | undefined {
  const records = additionals.flatMap((record) =>
    (record.type === 'A' || record.type === 'AAAA') && record.name.toLowerCase() === name.toLowerCase()
      ? [record]
      : [],
  );
  if (records.length === 0) return undefined;
  return {
    hosts: hostsOf(records),
    ttlMs: 1_000 * Math.min(...records.map(({ ttl = 0 }) => ttl)),
  };
}

/** The package that decodes has spellings of its own. */
function hostsOf(records: readonly StringAnswer[]): string[] {
  return records.flatMap(({ data }) => canonicalIp(data) ?? []);
}
