// Calls of `register` and `unregister` begin in the order in which they were made. Many calls at once begin in slices, and end in slices.

import type { RegisterOptions } from '../../../base/call-options.js';
import type { Contact } from '../../../base/contracts/contact.js';
import type { Runtime } from '../../../base/contracts/runtime.js';
import type { DisgoverError } from '../../../base/errors.js';
import type { ContactId } from '../../../base/id/contact-id.js';
import { TimeSlicer } from '../../../base/runtime/time-slicer.js';
import type { Call, Queued } from './call.js';
import { RegisterCall, type RegisterParts } from './register-call.js';
import { UnregisterCall, type UnregisterParts } from './unregister-call.js';

interface CallsParts extends RegisterParts, UnregisterParts {
  readonly onFault: (fault: unknown) => void;
}

export class CallQueue {
  readonly #parts: CallsParts;
  readonly #beginning: TimeSlicer<Queued>;
  #closed: DisgoverError | undefined;

  constructor(runtime: Runtime, parts: Omit<CallsParts, 'wake' | 'takeBack'>) {
    // A queue of its own: a call that is aborted does not wait until all others have begun.
    const resuming = new TimeSlicer<Queued>(runtime, (call) => call.resume());
    this.#parts = {
      ...parts,
      wake: (call) => resuming.add(call),
      takeBack: (id) => this.#takeBack(id),
      announce: (contact, call) =>
        this.#closed === undefined ? parts.announce(contact, call) : call.onAbort(this.#closed),
    };
    this.#beginning = new TimeSlicer(runtime, (call) =>
      this.#closed === undefined ? call.begin() : call.onAbort(this.#closed),
    );
  }

  /**
   * Resolves to the contact that stands. A call that rejects takes back what it has registered; where it has replaced a registration, the
   * replacement stays. @throws as `Disgover.register`.
   */
  register(contact: unknown, options: RegisterOptions): Promise<Contact> {
    return this.#begin(new RegisterCall(this.#parts, contact, options));
  }

  /** Resolves to false where the arbiter keeps what is known against the contact. @throws as `Disgover.unregister`. */
  unregister(contact: unknown, signal: AbortSignal | undefined): Promise<boolean> {
    return this.#begin(new UnregisterCall(this.#parts, contact, signal));
  }

  /** Rejects the calls that have not begun, or have yet to register their contact. */
  close(reason: DisgoverError): void {
    this.#closed = reason;
  }

  #begin<Result>(call: Call<Result>): Promise<Result> {
    if (this.#beginning.tryNow(call)) return call.result;
    try {
      call.copyArguments();
      this.#beginning.add(call);
    } catch (fault) {
      call.onAbort(fault);
    }
    return call.result;
  }

  #takeBack(id: ContactId): void {
    const call = new UnregisterCall(this.#parts, id, undefined);
    call.begin();
    call.result.catch((fault) => {
      if (fault?.code !== 'ERR_CLOSED') this.#parts.onFault(fault);
    });
  }
}
