// A call of `register` at a node whose names may be signed. It adds the steps of `signed-names.ts` to the plain call.

import type { Contact } from '../../../../base/contracts/contact.ts';
import { DisgoverError } from '../../../../base/errors.ts';
import type { EncodedContact } from '../../../../base/wire/contact-codec.ts';
import type { Outcome } from './call.ts';
import { RegisterCall } from './register-call.ts';
import { endWithoutWithdrawal } from './unregister-call.ts';

export class SignedRegisterCall extends RegisterCall {
  #hasLookedUpOwner = false;

  protected override prepare(): Promise<unknown> | undefined {
    const ownerLookup = this.deps.signedNames.lookUpOwner(this.input);
    if (ownerLookup === undefined) return super.prepare();
    this.#hasLookedUpOwner = true;
    return Promise.all([ownerLookup, super.prepare()]);
  }

  /** Publishes nothing if the name has another key. If we knew that before this call, the holders must confirm it. */
  protected override publishNew(
    version: EncodedContact,
    predecessor: EncodedContact | undefined,
  ): Contact | undefined {
    const { contacts, signedNames, winners } = this.deps;
    const refusal = predecessor && contacts.screening.refusalOfOwn(version, predecessor);
    if (predecessor === undefined || refusal?.code !== 'ID_KEY_MISMATCH')
      return super.publishNew(version, predecessor);
    if (!this.#hasLookedUpOwner) {
      this.#hasLookedUpOwner = true;
      return this.startOverAfter(winners.readFromHolders(version.id));
    }
    if (this.mode === 'strict') throw DisgoverError.from(refusal);
    return signedNames.reportRefusal(version, predecessor);
  }

  /** Holders cannot show us a later version that has been withdrawn. So we sign again when the clock may have passed it. */
  protected override finish(version: EncodedContact): Contact | undefined {
    const { contacts, signedNames } = this.deps;
    const refusal = this.overlap?.refusal;
    const isStale = refusal?.version === version && refusal.code === 'STALE_SEQ';
    const isBehindWithdrawal = isStale && contacts.registrations.rival(version.id) === undefined;
    return isBehindWithdrawal && this.mayRetry()
      ? this.startOverAfter(signedNames.awaitClock())
      : super.finish(version);
  }

  protected override get isRefused(): boolean {
    return this.overlap?.isTentative === true && this.overlap.refusal?.code === 'ID_KEY_MISMATCH';
  }

  /** Ends a new registration that the holders have refused. */
  protected override cleanUp(outcome: Outcome): void {
    const id = outcome === 'succeeded' && this.isRefused ? this.overlap?.id : undefined;
    if (id === undefined) return super.cleanUp(outcome);
    const { registrations } = this.deps.contacts;
    const registration = registrations.get(id);
    super.cleanUp(outcome);
    // A later call, or a listener of `displaced`, may have replaced or ended our registration.
    if (!this.hasMadeLatestChange || registrations.get(id) !== registration) return;
    endWithoutWithdrawal(this.deps, id);
  }
}
