// Trouble that does no harm yet. The health route, the metrics and the log all read it here.

import type { Contact } from '../base/contracts/contact.js';
import { quote } from '../base/errors.js';
import { wallClock } from '../base/runtime/wall-clock.js';
import type { AgentWarning } from '../client/operations.js';
import type { Cluster } from '../cluster/index.js';
import { addressOf } from '../cluster/member.js';
import type { CertificateEnd } from './certificate-ends.js';
import type { AgentDeps } from './deps.js';
import type { DiskSpace } from './store/disk-space.js';

const MIB = 2 ** 20;
/** Tools renew a certificate when a third of its life is left. So at a fifth, a renewal is overdue. */
const CERTIFICATE = { share: 1 / 5, maxMs: 30 * 86_400_000 };
const DISK = { share: 1 / 10, maxBytes: 1_024 * MIB };
/** The most names that are reported, and the most members for each. */
const MAX_LISTED = 5;
const LOG_MS = 60_000;

const sources: Readonly<Record<string, (deps: AgentDeps) => readonly (string | undefined)[]>> = {
  reload: ({ reloads }) => [reloads.problem],
  services: ({ servicesProblem }) => [servicesProblem()],
  certificate: ({ certificates, runtime }) =>
    certificates().map((end) => ofCertificate(end, wallClock(runtime))),
  disk: ({ diskSpace }) => [ofDisk(diskSpace())],
  name: ({ cluster }) => ofNames(cluster),
};

export const WARNING_KINDS = Object.keys(sources);

export function warningsOf(deps: AgentDeps): readonly AgentWarning[] {
  return Object.entries(sources).flatMap(([kind, read]) =>
    read(deps).flatMap((message) => (message === undefined ? [] : { kind, message })),
  );
}

/** Logs each new warning, except those about reloads and services. Returns a function that stops it. */
export function logWarnings(deps: AgentDeps): () => void {
  let logged: readonly string[] = [];
  const check = () => {
    const warnings = warningsOf(deps).filter(({ kind }) => kind !== 'reload' && kind !== 'services');
    for (const { kind, message } of warnings) if (!logged.includes(message)) deps.log.warn({ kind }, message);
    logged = warnings.map(({ message }) => message);
    timer = deps.runtime.setTimer(LOG_MS, check);
  };
  let timer = deps.runtime.setTimer(LOG_MS, check);
  return () => timer.cancel();
}

function ofCertificate({ key, from, to, validTo }: CertificateEnd, now: number): string | undefined {
  if (to - now > Math.min(CERTIFICATE.share * (to - from), CERTIFICATE.maxMs)) return undefined;
  return `the certificate in ${key} ${to < now ? 'has expired' : 'expires'} at ${validTo}: renew it, and reload`;
}

function ofDisk(disk: DiskSpace | undefined): string | undefined {
  if (disk === undefined) return undefined;
  const least = Math.min(DISK.share * disk.size, DISK.maxBytes);
  return disk.free < least
    ? `the disk of the data directory has less than ${Math.ceil(least / MIB)} MiB free`
    : undefined;
}

function ofNames(cluster: Cluster): string[] {
  // Keyed by the name in lower case, because DNS and Consul's routes ignore case. `name` is as it was configured.
  const groups = new Map<string, { readonly name: string; readonly at: string[] }>();
  for (const { id, state, tags, transport } of cluster.members()) {
    if (state !== 'alive' || tags.name === undefined) continue;
    const key = tags.name.toLowerCase();
    const group = groups.get(key) ?? { name: tags.name, at: [] };
    if (group.at.length < MAX_LISTED) group.at.push(addressOf({ id, transport } as Contact));
    groups.set(key, group);
  }
  return [...groups.values()]
    .filter(({ at }) => at.length > 1)
    .slice(0, MAX_LISTED)
    .map(
      ({ name, at }) =>
        `the members at ${at.join(', ')} share the name ${quote(name)}, so Consul's clients take them for one: give each its own`,
    );
}
