// An agent that has lost its data directory gets its clients' puts again, under a new key. These puts end the
// rows of the former key, but must not end the records of a backup. So each leaves a second tombstone, a mark.
// Unlike rows, tombstones outlast a power cut and a forgotten member.
//
// A record was only repeated if its mark is the latest tombstone of the id.

import { idOf } from '../../base/id/contact-id.js';
import type { EncodedContact } from '../../base/wire/contact-codec.js';
import type { Tombstone } from '../../cluster/directory/tombstones.js';
import type { AgentRows } from '../../cluster/hosting/agent-rows.js';
import type { RegistrationRecord } from './record.js';

/** The origin of all marks. No node has this id. */
const MARK = idOf('disgover repetition');

export function markOf({ rules }: AgentRows, contact: EncodedContact, stamp: number): readonly Tombstone[] {
  return [rules.tombstoneFor(MARK, contact, stamp) ?? []].flat();
}

export function isMarked({ rules }: AgentRows, { contact, stamp }: RegistrationRecord): boolean {
  const all = rules.tombstones.of(contact.id);
  return (
    all.some((one) => one.origin === MARK && one.stamp === stamp) && all.every((one) => one.stamp <= stamp)
  );
}

/** The tombstones that void the mark of an id, because its repetition changes or ends. */
export function unmarked(rows: AgentRows, { contact, isStandby }: RegistrationRecord): readonly Tombstone[] {
  // A standby ends no row, so it is no repetition.
  if (isStandby) return [];
  const all = rows.rules.tombstones.of(contact.id);
  const mark = all.find(({ origin }) => origin === MARK);
  const isValid = mark !== undefined && all.some((one) => one !== mark && one.stamp === mark.stamp);
  return isValid ? markOf(rows, contact, mark.stamp + 1) : [];
}
