// Loads and republishes the stored records at the start.

import { isDeepStrictEqual } from 'node:util';
import type { NodeExtensionHost } from '../../base/contracts/extension.js';
import { sleep } from '../../base/runtime/sleep.js';
import { wallClock } from '../../base/runtime/wall-clock.js';
import { EncodedContact } from '../../base/wire/contact-codec.js';
import type { AgentRows } from '../../cluster/agent-rows.js';
import type { Contact, DisgoverError, Logger } from '../../index.js';
import type { LegacyRecord, Store, StoredRecord } from '../store/store.js';
import { consulId } from './consul-id.js';
import { digestOf, filledFields, nextVersion, versionAfter } from './contact-versions.js';
import type { RegistrationRecord } from './record.js';
import type { Records } from './records.js';
import type { Rivals } from './rivals.js';
import { type SingleCheck, withCheckList } from './single-check.js';

export interface RestoreParts {
  readonly host: NodeExtensionHost;
  readonly rows: Pick<AgentRows, 'own'>;
  readonly records: Records;
  readonly rivals: Rivals;
  readonly store: Store;
  readonly log: Logger;
}

export async function restore(parts: RestoreParts): Promise<void> {
  const { host, records, store, log } = parts;
  // The first record tells whether the arbiter was changed to one that fills in other fields.
  let hasNewFields: boolean | undefined;
  const restoreOne = async (stored: StoredRecord | LegacyRecord) => {
    const { contact } = stored;
    try {
      if (!('stamp' in stored)) return await restoreLegacy(parts, stored);
      hasNewFields ??= Object.keys(host.versions.next(contact, undefined).contact).some(
        (name) => !(name in contact),
      );
      await restoreRecord(parts, stored, hasNewFields);
    } catch (error) {
      // The record stays in the store for the next start.
      const { code, message } = error as DisgoverError;
      log.warn({ id: contact.id, code }, `a stored registration is refused: ${message}`);
    }
  };
  // A signature covers the address, so signed contacts are read as they were stored.
  for (const page of store.records(host.refusalOf === undefined ? host.contact.transport : undefined)) {
    await Promise.all(page.map((stored) => records.run(stored.contact.id, () => restoreOne(stored))));
    parts.rows.own.draft();
    // The node answers other members between two pages.
    await sleep(host.runtime, 0);
  }
}

/** Restores the stored version at the present address. A new address alone is not stored. */
async function restoreRecord(
  { host, records, rivals }: RestoreParts,
  stored: StoredRecord,
  hasNewFields: boolean,
): Promise<void> {
  const isSigned = host.refusalOf !== undefined;
  const contact = EncodedContact.from(
    isSigned ? stored.contact : relocated(host, stored.contact, hasNewFields),
  );
  // The service list will keep it. Pinned now, it is parsed only once.
  if (stored.contact.service !== undefined) contact.pinParsed();
  const record = withCheckList({ ...stored, contact }, host.contact.id);
  if (rivals.isDeleted(record) || rivals.winnerOver(record) !== undefined) records.saveLater(contact.id);
  else if (!isSigned) await records.restore(record, hasNewFields);
  else {
    // The last process has signed a withdrawal, or may have. The new version has to follow that.
    const withdrawal = versionAfter(host, record, stored.contact);
    await records.restore({ ...record, contact: versionAfter(host, record, withdrawal.contact) }, true);
  }
  // Holders outside the cluster may still have the contact. A standby must not sign a withdrawal, which would
  // end its primary.
  if (host.versions.own(contact.id) === undefined && !(isSigned && stored.isStandby))
    host.versions.retract(contact);
}

function relocated(host: NodeExtensionHost, stored: Contact, hasNewFields: boolean): Contact {
  const { transport } = host.contact;
  if (transport !== undefined && !hasNewFields)
    return isDeepStrictEqual(stored.transport, transport) ? stored : { ...stored, transport };
  // A node that cannot be dialled has the addresses of its relays, or none.
  const { transport: _, ...fields } = stored;
  return { ...host.versions.next(stored, undefined).contact, ...fields };
}

/** Without a stored version, any other registration of the id counts as the later one. */
function restoreLegacy(parts: RestoreParts, stored: LegacyRecord): Promise<void> | void {
  const { records, rivals } = parts;
  const record = withCheckList(migrated(parts, stored), parts.host.contact.id);
  const hasRival = rivals.of(record.contact).length > 0;
  return hasRival ? records.saveLater(record.contact.id) : records.restore(record, true);
}

function migrated(
  { host, records }: RestoreParts,
  { contact: given, ttl, expiresAt, check }: LegacyRecord,
): RegistrationRecord & SingleCheck {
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
