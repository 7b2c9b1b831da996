// Finds mistakes in a valid list of seeds, such as duplicates or the node's own address.

import { parseAddress } from '../../dht/bootstrap/seed.js';
import type { Findings } from './findings.js';
import type { Settings } from './keys.js';
import { DEFAULT_LISTEN, isUnreachable } from './transports.js';

export function checkSeeds(settings: Settings, findings: Findings): void {
  const { listen = DEFAULT_LISTEN, advertise = [], seeds = [], expect } = settings;
  const addresses = seeds.filter((seed) => typeof seed === 'string');
  const twice = new Set(addresses.filter((seed, i) => addresses.indexOf(seed) !== i));
  const { name } = findings.placeOf('seeds');
  for (const seed of twice) findings.notes.push(`${name}: ${seed} is listed twice`);
  if (isUnreachable(settings, addresses))
    findings.notes.push(
      `others cannot dial 127.0.0.1: ${findings.setting('listen', '"tcp://OWN-ADDRESS:PORT"')} lets them`,
    );
  const own = [...listen, ...advertise];
  const isOwn = (seed: string) => {
    const { type, host, port } = parseAddress(seed, 'tcp');
    return own.some((one) => one.type === type && one.host === host && one.port === port);
  };
  const isAlone = addresses.length === seeds.length && addresses.length > 0 && addresses.every(isOwn);
  if (!isAlone || expect === 1) return;
  const advice = `name another node, or say with ${findings.setting('expect', '1')} that this one begins alone`;
  findings.refuse('seeds', 'SEED_IS_SELF', advice);
}
