// One call of `register`. It announces the contact, and then a newer version if holders have a better contact.
// A failed call rolls back a new registration, but keeps a contact that has replaced an earlier one.

import type { RegisterOptions } from '../../../base/call-options.js';
import type { Contact } from '../../../base/contracts/contact.js';
import type { ContactId } from '../../../base/id/contact-id.js';
import { limits } from '../../../base/limits.js';
import { EncodedContact } from '../../../base/wire/contact-codec.js';
import { copyOfPlain } from '../../contact-input.js';
import type { StampOptions } from '../../contacts/contacts.js';
import type { Caller } from '../announce-queue.js';
import { Call, type CallDeps, type Outcome } from './call.js';
import type { Overlap } from './overlaps.js';
import { UnregisterCall } from './unregister-call.js';

export interface RegisterRequest extends Caller {
  /** The contact as the application wrote it. */
  readonly input: EncodedContact;
  readonly lifetimeSeconds: number | undefined;
  readonly claimSettings?: ClaimSettings | undefined;
}

/**
 * Extra settings for a registration made by a claim. An owner that updates its contact sets `keepsStamp`, to keep
 * the original time of registration. Such an update does not retry when holders report a conflicting contact.
 */
export interface ClaimSettings extends StampOptions {
  /** An ended version, such as a dead owner's contact. The new version must still supersede it. */
  readonly endedPredecessor?: EncodedContact | undefined;
  readonly leaseMs?: number | undefined;
  /** Runs just before the registration changes. It throws to prevent the change. */
  readonly assertMayChange?: () => unknown;
}

/** Stores and announces the contact, then calls `call.onDone`. */
export function registerVersion(deps: CallDeps, contact: EncodedContact, call: RegisterRequest): void {
  const { contacts, self, relayed, announcer } = deps;
  const { id } = contact;
  const registration = contacts.register(contact, call.claimSettings);
  registration.lifetimeSeconds = call.lifetimeSeconds;
  registration.leaseMs = call.claimSettings?.leaseMs ?? registration.leaseMs;
  if (self.isClientOnly) relayed.keep(call.input);
  announcer.announce(id, call);
}

/**
 * The maximum number of versions that one call announces. A limit is needed because each announce may reveal
 * an even newer conflicting contact.
 */
const MAX_ATTEMPTS = 3;

export class RegisterCall extends Call<Contact> implements RegisterRequest {
  readonly lifetimeSeconds: number | undefined;
  readonly claimSettings: ClaimSettings | undefined;
  /** The application's contact. It is replaced by its encoded form on first use. */
  #input: unknown;
  /** The state that all running calls for this id share. Set when this call begins. */
  #overlap: Overlap | undefined;
  #sequenceNumber = 0;
  #lastAnnouncedVersion: EncodedContact | undefined;
  #attempts = 0;
  /** The registration before this call, if there was one. */
  #replacedVersion: EncodedContact | undefined;
  /** Set once the call has started a find to check whether a conflicting contact is still registered. */
  #hasStartedWinnerCheck = false;
  #isWinnerConfirmed = false;

  constructor(
    deps: CallDeps,
    contact: unknown,
    { signal, ttlMs }: RegisterOptions,
    claimSettings?: ClaimSettings,
  ) {
    super(deps, signal);
    this.claimSettings = claimSettings;
    this.#input = contact;
    const hasDefaultLifetime = ttlMs === undefined || ttlMs === limits.registrationMs;
    this.lifetimeSeconds = hasDefaultLifetime ? undefined : Math.ceil(ttlMs / 1_000);
  }

  /** The application's contact, validated and encoded on first use. @throws if it is invalid. */
  get input(): EncodedContact {
    const input = this.#input instanceof EncodedContact ? this.#input : this.deps.builder.read(this.#input);
    this.#input = input;
    return input;
  }

  copyArguments(): void {
    this.#input = copyOfPlain(this.#input) ?? this.input;
  }

  protected firstStep(): Contact | undefined {
    this.#overlap = this.deps.overlaps.begin(this.input.id);
    this.#sequenceNumber = this.#overlap.lastCallBegun;
    if (!this.deps.self.isClientOnly) return this.#announceFirstVersion();
    // A client-only node needs relays first, because the contact contains their addresses.
    this.deps.relays.ensureRelays().then(
      () => this.onDone(),
      (error) => this.onAbort(error),
    );
    return undefined;
  }

  /** Runs each time a wait ends: for relays, for an announce, or for the find that checks a conflict. */
  protected nextStep(): Contact | undefined {
    const announcedVersion = this.#lastAnnouncedVersion;
    if (announcedVersion === undefined) return this.#announceFirstVersion();
    const newerVersion = this.#mayRetry() ? this.#buildRetryVersion(announcedVersion) : undefined;
    if (newerVersion !== undefined) {
      this.claimSettings?.assertMayChange?.();
      return this.#announce(newerVersion);
    }
    const mustWait = this.#startWinnerCheck(announcedVersion.id);
    return mustWait ? undefined : this.#currentContact(announcedVersion);
  }

  #mayRetry(): boolean {
    const isUpdateOfClaim = this.claimSettings?.keepsStamp;
    return this.#isLastCallApplied && this.#attempts < MAX_ATTEMPTS && !isUpdateOfClaim;
  }

  /** Starts a find to check that a conflicting contact is still registered. Returns false if none is needed. */
  #startWinnerCheck(id: ContactId): boolean {
    if (this.#hasStartedWinnerCheck) return false;
    const confirmation = this.deps.winners.confirmAfterRegister(id, this.#replacedVersion);
    if (confirmation === undefined) return false;
    this.#hasStartedWinnerCheck = true;
    void confirmation.then((isConfirmed) => {
      this.#isWinnerConfirmed = isConfirmed;
      this.onDone();
    });
    return true;
  }

  /**
   * If another contact has superseded `announcedVersion`, builds a version that may win against it. Returns
   * `undefined` if there is no conflict, or if a retry cannot win.
   */
  #buildRetryVersion(announcedVersion: EncodedContact): EncodedContact | undefined {
    const { contacts, builder } = this.deps;
    const winner = contacts.versionToBeat(announcedVersion);
    if (winner === undefined) return undefined;
    const nextVersion = builder.nextAgainst(winner, this.input);
    if (!nextVersion.equals(announcedVersion)) return nextVersion;
    // Announcing an identical contact again helps only if the arbiter lets the later registration win a tie.
    return contacts.wouldWinLater(announcedVersion) ? nextVersion : undefined;
  }

  /**
   * Rolls back a new registration that has failed, and checks whether another host's contact has displaced
   * ours.
   */
  protected override cleanUp(outcome: Outcome): void {
    const overlap = this.#overlap;
    if (overlap === undefined) return;
    if (outcome === 'succeeded') overlap.isTentative = false;
    else if (this.#failureNeedsRollback(overlap)) this.#rollBack(overlap.id);
    this.deps.overlaps.end(overlap);
    const isWinnerConfirmed =
      outcome === 'succeeded' && this.#hasStartedWinnerCheck && this.#isWinnerConfirmed;
    this.deps.winners.checkDisplacement(overlap.id, isWinnerConfirmed);
  }

  #failureNeedsRollback(overlap: Overlap): boolean {
    // A new registration is tentative until one of the concurrent calls for its id succeeds.
    const haveAllCallsFailed = overlap.isTentative && overlap.runningCalls === 1;
    const wasCreatedByThisCall = this.#replacedVersion === undefined && this.#isLastCallApplied;
    return haveAllCallsFailed || wasCreatedByThisCall;
  }

  /** True until a later call changes the registration. */
  get #isLastCallApplied(): boolean {
    return this.#overlap?.lastCallApplied === this.#sequenceNumber;
  }

  /**
   * Builds and announces the first version. If a later call has overruled this one, returns the result
   * instead.
   */
  #announceFirstVersion(): Contact | undefined {
    const { contacts, builder } = this.deps;
    const overlap = this.#overlap as Overlap;
    const { id } = overlap;
    this.claimSettings?.assertMayChange?.();
    const firstVersion = builder.nextOf(this.#predecessor(id), this.input);
    const isOverruledByLaterCall = overlap.lastCallApplied > this.#sequenceNumber;
    if (isOverruledByLaterCall) return this.#currentContact(firstVersion);
    this.#replacedVersion = contacts.registrations.get(id);
    if (this.#replacedVersion === undefined) overlap.isTentative = true;
    overlap.lastCallApplied = this.#sequenceNumber;
    return this.#announce(firstVersion);
  }

  /** The known contact that the new version must supersede. */
  #predecessor(id: ContactId): EncodedContact | undefined {
    const { contacts } = this.deps;
    // An update of a claim builds on our own version, so that it does not take the id back from a new owner.
    if (this.claimSettings?.keepsStamp) return contacts.registrations.get(id);
    return contacts.latestVersion(id, this.claimSettings?.endedPredecessor);
  }

  /** Stores and announces the version, or fails the call if the node has closed. */
  #announce(version: EncodedContact): undefined {
    this.signal?.throwIfAborted();
    this.#lastAnnouncedVersion = version;
    this.#attempts++;
    this.#hasStartedWinnerCheck = false; // this announce can reveal new conflicts, which need their own check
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
