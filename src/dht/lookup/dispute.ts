// A node may not know that it was none of the holders for a while: in a network that grows fast, its table lags behind. It has missed a
// withdrawal then, which the closest nodes have heard. So the host decides where closer nodes deny what a further one has.

import { compareDistance } from '../../base/id/distance.js';
import type { Key } from '../../base/id/key.js';
import type { EncodedContact } from '../../base/wire/contact-codec.js';
import type { QueryStep } from './run-lookup.js';

/** One closer node without the contact is usual: it has just joined. */
const DENIALS = 2;

/** Which nodes of one walk vouch for a contact of the id. */
export class Votes {
  // Both are bounded by the requests of a walk.
  readonly #having: Key[] = [];
  readonly #lacking: Key[] = [];
  #isOnBehalf = false;

  add(step: QueryStep, hasContact: boolean): void {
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
