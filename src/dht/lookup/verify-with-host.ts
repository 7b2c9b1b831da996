// Asks the host of a contact that may be outdated.

import { DisgoverError, isRefused, Refusal } from '../../base/errors.js';
import { type Abortable, AbortScope, onAbort } from '../../base/runtime/abort.js';
import type { Alarms } from '../../base/runtime/alarms.js';
import type { EncodedContact } from '../../base/wire/contact-codec.js';
import { wasNotDialled } from '../../net/session/dial-policy.js';
import type { Contacts } from '../contacts/contacts.js';

export interface VerifyParts {
  readonly alarms: Alarms;
  readonly contacts: Pick<Contacts, 'cache' | 'held' | 'pinged' | 'drop' | 'staleness'>;
  /** The contact as its host has it now; `undefined` if it does not host the id. @throws as a ping. */
  askHost(contact: EncodedContact, signal: Abortable): Promise<EncodedContact | undefined>;
}

export interface VerifyOptions {
  /** In the time of `runtime.now()`. */
  readonly deadline: number;
  readonly signal: Abortable | undefined;
  /** What becomes of the contact if its host does not answer. It stays if this node may not dial the host. */
  readonly ifSilent: 'keep' | 'drop';
  /** The same, if nothing listens at its address. Default: `ifSilent`. */
  readonly ifRefused?: 'keep' | 'drop';
  /** Whether the holders' word lifts a remembered withdrawal if this node may not dial the host. */
  readonly isUndisputed?: boolean;
}

/** The current contact; `undefined` if the host no longer has it. @throws the signal's reason. */
export async function verifyWithHost(
  contact: EncodedContact,
  parts: VerifyParts,
  { deadline, signal, ifSilent, ifRefused = ifSilent, isUndisputed = false }: VerifyOptions,
): Promise<EncodedContact | undefined> {
  const { alarms, contacts } = parts;
  const unverified = ifSilent === 'keep' ? contact : undefined;
  contacts.cache.delete(contact.id);
  const asking = new AbortScope();
  const stop = () => asking.abort(new DisgoverError('TIMEOUT', 'the find waits no longer for the host'));
  const alarm = alarms.at(deadline, stop);
  const forget = onAbort(signal, stop);
  const { tombstones } = contacts.held;
  const { mark } = tombstones;
  let current: EncodedContact | undefined = contact;
  try {
    current = await parts.askHost(contact, asking);
    if (current !== undefined && !(current.parse() instanceof Refusal)) tombstones.lift(current, mark);
  } catch (error) {
    signal?.throwIfAborted();
    if (ifRefused === 'drop' && isRefused(error)) return undefined;
    if (!(error instanceof DisgoverError && wasNotDialled(error))) return unverified;
    if (isUndisputed) tombstones.lift(contact, mark);
  } finally {
    alarm.cancel();
    forget();
  }
  if (!current?.equals(contact) && contacts.staleness(contact) !== undefined) contacts.drop(contact);
  const observed = current && contacts.pinged(current);
  return observed instanceof Refusal ? unverified : observed?.current;
}
