// One call of `register`. It announces the contact. If the holders report a contact that the arbiter prefers, it
// tries again with a newer version. A failed call rolls back a new registration, but keeps a contact that has
// replaced an earlier one. If a signed name belongs to another key pair, see `signed-names.ts`.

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
 * Extra settings for a registration made by a claim. `keepsStamp` marks an update by the claim's owner. An update
 * keeps the claim's stamp (the number that orders the registrations of an id), and is not retried after a
 * conflict.
 */
export interface ClaimSettings extends StampOptions {
  /** A contact that is no longer registered, such as a dead owner's, but that the new version must still beat. */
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
  /** The find for the owner of a signed name, once it has started. */
  #ownerLookup: Promise<unknown> | undefined;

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
    // Anything but plain data is copied by encoding it, which the `input` getter does.
    this.#input = copyOfPlain(this.#input) ?? this.input;
  }

  /** Like every step, returns the call's result, or `undefined` if the call now has to wait. */
  protected firstStep(): Contact | undefined {
    const { self, relays, signedNames } = this.deps;
    signedNames.stopWaiting(this.input.id);
    this.#overlap = this.deps.overlaps.begin(this.input.id);
    this.#sequenceNumber = this.#overlap.lastCallBegun;
    const ownerLookup = this.#isClaim ? undefined : signedNames.lookUpOwner(this.input);
    this.#ownerLookup = ownerLookup;
    // A client-only node needs relays first, because the contact contains their addresses.
    const relaysReady = self.isClientOnly ? relays.ensureRelays() : undefined;
    const preparation = ownerLookup === undefined ? relaysReady : Promise.all([ownerLookup, relaysReady]);
    if (preparation === undefined) return this.#announceFirstVersion();
    preparation.then(
      () => this.onDone(),
      (error) => this.onAbort(error),
    );
    return undefined;
  }

  /** Runs each time a wait ends: for the preparation, for an announce, or for the find that checks a conflict. */
  protected nextStep(): Contact | undefined {
    const announcedVersion = this.#lastAnnouncedVersion;
    if (announcedVersion === undefined) return this.#announceFirstVersion();
    const newerVersion = this.#mayRetry() ? this.#buildRetryVersion(announcedVersion) : undefined;
    if (newerVersion !== undefined) {
      this.claimSettings?.assertMayChange?.();
      return this.#announce(newerVersion);
    }
    if (this.#isBehindWithdrawnVersion(announcedVersion)) return this.#signAgainLater();
    const mustWait = this.#startWinnerCheck(announcedVersion.id);
    return mustWait ? undefined : this.#currentContact(announcedVersion);
  }

  /** A claim finds the id's owner itself, and also handles a refusal itself. */
  get #isClaim(): boolean {
    return this.claimSettings !== undefined;
  }

  get #isUpdateOfClaim(): boolean {
    return this.claimSettings?.keepsStamp === true;
  }

  #mayRetry(): boolean {
    return this.#hasMadeLatestChange && this.#attempts < MAX_ATTEMPTS && !this.#isUpdateOfClaim;
  }

  /** Whether holders have seen a later signed version, which they cannot show us because it has been withdrawn. */
  #isBehindWithdrawnVersion(announcedVersion: EncodedContact): boolean {
    const { refusal } = this.#overlap as Overlap;
    const isStale = refusal?.version === announcedVersion && refusal.code === 'STALE_SEQ';
    if (!isStale || this.#isClaim || !this.#mayRetry()) return false;
    return this.deps.contacts.registrations.rival(announcedVersion.id) === undefined;
  }

  /** Starts over when the clock may have passed the withdrawn version. */
  #signAgainLater(): undefined {
    this.#lastAnnouncedVersion = undefined;
    void this.deps.signedNames.awaitClock().then(() => this.onDone());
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
    // The new version equals the old one. Sending it again helps only if the arbiter prefers whichever contact was
    // registered later.
    return contacts.wouldWinLater(announcedVersion) ? nextVersion : undefined;
  }

  /**
   * Rolls back a new registration that has failed, or ends one that holders have refused. Also checks whether another
   * host's contact has displaced ours.
   */
  protected override cleanUp(outcome: Outcome): void {
    const overlap = this.#overlap;
    if (overlap === undefined) return;
    const { contacts, overlaps, winners } = this.deps;
    const { id } = overlap;
    const hasResolved = outcome === 'succeeded';
    const isRefused = overlap.isTentative && overlap.refusal?.code === 'ID_KEY_MISMATCH' && !this.#isClaim;
    if (hasResolved && !isRefused) overlap.isTentative = false;
    if (!hasResolved && this.#failureNeedsRollback(overlap)) this.#rollBack(id);
    overlaps.end(overlap);
    const registration = contacts.registrations.get(id);
    winners.checkDisplacement(id, hasResolved && this.#hasStartedWinnerCheck && this.#isWinnerConfirmed);
    // A later call, or a listener of `displaced`, may have replaced or ended our registration.
    const isStillOurs = this.#hasMadeLatestChange && contacts.registrations.get(id) === registration;
    if (hasResolved && isRefused && isStillOurs) this.#endAndWaitForName(id);
  }

  #failureNeedsRollback(overlap: Overlap): boolean {
    // Only a new registration is rolled back. `isTentative` means that it is new and no call has succeeded yet.
    const haveAllCallsFailed = overlap.isTentative && overlap.runningCalls === 1;
    const wasCreatedByThisCall = this.#replacedVersion === undefined && this.#hasMadeLatestChange;
    return haveAllCallsFailed || wasCreatedByThisCall;
  }

  /** Whether this call was the last to change the registration. */
  get #hasMadeLatestChange(): boolean {
    return this.#overlap?.lastCallApplied === this.#sequenceNumber;
  }

  /**
   * Builds the first version, starts to send it to the holders, and returns `undefined` to wait for them. If a
   * later call has already changed the registration, sends nothing and returns the current contact.
   */
  #announceFirstVersion(): Contact | undefined {
    const { contacts, builder } = this.deps;
    const overlap = this.#overlap as Overlap;
    const { id } = overlap;
    this.claimSettings?.assertMayChange?.();
    const predecessor = this.#predecessor(id);
    // An update replaces only the data. The other fields are read now, since the call may have waited behind another.
    if (this.#isUpdateOfClaim) this.#input = { ...predecessor?.contact, data: this.input.contact.data };
    const firstVersion = builder.nextOf(predecessor, this.input);
    const isOverruledByLaterCall = overlap.lastCallApplied > this.#sequenceNumber;
    if (isOverruledByLaterCall) return this.#currentContact(firstVersion);
    this.#replacedVersion = contacts.registrations.get(id);
    overlap.lastCallApplied = this.#sequenceNumber;
    if (this.#replacedVersion !== undefined) return this.#announce(firstVersion);
    if (predecessor !== undefined && this.#isOfOtherKey(predecessor, firstVersion))
      return this.#giveWayToOwner(firstVersion, predecessor);
    overlap.isTentative = true;
    return this.#announce(firstVersion);
  }

  /** Ends the call without publishing, unless the holders must first confirm what we know of the name's owner. */
  #giveWayToOwner(ourVersion: EncodedContact, ownersVersion: EncodedContact): Contact | undefined {
    const { signedNames, winners } = this.deps;
    if (this.#ownerLookup === undefined) {
      this.#ownerLookup = winners.readFromHolders(ourVersion.id).then(() => this.onDone());
      return undefined;
    }
    const isLatestCall = this.#overlap?.lastCallBegun === this.#sequenceNumber;
    if (isLatestCall) this.#waitForName();
    return signedNames.reportRefusal(ourVersion, ownersVersion);
  }

  #isOfOtherKey(knownVersion: EncodedContact, ourVersion: EncodedContact): boolean {
    if (this.#isClaim) return false;
    return this.deps.contacts.screening.refusalOfOwn(ourVersion, knownVersion)?.code === 'ID_KEY_MISMATCH';
  }

  /** The known contact that the new version must supersede. */
  #predecessor(id: ContactId): EncodedContact | undefined {
    const { contacts } = this.deps;
    // Another host may have taken over our claim. An update must not beat that host's contact, so we build it on
    // our own last version, not on the newest one that we know.
    if (this.#isUpdateOfClaim) return contacts.registrations.get(id);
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
    this.#runInBackground(new UnregisterCall(this.deps, id, undefined));
  }

  /** Sends no withdrawal. It would also reach nodes beyond the holders, which would take our key for the owner's. */
  #endAndWaitForName(id: ContactId): void {
    const { contacts, relayed, announcer } = this.deps;
    const withdrawal = undefined;
    contacts.release(id, withdrawal);
    relayed.forget(id);
    announcer.withdraw(id, withdrawal, this);
    this.#waitForName();
  }

  /** Repeats this call when the signed name is free. */
  #waitForName(): void {
    const { deps, input, lifetimeSeconds } = this;
    const ttlMs = lifetimeSeconds === undefined ? limits.registrationMs : 1_000 * lifetimeSeconds;
    const register = () => this.#runInBackground(new RegisterCall(deps, input, { ttlMs }));
    deps.signedNames.waitUntilFree(input.id, ttlMs, register);
  }

  /** Begins the call at once, and so before any of the application's calls that are still queued. */
  #runInBackground(call: UnregisterCall | RegisterCall): void {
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
