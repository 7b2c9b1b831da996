// One call of `register`. It announces the contact, and then a newer version if holders have a rival contact.
// A failed call rolls back a new registration, but keeps a contact that has replaced an earlier one.

import type { RegisterOptions } from '../../../base/call-options.js';
import type { Contact } from '../../../base/contracts/contact.js';
import type { ContactId } from '../../../base/id/contact-id.js';
import { limits } from '../../../base/limits.js';
import { EncodedContact } from '../../../base/wire/contact-codec.js';
import { copyOfPlain } from '../../contact-input.js';
import type { StampOptions } from '../../contacts/contacts.js';
import type { Caller } from '../announce-queue.js';
import { Call, type CallDeps } from './call.js';
import type { Overlap } from './overlaps.js';
import { UnregisterCall } from './unregister-call.js';

export interface Registering extends Caller {
  /** The contact as the application wrote it. */
  readonly given: EncodedContact;
  readonly lifetimeSeconds: number | undefined;
  readonly terms?: ClaimSettings | undefined;
}

/**
 * Extra settings for a registration made by a claim. An owner that updates its contact sets `keepsStamp`, to keep
 * the original time of registration. Such an update does not retry when holders report a conflicting contact.
 */
export interface ClaimSettings extends StampOptions {
  /** An ended version, such as a dead owner's contact. The new version must still supersede it. */
  readonly follows?: EncodedContact | undefined;
  readonly leaseMs?: number | undefined;
  /** Runs just before the registration changes. It throws to prevent the change. */
  readonly check?: () => unknown;
}

/** Stores and announces the contact, then calls `call.onDone`. */
export function registerVersion(deps: CallDeps, contact: EncodedContact, call: Registering): void {
  const { contacts, self, relayed, announcer } = deps;
  const { id } = contact;
  const own = contacts.register(contact, call.terms);
  own.lifetimeSeconds = call.lifetimeSeconds;
  own.leaseMs = call.terms?.leaseMs ?? own.leaseMs;
  if (self.isClientOnly) relayed.keep(call.given);
  announcer.announce(id, call);
}

/**
 * The maximum number of versions that one call announces. A limit is needed because each announce may reveal
 * an even newer conflicting contact.
 */
const ATTEMPTS = 3;

export class RegisterCall extends Call<Contact> implements Registering {
  readonly lifetimeSeconds: number | undefined;
  readonly terms: ClaimSettings | undefined;
  /** The application's argument; after `ContactBuilder.read`, its encoded form. */
  #given: unknown;
  /** Shared by all running calls for this id. `firstStep` sets it, and numbers this call among them. */
  #overlap: Overlap | undefined;
  #sequenceNumber = 0;
  /** The version that was announced last. */
  #announced: EncodedContact | undefined;
  #attempts = 0;
  /** The registration before this call, if there was one. */
  #replaced: EncodedContact | undefined;
  /** Set once the call has started a find to check whether a conflicting contact is still registered. */
  #hasStartedReview = false;
  #isRivalConfirmed = false;

  constructor(deps: CallDeps, contact: unknown, { signal, ttlMs }: RegisterOptions, terms?: ClaimSettings) {
    super(deps, signal);
    this.terms = terms;
    this.#given = contact;
    const isDefault = ttlMs === undefined || ttlMs === limits.registrationMs;
    this.lifetimeSeconds = isDefault ? undefined : Math.ceil(ttlMs / 1_000);
  }

  /** @throws as `ContactBuilder.read`. */
  get given(): EncodedContact {
    const given = this.#given instanceof EncodedContact ? this.#given : this.deps.builder.read(this.#given);
    this.#given = given;
    return given;
  }

  copyArguments(): void {
    this.#given = copyOfPlain(this.#given) ?? this.given;
  }

  protected firstStep(): Contact | undefined {
    this.#overlap = this.deps.overlaps.begin(this.given.id);
    this.#sequenceNumber = this.#overlap.last;
    if (!this.deps.self.isClientOnly) return this.#announceFirst();
    // A client-only node needs relays first, because the contact contains their addresses.
    this.deps.relays.ready().then(
      () => this.onDone(),
      (error) => this.onAbort(error),
    );
    return undefined;
  }

  /**
   * Runs each time a wait ends: for relays, for an announce, or for the find that checks a conflict.
   * Announces a newer version if ours has lost, and finally returns the id's current contact.
   */
  protected nextStep(): Contact | undefined {
    const { winners } = this.deps;
    const announced = this.#announced;
    if (announced === undefined) return this.#announceFirst();
    const mayRetry = this.#isLatest && this.#attempts < ATTEMPTS && !this.terms?.keepsStamp;
    const next = mayRetry ? this.#versionAfter(announced) : undefined;
    if (next !== undefined) {
      this.terms?.check?.();
      return this.#announce(next);
    }
    const review = this.#hasStartedReview
      ? undefined
      : winners.confirmAfterRegister(announced.id, this.#replaced);
    if (review === undefined) return this.#currentContact(announced);
    this.#hasStartedReview = true;
    void review.then((isConfirmed) => {
      this.#isRivalConfirmed = isConfirmed;
      this.onDone();
    });
    return undefined;
  }

  /**
   * If another contact has superseded `announced`, builds a version that may win against it. Returns
   * `undefined` if there is no conflict, or if a retry cannot win.
   */
  #versionAfter(announced: EncodedContact): EncodedContact | undefined {
    const { contacts, builder } = this.deps;
    const rival = contacts.versionToBeat(announced);
    const next = rival && builder.nextAgainst(rival, this.given);
    // Announcing an identical contact again helps only if the arbiter lets the later registration win a tie.
    return next?.equals(announced) && !contacts.wouldWinLater(announced) ? undefined : next;
  }

  /**
   * Rolls back a new registration that has failed, and checks whether another host's contact has displaced
   * ours.
   */
  protected override cleanUp(hasFailed: boolean): void {
    const overlap = this.#overlap;
    if (overlap === undefined) return;
    // A new registration is tentative until one of the overlapping calls succeeds. If it is still tentative when
    // the last call ends, they have all failed.
    overlap.isTentative &&= hasFailed;
    const haveAllFailed = overlap.isTentative && overlap.calls === 1;
    const hasFailedToCreate = hasFailed && this.#replaced === undefined && this.#isLatest;
    if (haveAllFailed || hasFailedToCreate) this.#rollBack(overlap.id);
    this.deps.overlaps.end(overlap);
    this.deps.winners.checkDisplacement(
      overlap.id,
      this.#hasStartedReview && this.#isRivalConfirmed && !hasFailed,
    );
  }

  /** True until a later call changes the registration. */
  get #isLatest(): boolean {
    return this.#overlap?.decidedBy === this.#sequenceNumber;
  }

  /**
   * Builds and announces the first version. If a later call has overruled this one, returns the result
   * instead.
   */
  #announceFirst(): Contact | undefined {
    const { contacts, builder } = this.deps;
    const overlap = this.#overlap as Overlap;
    const { id } = overlap;
    this.terms?.check?.();
    const first = builder.nextOf(this.#predecessor(id), this.given);
    const isOverruledByLaterCall = overlap.decidedBy > this.#sequenceNumber;
    if (isOverruledByLaterCall) return this.#currentContact(first);
    this.#replaced = contacts.registrations.own(id);
    overlap.isTentative ||= this.#replaced === undefined;
    overlap.decidedBy = this.#sequenceNumber;
    return this.#announce(first);
  }

  /** The known contact that the new version must supersede. */
  #predecessor(id: ContactId): EncodedContact | undefined {
    const { contacts } = this.deps;
    // An update of a claim builds on our own version, so that it does not take the id back from a new owner.
    if (this.terms?.keepsStamp) return contacts.registrations.own(id);
    return contacts.latestVersion(id, this.terms?.follows);
  }

  /** Stores and announces the version, or fails the call if the node has closed. */
  #announce(version: EncodedContact): undefined {
    this.signal?.throwIfAborted();
    this.#announced = version;
    this.#attempts++;
    this.#hasStartedReview = false; // this announce can reveal new conflicts, which need their own check
    const { closeError } = this.deps.calls;
    if (closeError === undefined) registerVersion(this.deps, version, this);
    else this.onAbort(closeError);
  }

  #rollBack(id: ContactId): void {
    const call = new UnregisterCall(this.deps, id, undefined);
    call.begin();
    call.result.catch((error) => {
      if (error?.code !== 'ERR_CLOSED') this.deps.reports.fault(error);
    });
  }

  /** The id's current contact, or `version` if a later call has unregistered the id. */
  #currentContact(version: EncodedContact): Contact {
    const current = this.deps.contacts.registeredValue(version.id) ?? version;
    const { contact } = current;
    current.forgetParsed(); // saves memory with many registrations (bench: `memory`)
    return contact;
  }
}
