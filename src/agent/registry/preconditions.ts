// What must hold before a write of a client: its rights, handle and conditions, and the admission.

import { isFailing } from '../../cluster/directory/row-state.js';
import { type Contact, type ContactId, DisgoverError } from '../../index.js';
import { precedes, readHandle } from './handle.js';
import type { RegistrationRecord } from './record.js';
import type { Records } from './records.js';
import type { Rivals } from './rivals.js';

/** If one of the functions throws, the call ends with this error and has changed nothing. */
export interface WriteOptions {
  /** Gets the current contact, failing or not. No other write of the id at this agent intervenes. */
  readonly expect?: ((current: Contact | undefined) => void) | undefined;
  /** Called with each contact that the write could change or end, also those of stopped agents. */
  readonly authorize?: ((contact: Contact) => void) | undefined;
  /** From an earlier put: the call acts only on that registration. @throws DisgoverError `ERR_SUPERSEDED`. */
  readonly handle?: string | undefined;
}

export interface PreconditionsDeps {
  readonly records: Records;
  readonly rivals: Rivals;
  /** Why the agent is not admitted, if it is not. Only writes of clients call it. */
  readonly whyNotAdmitted: () => string | undefined;
}

export class Preconditions {
  readonly #deps: PreconditionsDeps;

  constructor(deps: PreconditionsDeps) {
    this.#deps = deps;
  }

  /**
   * Checks rights, handle and conditions. Returns the record, unless a tombstone has just ended it or it
   * precedes the handle. Conditions refer to a standby or failing record of this agent, unless the write
   * takes over the name.
   */
  check(
    id: ContactId,
    { expect, authorize, handle }: WriteOptions,
    isTakeOver = false,
  ): RegistrationRecord | undefined {
    const { records, rivals } = this.#deps;
    const stored = records.get(id);
    const living = stored && !rivals.isDeleted(stored) ? stored : undefined;
    if (authorize !== undefined)
      for (const { contact } of [living ?? [], rivals.all(id)].flat()) authorize(contact.contact);
    const held = handle === undefined ? undefined : readHandle(handle);
    const record = living && held && precedes(living, held) ? undefined : living;
    if (held !== undefined && held.handle !== record?.handle) {
      const successor = rivals.successorOf(id, held);
      const place = record ? 'this agent' : successor && rivals.hostOf(successor);
      if (place) throw new DisgoverError('SUPERSEDED', `${place} has another registration in its place`);
    }
    const isOwn = record && !isTakeOver && (record.isStandby || isFailing(records.healthOf(record)));
    expect?.(isOwn ? record.contact.contact : rivals.current(id, record)?.contact);
    return record;
  }

  /** A write on an outdated list would end the registrations of others much later, at the next admission. */
  checkAdmitted(): void {
    const cause = this.#deps.whyNotAdmitted();
    if (cause !== undefined)
      throw new DisgoverError('NOT_READY', `${cause}, so it cannot remove the registration of another host`);
  }
}
