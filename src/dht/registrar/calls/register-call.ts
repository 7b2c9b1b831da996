// A call of `register`: announces the contact, and a later version of it where another contact is in its way.

import type { RegisterOptions } from '../../../base/call-options.js';
import type { Contact } from '../../../base/contracts/contact.js';
import type { ContactId } from '../../../base/id/contact-id.js';
import { limits } from '../../../base/limits.js';
import { EncodedContact } from '../../../base/wire/contact-codec.js';
import { copyOfPlain } from '../../contact-input.js';
import type { Contacts } from '../../contacts/contacts.js';
import type { Caller } from '../announce-queue.js';
import type { ContactBuilder } from '../contact-builder.js';
import { Call, type Wake } from './call.js';
import type { Overlap, Overlaps } from './overlaps.js';

export interface RegisterParts {
  readonly wake: Wake;
  readonly contacts: Contacts;
  readonly entities: ContactBuilder;
  readonly overlaps: Overlaps;
  /** Resolves when it is known where entities can be asked for. Absent where that is known already. */
  readonly ready: () => Promise<void> | undefined;
  /** Registers the contact. The call is done when the holders were told. @throws what the call of `register` does. */
  readonly announce: (contact: EncodedContact, call: Registering) => void;
  /** Ends the registration of a call that has failed. Does not throw. */
  readonly takeBack: (id: ContactId) => void;
}

/** A call of `register` whose contact has been checked. */
export interface Registering extends Caller {
  /** As the application wrote it. */
  readonly given: EncodedContact;
  readonly lifetimeSeconds: number | undefined;
}

/** The first may meet a newer contact at some holders, and the second a still newer one at others. */
const ATTEMPTS = 3;

export class RegisterCall extends Call<Contact> implements Registering {
  readonly lifetimeSeconds: number | undefined;
  readonly #parts: RegisterParts;
  /** The contact of the application, or what `ContactBuilder.read` has made of it. */
  #given: unknown;
  /** From the first step on: the calls for the same id, and the number of this one among them. */
  #overlap: Overlap | undefined;
  #number = 0;
  /** The version that was announced last. */
  #announced: EncodedContact | undefined;
  #attempts = 0;
  /** Whether the id was not registered before this call. */
  #isNew = false;

  constructor(parts: RegisterParts, contact: unknown, { signal, ttlMs }: RegisterOptions) {
    super(parts.wake, signal);
    this.#parts = parts;
    this.#given = contact;
    const isUsual = ttlMs === undefined || ttlMs === limits.registrationMs;
    this.lifetimeSeconds = isUsual ? undefined : Math.ceil(ttlMs / 1_000);
  }

  /** @throws as `ContactBuilder.read`. */
  get given(): EncodedContact {
    const given =
      this.#given instanceof EncodedContact ? this.#given : this.#parts.entities.read(this.#given);
    this.#given = given;
    return given;
  }

  copyArguments(): void {
    this.#given = copyOfPlain(this.#given) ?? this.given;
  }

  protected firstStep(): Contact | undefined {
    this.#overlap = this.#parts.overlaps.enter(this.given.id);
    this.#number = this.#overlap.last;
    const isReady = this.#parts.ready();
    if (isReady === undefined) return this.#announceFirst();
    isReady.then(
      () => this.onDone(),
      (fault) => this.onAbort(fault),
    );
    return undefined;
  }

  protected nextStep(): Contact | undefined {
    const { contacts, entities } = this.#parts;
    const announced = this.#announced;
    if (announced === undefined) return this.#announceFirst();
    const against = this.#decides && this.#attempts < ATTEMPTS ? contacts.displacerOf(announced) : undefined;
    const next = against && entities.nextAgainst(against, this.given);
    return next === undefined || next.equals(announced) ? this.#standing(announced) : this.#announce(next);
  }

  protected override cleanUp(hasFailed: boolean): void {
    const overlap = this.#overlap;
    if (overlap === undefined) return;
    overlap.isTentative &&= hasFailed;
    const haveAllFailed = overlap.isTentative && overlap.calls === 1;
    if (haveAllFailed || (hasFailed && this.#isNew && this.#decides)) this.#parts.takeBack(overlap.id);
    this.#parts.overlaps.leave(overlap);
  }

  /** Whether no later call has changed what is registered. */
  get #decides(): boolean {
    return this.#overlap?.decidedBy === this.#number;
  }

  #announceFirst(): Contact | undefined {
    const { contacts, entities } = this.#parts;
    const overlap = this.#overlap as Overlap;
    const { id } = overlap;
    const first = entities.nextOf(contacts.latest(id), this.given);
    if (overlap.decidedBy > this.#number) return this.#standing(first);
    this.#isNew = !contacts.registrations.has(id);
    overlap.isTentative ||= this.#isNew;
    overlap.decidedBy = this.#number;
    return this.#announce(first);
  }

  #announce(version: EncodedContact): undefined {
    this.signal?.throwIfAborted();
    this.#announced = version;
    this.#attempts++;
    this.#parts.announce(version, this);
  }

  /** The contact that stands; `version` where a later call has unregistered the id. */
  #standing(version: EncodedContact): Contact {
    const standing = this.#parts.contacts.registered(version.id) ?? version;
    const { contact } = standing;
    standing.forgetParsed(); // kept by the thousand (bench: `memory`)
    return contact;
  }
}
