// One call of `register`. It announces the contact. If the holders report a contact that the arbiter prefers, it
// tries again with a newer version. A failed call rolls back a new registration, but keeps a contact that has
// replaced an earlier one. Only a strict call that the holders refuse restores the earlier one.
//
// Invariant: a call publishes, retries or rolls back. It never waits for a name to become free.

import type { RegisterOptions } from '../../../../base/call-options.ts';
import type { Contact, GivenContact } from '../../../../base/contracts/contact.ts';
import { DisgoverError, Refusal } from '../../../../base/errors.ts';
import type { ContactId } from '../../../../base/id/contact-id.ts';
import { limits } from '../../../../base/limits.ts';
import { EncodedContact } from '../../../../base/wire/contact-codec.ts';
import { copyOfPlain } from '../../../contact-input.ts';
import type { StampOptions } from '../../contacts/contacts.ts';
import type { Caller } from '../announce-queue.ts';
import { overtakenAdditionError, type StateBefore, Write } from '../writes.ts';
import type { CallDeps, Outcome } from './call.ts';
import type { Overlap } from './overlaps.ts';
import { originalOf, rememberReturned } from './returned-contacts.ts';
import { RollbackCall } from './unregister-call.ts';
import { WriteCall, type WriteMode } from './write-call.ts';

interface RegisterRequest extends Caller {
  /** The contact as the application wrote it. */
  readonly input: EncodedContact;
  readonly lifetimeSeconds: number | undefined;
  /** Whether the caller has chosen the version, and not the arbiter's defaults. */
  readonly hasGivenVersion: boolean;
  readonly claimSettings?: ClaimSettings | undefined;
}

/**
 * Extra settings for a registration made by a claim. `keepsStamp` marks an update by the claim's owner. An update
 * keeps the claim's stamp (the number that orders the registrations of an id), and is not retried after a
 * conflict.
 */
export interface ClaimSettings extends StampOptions {
  readonly leaseMs?: number | undefined;
  /** Runs just before the registration changes. It throws to prevent the change. */
  readonly assertMayChange?: () => unknown;
}

/** Stores and announces the contact, then calls `call.onDone`. */
function registerVersion(deps: CallDeps, contact: EncodedContact, call: RegisterRequest): void {
  const { contacts, self, relayed, announcer, lapses } = deps;
  const { id } = contact;
  const { lifetimeSeconds, claimSettings } = call;
  const registration = contacts.register(contact, {
    keepsStamp: claimSettings?.keepsStamp === true,
    lifetimeSeconds,
  });
  registration.leaseMs = claimSettings?.leaseMs ?? registration.leaseMs;
  lapses.onRegistered(id, call.hasGivenVersion);
  if (self.isClientOnly) relayed.keep(call.input);
  announcer.announce(id, call);
}

/** Like `registerVersion`, even if the arbiter prefers the present registration. */
export function registerExactly(
  deps: CallDeps,
  contact: EncodedContact,
  caller: Caller,
  claimSettings?: StampOptions,
): void {
  const { contacts, builder } = deps;
  contacts.replaceRegistration(contact);
  contacts.reinstate(contact.id); // forgets any contact that had beaten ours
  registerVersion(deps, contact, {
    ...caller,
    get input() {
      return builder.read(contact.contact);
    },
    lifetimeSeconds: contact.lifetimeSeconds,
    hasGivenVersion: true,
    claimSettings,
  });
}

/**
 * The maximum number of versions that one call announces. A limit is needed because each announce may reveal
 * an even newer conflicting contact.
 */
const MAX_ATTEMPTS = 3;

/** The first pause of an addition that waits for the receipt of earlier ones. Later pauses are a tenth of the wait. */
const FIRST_WAIT_MS = 5;
const UNCONFIRMED_PART = new Refusal(
  'BUSY',
  `no other node has confirmed this host's last ${limits.contactBytes} B of elements, so it takes no more: try again later`,
);

/**
 * What the call is waiting for.
 * - `preparing`: for relays, for the set that it adds to, for the receipt of a full part, or for what a subclass must know first. Nothing is published yet.
 * - `announcing`: for the holders' responses to `version`.
 * - `overtaken`: for the outcome of a later call, which has changed the registration first.
 * - `confirming`: for a find, which checks that a conflicting contact is still registered.
 */
type Phase =
  | { readonly name: 'preparing' }
  | { readonly name: 'announcing' | 'overtaken'; readonly version: EncodedContact }
  | { readonly name: 'confirming'; readonly version: EncodedContact; isWinnerConfirmed: boolean };

const PREPARING: Phase = { name: 'preparing' };

export class RegisterCall extends WriteCall<Contact> implements RegisterRequest {
  readonly lifetimeSeconds: number | undefined;
  readonly claimSettings: ClaimSettings | undefined;
  hasGivenVersion = false;
  /** The application's contact. It is replaced by its encoded form on first use. */
  #input: unknown;
  /** The result of an earlier call, if the application's contact is a copy of it. */
  readonly #original: Contact | undefined;
  /** The state that all running calls for this id share. Set when this call begins. */
  protected overlap: Overlap | undefined;
  #sequenceNumber = 0;
  /** The call that had made the latest change before this one did. */
  #previousCallApplied = 0;
  #phase = PREPARING;
  #attempts = 0;
  /** What the holders had of the set that this call adds to. */
  #foundSet: EncodedContact | undefined;
  /** The registration before this call, if there was one. */
  #replacedVersion: EncodedContact | undefined;
  /** The full part of a set whose receipt this call waits for. */
  #awaited: { readonly part: EncodedContact | undefined; readonly since: number } | undefined;

  constructor(
    deps: CallDeps,
    contact: unknown,
    options: RegisterOptions,
    mode: WriteMode,
    claimSettings?: ClaimSettings,
  ) {
    super(deps, options, mode);
    const { ttlMs } = options;
    this.claimSettings = claimSettings;
    this.#input = contact;
    this.#original = originalOf(contact);
    const hasDefaultLifetime = ttlMs === undefined || ttlMs === limits.registrationMs;
    this.lifetimeSeconds = hasDefaultLifetime ? undefined : Math.ceil(ttlMs / 1_000);
  }

  /** The application's contact, validated and encoded on first use. @throws if it is invalid. */
  get input(): EncodedContact {
    const given = this.#input;
    if (given instanceof EncodedContact) return given;
    const input = this.deps.builder.read(given);
    if (this.overlap === undefined && this.mode !== 'internal')
      this.deps.preflight.checkGiven(given as GivenContact, input);
    this.#input = input;
    return input;
  }

  protected get id(): ContactId {
    return this.input.id;
  }

  override get unconfirmedContact(): EncodedContact | undefined {
    const isOverruled = this.overlap === undefined || this.overlap.lastUnregister > this.#sequenceNumber;
    return isOverruled || this.write?.hasReceipt ? undefined : this.input;
  }

  protected resultSoFar(): Contact {
    return this.#currentContact(this.#phase.name === 'preparing' ? this.input : this.#phase.version);
  }

  copyArguments(): void {
    // Anything but plain data is copied by encoding it, which the `input` getter does.
    this.#input = copyOfPlain(this.#input) ?? this.input;
  }

  /** Like every step, returns the call's result, or `undefined` if the call now has to wait. */
  protected firstStep(): Contact | undefined {
    this.overlap = this.deps.overlaps.begin(this.input.id);
    this.#sequenceNumber = this.overlap.lastCallBegun;
    const preparation = this.prepare();
    return preparation === undefined ? this.#announceFirstVersion() : this.startOverAfter(preparation);
  }

  /** A client-only node needs relays first, because the contact contains their addresses. */
  protected prepare(): Promise<unknown> | undefined {
    const { self, relays } = this.deps;
    const relaysReady = self.isClientOnly ? relays.ensureRelays() : undefined;
    const setRead = this.#readSet();
    return setRead === undefined ? relaysReady : Promise.all([setRead, relaysReady]);
  }

  /** Concurrent calls share one read, and so continue in the order in which they began. */
  #readSet(): Promise<void> | undefined {
    const { preflight } = this.deps;
    const overlap = this.overlap as Overlap;
    if (this.claimSettings === undefined && preflight.needsRead(this.input))
      overlap.setRead ??= preflight.readSet(overlap.id).finally(() => {
        overlap.setRead = undefined;
      });
    return overlap.setRead?.then((set) => {
      this.#foundSet = set;
    });
  }

  protected startOverAfter(preparation: Promise<unknown>): undefined {
    this.#phase = PREPARING;
    preparation.then(
      () => this.onDone(),
      (error) => this.onAbort(error),
    );
  }

  protected nextStep(): Contact | undefined {
    const phase = this.#phase;
    if (phase.name === 'preparing') return this.#announceFirstVersion();
    if (phase.name === 'overtaken') return this.#yieldToLaterCall(phase.version);
    const newerVersion = this.mayRetry() ? this.#buildRetryVersion(phase.version) : undefined;
    if (newerVersion === undefined) return this.finish(phase.version);
    this.claimSettings?.assertMayChange?.();
    return this.#announce(newerVersion);
  }

  /** Returns the id's current contact. If that is another host's, a find first checks that it is still registered. */
  protected finish(version: EncodedContact): Contact | undefined {
    if (this.mode === 'strict') this.claimSettings?.assertMayChange?.();
    if (this.waitsForReceipt()) return undefined;
    const confirmation =
      this.#phase.name === 'announcing'
        ? this.deps.winners.confirmAfterRegister(version.id, this.#replacedVersion)
        : undefined;
    if (confirmation === undefined) return this.#currentContact(version);
    const phase: Phase = { name: 'confirming', version, isWinnerConfirmed: false };
    this.#phase = phase;
    void confirmation.then((isConfirmed) => {
      phase.isWinnerConfirmed = isConfirmed;
      this.onDone();
    });
    return undefined;
  }

  #yieldToLaterCall(version: EncodedContact): Contact | undefined {
    this.#phase = { name: 'overtaken', version };
    return this.waitsForReceipt() ? undefined : this.#currentContact(version);
  }

  get #isUpdateOfClaim(): boolean {
    return this.claimSettings?.keepsStamp === true;
  }

  protected mayRetry(): boolean {
    return this.hasMadeLatestChange && this.#attempts < MAX_ATTEMPTS && !this.#isUpdateOfClaim;
  }

  /**
   * If another contact has superseded `announcedVersion`, builds a version that may win against it. Returns
   * `undefined` if there is no conflict, or if a retry cannot win.
   */
  #buildRetryVersion(announcedVersion: EncodedContact): EncodedContact | undefined {
    const { contacts, builder } = this.deps;
    if (contacts.hostsSet(announcedVersion.id) || builder.hasLeases(announcedVersion))
      return builder.nextInSet(this.input);
    const winner = contacts.versionToBeat(announcedVersion);
    if (winner === undefined) return this.#versionBeyondTie(announcedVersion);
    if (contacts.leadsMerge(announcedVersion, winner)) return undefined;
    const nextVersion = builder.nextAgainst(winner, this.input);
    if (!nextVersion.equals(announcedVersion)) return nextVersion;
    // The new version equals the old one. Sending it again helps only if the arbiter prefers whichever contact was
    // registered later.
    return contacts.wouldWinLater(announcedVersion) ? nextVersion : undefined;
  }

  /**
   * A first version that was built without knowing its predecessor may have won only the arbiter's tie-break. The
   * addresses of relays can decide that, and they change. So such a move gets the version after its predecessor.
   */
  #versionBeyondTie(announcedVersion: EncodedContact): EncodedContact | undefined {
    const beaten = this.overlap?.beaten;
    if (beaten === undefined || this.#attempts > 1 || this.#replacedVersion !== undefined) return undefined;
    const nextVersion = this.deps.builder.nextAgainst(beaten, this.input);
    return nextVersion.equals(announcedVersion) ? undefined : nextVersion;
  }

  /** Rolls back a new registration that has failed. Also checks whether another host's contact has displaced ours. */
  protected override cleanUp(outcome: Outcome): void {
    const isUndone = outcome === 'failed' && this.mode === 'strict' && this.write?.refusal !== undefined;
    super.cleanUp(outcome);
    const { overlap } = this;
    if (overlap === undefined) return;
    const { overlaps, winners } = this.deps;
    const hasResolved = outcome === 'succeeded';
    if (hasResolved && !this.isRefused) overlap.isTentative = false;
    const needsRollback = !hasResolved && !isUndone && this.#failureNeedsRollback(overlap);
    if ((isUndone || needsRollback) && this.hasMadeLatestChange)
      overlap.lastCallApplied = this.#previousCallApplied;
    if (needsRollback) new RollbackCall(this.deps, overlap.id).runInBackground();
    overlaps.end(overlap);
    const isWinnerConfirmed = this.#phase.name === 'confirming' && this.#phase.isWinnerConfirmed;
    winners.checkDisplacement(overlap.id, hasResolved && isWinnerConfirmed);
  }

  /** Whether the registration must not stay, although the call resolves. */
  protected get isRefused(): boolean {
    return false;
  }

  #failureNeedsRollback(overlap: Overlap): boolean {
    // Only a new registration is rolled back. `isTentative` means that it is new and no call has succeeded yet.
    const haveAllCallsFailed = overlap.isTentative && overlap.runningCalls === 1;
    const wasCreatedByThisCall = this.#replacedVersion === undefined && this.hasMadeLatestChange;
    return haveAllCallsFailed || wasCreatedByThisCall;
  }

  /** Whether this call was the last to change the registration. */
  protected get hasMadeLatestChange(): boolean {
    return this.overlap?.lastCallApplied === this.#sequenceNumber;
  }

  /**
   * Builds the first version, starts to send it to the holders, and returns `undefined` to wait for them. If a
   * later call has already changed the registration, sends nothing and returns the current contact.
   */
  #announceFirstVersion(): Contact | undefined {
    const { contacts, builder, preflight } = this.deps;
    const overlap = this.overlap as Overlap;
    const { id } = overlap;
    this.claimSettings?.assertMayChange?.();
    if (this.#awaited && this.#waitsForEarlierPart()) return undefined;
    const predecessor = this.#predecessor(id);
    // An update replaces only the data. The other fields are read now, since the call may have waited behind another.
    if (this.#isUpdateOfClaim) this.#input = { ...predecessor?.contact, data: this.input.contact.data };
    const firstVersion = this.#buildFirstVersion(predecessor);
    // Additions to a set do not replace each other.
    const isAddition = preflight.isAddition(firstVersion);
    const overruledUpTo = isAddition ? overlap.lastUnregister : overlap.lastCallApplied;
    if (overruledUpTo > this.#sequenceNumber) {
      if (this.mode !== 'strict') return this.#currentContact(firstVersion);
      if (isAddition) throw overtakenAdditionError(id);
      this.follow(this.deps.writes.shareLatest(id));
      return this.#yieldToLaterCall(firstVersion);
    }
    builder.checkRoomForRelays(firstVersion);
    if (isAddition && this.deps.writes.isUnconfirmed(id) && contacts.beginsNewPart(firstVersion))
      return this.#waitsForEarlierPart() ? undefined : this.#refuse(firstVersion, UNCONFIRMED_PART);
    const refusal = preflight.refusalOf(firstVersion, this.#foundSet);
    if (refusal !== undefined) return this.#refuse(firstVersion, refusal);
    this.#replacedVersion = contacts.registrations.get(id);
    if (this.mode === 'strict' && this.#replacedVersion !== undefined && !isAddition)
      builder.throwIfDropped(firstVersion, this.#replacedVersion);
    if (this.#replacedVersion === undefined) return this.publishNew(firstVersion, predecessor);
    this.#announce(firstVersion);
    // The update of a claim rejects instead, as does a call at a closed node.
    if (
      this.mode !== 'strict' &&
      !isAddition &&
      this.claimSettings === undefined &&
      this.deps.calls.closeError === undefined
    )
      builder.warnIfDropped(firstVersion, this.#replacedVersion);
    return undefined;
  }

  /** Pauses the call while this host's present part of the set lacks a receipt, for as long as a write would wait. */
  #waitsForEarlierPart(): boolean {
    const { contacts, writes, calls, now } = this.deps;
    if (calls.closeError !== undefined) throw calls.closeError;
    const part = contacts.registrations.get(this.id);
    if (this.#awaited?.part !== part) this.#awaited = { part, since: now() };
    const waitedMs = now() - (this.#awaited?.since ?? 0);
    const waits = writes.isUnconfirmed(this.id) && (waitedMs < limits.lookupMs || writes.awaitsFirstPeer);
    if (waits) this.continueAfter(FIRST_WAIT_MS + waitedMs / 10);
    return waits;
  }

  /**
   * A claim and a strict call reject. Any other emits an event, as it does when holders refuse, and resolves to what others find. If no
   * contact is known, it resolves to the refused one, because its type promises a contact with `data`.
   */
  #refuse(version: EncodedContact, refusal: Refusal): Contact {
    if (this.claimSettings !== undefined || this.mode === 'strict') throw DisgoverError.from(refusal);
    const { contacts, reports, self } = this.deps;
    const { id } = version;
    reports.registrationRefused({ id, holder: self.contact.id, code: refusal.code, detail: refusal.detail });
    return this.#currentContact(contacts.knownSet(id, this.#foundSet) ?? version);
  }

  #buildFirstVersion(predecessor: EncodedContact | undefined): EncodedContact {
    const { builder } = this.deps;
    const update =
      this.#original && predecessor && builder.nextOfCopy(this.#original, this.input, predecessor);
    if (update === undefined) {
      const version = builder.nextOfAll(predecessor, this.input);
      this.hasGivenVersion = this.claimSettings === undefined && builder.hasGivenVersion(version, this.input);
      return version;
    }
    // A retry, or a move to other relays, must not go back to the copied version.
    this.#input = update.contact;
    return update;
  }

  /** Announces the first version of a registration that this node did not have. */
  protected publishNew(
    version: EncodedContact,
    _predecessor: EncodedContact | undefined,
  ): Contact | undefined {
    (this.overlap as Overlap).isTentative = true;
    return this.#announce(version);
  }

  /** The known contact that the new version must supersede. */
  #predecessor(id: ContactId): EncodedContact | undefined {
    const { contacts } = this.deps;
    // Another host may have taken over our claim. An update must not beat that host's contact, so we build it on
    // our own last version, not on the newest one that we know.
    if (this.#isUpdateOfClaim) return contacts.registrations.get(id);
    return contacts.latestVersion(id);
  }

  /** Stores and announces the version, or fails the call if the node has closed. */
  #announce(version: EncodedContact): undefined {
    const overlap = this.overlap as Overlap;
    if (this.#attempts === 0) this.#previousCallApplied = overlap.lastCallApplied;
    overlap.lastCallApplied = Math.max(overlap.lastCallApplied, this.#sequenceNumber);
    this.signal?.throwIfAborted();
    this.#phase = { name: 'announcing', version };
    this.#attempts++;
    const { calls, contacts, writes, preflight } = this.deps;
    if (calls.closeError !== undefined) return void this.onAbort(calls.closeError);
    const before = this.write?.before ?? this.#stateBefore(version);
    registerVersion(this.deps, version, this);
    if (this.mode === 'internal') return;
    const write = new Write(version.id, contacts.registrations.get(version.id), before);
    write.isOverdue = this.hasTimedOut;
    write.isAddition = preflight.isAddition(version);
    this.follow(writes.begin(write));
  }

  #stateBefore(version: EncodedContact): StateBefore | undefined {
    const { id } = version;
    if (this.mode !== 'strict' && !this.hasTimedOut && !this.deps.preflight.isAlwaysUndone(version))
      return undefined;
    return {
      registration: this.#replacedVersion,
      merge: this.deps.contacts.held.copiesOf(id).find(({ isMerge }) => isMerge),
    };
  }

  /** The id's current contact, or `version` if a later call has unregistered the id. */
  #currentContact(version: EncodedContact): Contact {
    const current = this.deps.contacts.registeredValue(version.id) ?? version;
    const { contact } = current;
    rememberReturned(contact);
    current.forgetParsed(); // saves memory with many registrations (bench: `memory`)
    return contact;
  }
}
