// Asks the host of a contact that may be outdated.

import { DisgoverError, isRefused, Refusal } from '../../base/errors.js';
import { type Abortable, withTimeout } from '../../base/runtime/abort.js';
import type { Alarms } from '../../base/runtime/alarms.js';
import type { EncodedContact } from '../../base/wire/contact-codec.js';
import { wasNotDialled } from '../../net/session/dial-policy.js';
import type { Contacts } from '../contacts/contacts.js';

export interface VerifyParts {
  readonly alarms: Alarms;
  readonly contacts: Pick<Contacts, 'cache' | 'held' | 'pinged' | 'drop' | 'staleness'>;
  /** Resolves to the host's current contact, or `undefined` if it does not host the id. @throws as a ping. */
  askHost(contact: EncodedContact, signal: Abortable): Promise<EncodedContact | undefined>;
}

export interface HostCheck {
  readonly contact: EncodedContact;
  /** What to do if the host does not answer. The contact is kept if this node may not dial the host. */
  readonly ifSilent: 'keep' | 'drop';
  /** What to do if the connection is refused. Default: `ifSilent`. */
  readonly ifRefused?: 'keep' | 'drop';
  /** Set if no closer nodes dispute the contact. Our tombstone is then lifted if we may not dial the host. */
  readonly isUndisputed?: boolean;
}

/** Resolves to the current contact, or `undefined` if it is dropped. @throws the signal's reason. */
export async function verifyWithHost(
  { contact, ifSilent, ifRefused = ifSilent, isUndisputed = false }: HostCheck,
  parts: VerifyParts,
  ms: number,
  signal: Abortable | undefined,
): Promise<EncodedContact | undefined> {
  const { alarms, contacts } = parts;
  const unverified = ifSilent === 'keep' ? contact : undefined;
  contacts.cache.delete(contact.id);
  const reason = () => new DisgoverError('TIMEOUT', 'the host did not answer within the time of the find');
  const { tombstones } = contacts.held;
  const { mark } = tombstones;
  let current: EncodedContact | undefined = contact;
  try {
    current = await withTimeout({ timers: alarms, ms, signal, reason }, (stop) =>
      parts.askHost(contact, stop),
    );
    if (current !== undefined && !(current.parse() instanceof Refusal)) tombstones.lift(current, mark);
  } catch (error) {
    signal?.throwIfAborted();
    if (ifRefused === 'drop' && isRefused(error)) return undefined;
    if (!(error instanceof DisgoverError && wasNotDialled(error))) return unverified;
    if (isUndisputed) tombstones.lift(contact, mark);
  }
  if (!current?.equals(contact) && contacts.staleness(contact) !== undefined) contacts.drop(contact);
  const observed = current && contacts.pinged(current);
  return observed instanceof Refusal ? unverified : observed?.current;
}
