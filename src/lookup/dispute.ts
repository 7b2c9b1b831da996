// A node may not know that it was none of the holders for a while: in a network that grows fast, its table lags behind. It has missed a
// withdrawal then, which the closest nodes have heard. So the host decides where closer nodes deny what a further one has.

import type { Contacts } from '../contacts/contacts.js';
import { DisgoverError, Refusal } from '../errors.js';
import { compareDistance } from '../id/distance.js';
import type { Key } from '../id/key.js';
import { type Abortable, AbortScope, onAbort } from '../runtime/abort.js';
import type { Alarms } from '../runtime/alarms.js';
import type { EncodedContact } from '../wire/contact-codec.js';
import type { HostAsker } from './former-holders.js';
import type { WalkStep } from './run-lookup.js';

/** One closer node without the contact is usual: it has just joined. */
const DENIALS = 2;
/** How long a find waits for the host. */
const HOST_MS = 1_000;

export interface PartsForDispute extends HostAsker {
  readonly alarms: Alarms;
  readonly contacts: Pick<Contacts, 'cache' | 'pinged'>;
}

/** Which nodes of one walk vouch for a contact of the id. */
export class Votes {
  // Both are bounded by the requests of a walk.
  readonly #having: Key[] = [];
  readonly #lacking: Key[] = [];
  #isOnBehalf = false;

  add(step: WalkStep, hasContact: boolean): void {
    if (step.type === 'failed') return;
    this.#isOnBehalf ||= hasContact && step.isOnBehalf === true;
    (hasContact ? this.#having : this.#lacking).push(step.peer.key);
  }

  /** Whether several nodes lack the contact that are closer to it than all nodes that have it. */
  dispute(contact: EncodedContact): boolean {
    if (this.#isOnBehalf || this.#lacking.length < DENIALS) return false;
    const isCloser = (key: Key) =>
      this.#having.every((other) => compareDistance(contact.key, key, other) < 0);
    return this.#lacking.filter(isCloser).length >= DENIALS;
  }
}

/**
 * The contact after its host was asked; `undefined` where that does not host it any more. A host that does not answer leaves the holder's
 * word standing. `leftMs`: of the time of the find. @throws the signal's reason.
 */
export async function settleDispute(
  contact: EncodedContact,
  parts: PartsForDispute,
  leftMs: number,
  signal: Abortable,
): Promise<EncodedContact | undefined> {
  const { alarms, contacts } = parts;
  contacts.cache.delete(contact.id);
  const asking = new AbortScope();
  const stop = () => asking.abort(new DisgoverError('TIMEOUT', 'the find waits no longer for the host'));
  const alarm = alarms.after(Math.min(HOST_MS, leftMs), stop);
  const forget = onAbort(signal, stop);
  try {
    const current = await parts.askHost(contact, asking);
    const observed = current && contacts.pinged(current);
    return observed instanceof Refusal ? contact : observed?.standing;
  } catch {
    signal.throwIfAborted();
    return contact;
  } finally {
    alarm.cancel();
    forget();
  }
}
