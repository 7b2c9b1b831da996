// The ids that this node owns by a claim. An ownership ends with its registration, and ends the registration
// when a living host outranks it.

import type { RegisterOptions } from '../../base/call-options.js';
import type { Contact } from '../../base/contracts/contact.js';
import { DisgoverError, type FaultCode, quote } from '../../base/errors.js';
import type { ContactId } from '../../base/id/contact-id.js';
import { type Abortable, abortable, onAbort } from '../../base/runtime/abort.js';
import { LazyMap } from '../../base/runtime/lazy-map.js';
import { withResolvers } from '../../base/runtime/with-resolvers.js';
import type { EncodedContact } from '../../base/wire/contact-codec.js';
import type { NodeParts } from '../parts.js';
import type { ExactVersions } from '../registrar/versions.js';

export interface ClaimResult<Owner extends Contact = Contact> {
  /** Whether this node hosts the id. */
  readonly isMine: boolean;
  /** The contact of the owner. */
  readonly contact: Owner;
  /** Aborts when this node no longer owns the id. It has already aborted if `isMine` is false. */
  readonly lost: AbortSignal;
}

export interface OwnershipsParts
  extends Pick<NodeParts, 'alarms' | 'self' | 'contacts' | 'reports' | 'admission'> {
  readonly roundTrip: { readonly deadlineMs: number };
  readonly registrar: {
    readonly versions: Pick<ExactVersions, 'next'>;
    register(contact: EncodedContact, options: RegisterOptions, afterStamp: number): Promise<Contact>;
    unregister(id: ContactId, signal: undefined): Promise<boolean>;
  };
}

/** A won ballot. */
export interface Win {
  /** The stamp of the dead owner, or 0. */
  readonly deadStamp: number;
  readonly voters: readonly EncodedContact[] | undefined;
}

/** A claim that has won, and is announcing its contact. */
interface Taking {
  readonly voters: Win['voters'];
  winner?: Contact;
  refusal?: FaultCode;
}

/** With these refusals, the holders would let another claim win. */
const NOT_HELD: ReadonlySet<FaultCode> = new Set([
  'ID_KEY_MISMATCH',
  'TOO_MANY_CONTACTS',
  'BAD_SIGNATURE',
  'DIAL_FAILED',
]);

export class Ownerships {
  readonly #parts: OwnershipsParts;
  // Bounded by the registrations.
  readonly #owned = new LazyMap<ContactId, AbortController>();
  // Bounded by the running claims.
  readonly #taking = new LazyMap<ContactId, Taking>();
  // One error for each cause, since a million ownerships may end at once.
  #reasons: Record<'taken' | 'ended', AbortSignal> | undefined;

  constructor(parts: OwnershipsParts) {
    this.#parts = parts;
  }

  /** Registers the contact after a won ballot. */
  async take(
    given: EncodedContact,
    ttlMs: number | undefined,
    { deadStamp, voters }: Win,
    signal: Abortable,
  ): Promise<ClaimResult> {
    const { registrar, contacts, self, alarms, roundTrip } = this.#parts;
    const { id } = given;
    signal.throwIfAborted();
    const known = contacts.latest(id);
    if (known !== undefined) this.checkKey(given, known);
    const lost = this.#own(id);
    const taking: Taking = { voters };
    this.#taking.set(id, taking);
    if (deadStamp > 0) contacts.replicas.doubtOthers(id, self.contact.id);
    // The announce waits for silent holders. The others have it by then, and the reservations last.
    const late = withResolvers();
    const alarm = alarms.after(
      2 * roundTrip.deadlineMs,
      () => contacts.registrations.has(id) && late.resolve(),
    );
    const forget = onAbort(signal, () => this.#release(id));
    try {
      const registered = registrar.register(given, ttlMs === undefined ? {} : { ttlMs }, deadStamp);
      const result = await abortable(Promise.race([registered, late.promise]), signal);
      if (taking.refusal !== undefined)
        throw new DisgoverError(taking.refusal, `the holders refuse the claimed contact of ${quote(id)}`);
      const contact = taking.winner ?? contactOf(contacts.registrations.own(id)) ?? (result as Contact);
      return { isMine: taking.winner === undefined, contact, lost };
    } catch (error) {
      if (!signal.aborted) this.#release(id);
      throw error;
    } finally {
      alarm.cancel();
      forget();
      if (this.#taking.get(id) === taking) this.#taking.delete(id);
    }
  }

  /** The closest nodes of an id whose claim has just won. Its announce needs no lookup. */
  votersOf(id: ContactId): readonly EncodedContact[] | undefined {
    return this.#taking.get(id)?.voters;
  }

  /** Silence does not free a signed name. @throws the refusal that the holders would give. */
  checkKey(given: EncodedContact, known: EncodedContact): void {
    const { admission, contacts, registrar } = this.#parts;
    const next =
      admission?.hasOwners && (registrar.versions.next(given.contact, known.contact) as EncodedContact);
    const refusal = next && contacts.screening.refusalOf(next, { known });
    if (refusal) throw DisgoverError.from(refusal);
  }

  /** The result of a claim whose id has a living host, which may be this node. */
  resultOf(owner: EncodedContact): ClaimResult {
    const isMine = this.#parts.contacts.registrations.own(owner.id)?.equals(owner) === true;
    return { isMine, contact: owner.contact, lost: isMine ? this.#own(owner.id) : this.#listen().taken };
  }

  close(reason: DisgoverError): void {
    for (const controller of this.#owned.values()) controller.abort(reason);
    this.#owned.clear();
  }

  #own(id: ContactId): AbortSignal {
    this.#listen();
    const controller = this.#owned.get(id) ?? new AbortController();
    this.#owned.set(id, controller);
    return controller.signal;
  }

  /** Nodes that never claim need no listeners. */
  #listen(): Record<'taken' | 'ended', AbortSignal> {
    if (this.#reasons !== undefined) return this.#reasons;
    const { contacts, reports } = this.#parts;
    contacts.registrations.onChange(({ id, contact }) => contact ?? this.#end(id, 'ended'));
    reports.events.on('displaced', ({ own: { id }, standing }) => {
      const taking = this.#taking.get(id);
      if (taking !== undefined) taking.winner = standing;
      if (this.#owned.has(id)) this.#release(id, 'taken');
    });
    reports.events.on('registrationRefused', ({ id, code }) => {
      const taking = this.#taking.get(id);
      if (taking !== undefined && NOT_HELD.has(code)) taking.refusal = code;
    });
    const aborted = (detail: string) => AbortSignal.abort(new DisgoverError('CLAIM_LOST', detail));
    this.#reasons = { taken: aborted('another host has the id'), ended: aborted('the id is unregistered') };
    return this.#reasons;
  }

  /** Ends the ownership and its registration. Listeners run later, since the engine is in the middle of a step. */
  #release(id: ContactId, why: 'taken' | 'ended' = 'ended'): void {
    queueMicrotask(() => void this.#parts.registrar.unregister(id, undefined).catch(() => {}));
    this.#end(id, why);
  }

  #end(id: ContactId, why: 'taken' | 'ended'): void {
    const controller = this.#owned.get(id);
    if (controller === undefined) return;
    this.#owned.delete(id);
    queueMicrotask(() => controller.abort(this.#listen()[why].reason));
  }
}

function contactOf(own: EncodedContact | undefined): Contact | undefined {
  const contact = own?.contact;
  own?.forgetParsed(); // saves memory with many registrations
  return contact;
}
