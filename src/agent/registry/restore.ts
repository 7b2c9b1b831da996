// Takes over the stored records at the start.

import type { NodeExtensionHost } from '../../contracts/extension.js';
import type { DisgoverError, Logger } from '../../index.js';
import { sleep } from '../../runtime/sleep.js';
import { wallClock } from '../../runtime/wall-clock.js';
import type { LegacyRecord, Store } from '../store/store.js';
import { consulId } from './consul-id.js';
import { digestOf, filledFields, nextVersion, restoredVersion } from './contact-versions.js';
import type { RegistrationRecord } from './record.js';
import type { Records } from './records.js';
import type { Rivals } from './rivals.js';

export interface RestoreParts {
  readonly host: NodeExtensionHost;
  readonly records: Records;
  readonly rivals: Rivals;
  readonly store: Store;
  readonly log: Logger;
}

export async function restore(parts: RestoreParts): Promise<void> {
  for (const page of parts.store.records()) {
    await Promise.all(
      page.map((stored) => parts.records.run(stored.contact.id, () => restoreOne(parts, stored))),
    );
    // The node answers other members between two pages.
    await sleep(parts.host.runtime, 0);
  }
}

async function restoreOne(parts: RestoreParts, stored: RegistrationRecord | LegacyRecord): Promise<void> {
  const { host, records, rivals, log } = parts;
  const { id } = stored.contact;
  try {
    if (!('stamp' in stored)) {
      const record = migrated(parts, stored);
      // Without a stored version, any other registration of the id counts as the later one.
      return rivals.of(record.contact).length > 0
        ? records.saveLater(id)
        : await records.restore(record, true);
    }
    if (rivals.isDeleted(stored) || rivals.winnerOver(stored) !== undefined) return records.saveLater(id);
    const contact = restoredVersion(host, stored);
    // A new address alone is not stored, since each start fills it in.
    await records.restore(
      contact === stored.contact ? stored : { ...stored, contact },
      host.refusalOf !== undefined,
    );
  } catch (error) {
    // For example, the arbiter was changed. The record stays in the store for the next start.
    const { code, message } = error as DisgoverError;
    log.warn({ id, code }, `a stored registration is refused: ${message}`);
  }
}

function migrated(
  { host, records }: RestoreParts,
  { contact: given, ttl, expiresAt, check }: LegacyRecord,
): RegistrationRecord {
  const contact = nextVersion(host, given);
  const stamp = records.nextStamp(given.id);
  const terms = {
    contact,
    stamp,
    handle: stamp,
    digest: digestOf(given),
    filled: filledFields(given, contact),
  };
  // Schema 1 kept the TTL check of a Consul service as a lease.
  if (ttl !== undefined && given.id === consulId(host.contact.id, Object(given.data).id))
    return { ...terms, check: { ttl }, dueAt: expiresAt };
  return {
    ...terms,
    ttl,
    expiresAt,
    check,
    dueAt: check?.ttl && wallClock(host.runtime) + 1_000 * check.ttl,
  };
}
