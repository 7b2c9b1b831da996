// Verifies that an announcing peer is reachable at the addresses in its HELLO, by connecting to them (a
// dial-back). A peer that this node has already dialled there needs no dial-back. A proof lasts one hour.

import type { Runtime } from '../../base/contracts/runtime.js';
import type { TransportInfo } from '../../base/contracts/transport.js';
import { DisgoverError } from '../../base/errors.js';
import type { Alarms } from '../../base/runtime/alarms.js';
import { addressesOf } from '../../base/wire/addresses.js';
import type { EncodedContact } from '../../base/wire/contact-codec.js';
import { wasNotDialled } from '../../net/session/dial-policy.js';
import type { Session } from '../../net/session/session.js';
import type { OwnNode } from '../own-node.js';
import type { Routing } from '../routing/routing.js';

export interface AddressVerifierDeps {
  readonly options: { readonly runtime: Pick<Runtime, 'now'> };
  readonly alarms: Alarms;
  readonly peers: { pingAt(address: TransportInfo, contact: EncodedContact): Promise<void> };
  readonly self: Pick<OwnNode, 'hasTransport'>;
  readonly routing: Pick<Routing, 'hasAnsweredAt' | 'checkAddress'>;
}

/**
 * - `proved`: the peer has answered at every address that this node may dial.
 * - `undiallable`: this node can dial none of the addresses, and trusts them.
 * - `silent`: the peer has not answered.
 * - `busy`: this node had no capacity for the dial-back.
 */
export type AddressStatus = 'proved' | 'undiallable' | 'silent' | 'busy';

interface Result {
  readonly status: AddressStatus;
  readonly until: number;
}

/** How long the result of a dial-back is cached for the session. */
const RESULT_MS = 10_000;

/** The dial-back is retried, since either node may miss a deadline under load. */
const ATTEMPTS = 3;
const PAUSE_MS = 1_000;
const RETRIED: ReadonlySet<AddressStatus> = new Set(['silent', 'busy']);

/** The error codes for addresses that this node never dials. */
const UNDIALLABLE: ReadonlySet<string> = new Set(['ERR_NO_TRANSPORT_FOR', 'ERR_HOSTNAME_NOT_ALLOWED']);

export class AddressVerifier {
  readonly #deps: AddressVerifierDeps;
  readonly #results = new WeakMap<Session, Result>();

  constructor(deps: AddressVerifierDeps) {
    this.#deps = deps;
  }

  /** What is known about the peer's addresses. `undefined` if the peer needs a dial-back. */
  statusOf(session: Session): AddressStatus | undefined {
    const peer = session.peer as EncodedContact;
    const { routing, self } = this.#deps;
    let areProved: boolean | undefined;
    // Check that the peer has answered at every address for which this node has a transport. `areProved` stays
    // undefined if there is none. This runs for each announced contact, so it avoids the array of a `filter`.
    for (const address of addressesOf(peer))
      if (self.hasTransport(address.type) && areProved !== false)
        areProved = routing.hasAnsweredAt(address, peer);
    if (areProved === undefined) return 'undiallable';
    if (areProved) return 'proved';
    const result = this.#results.get(session);
    return result !== undefined && this.#deps.options.runtime.now() < result.until
      ? result.status
      : undefined;
  }

  /** Whether the last dial-back for this session has failed. */
  isSilent(session: Session): boolean {
    return this.#results.get(session)?.status === 'silent' && this.statusOf(session) !== 'proved';
  }

  /** Dials the peer back, with retries while its session lasts. Never rejects. */
  async verify(session: Session): Promise<void> {
    let status = await this.#dialBack(session);
    for (let i = 1; i < ATTEMPTS && RETRIED.has(status) && session.endedBy === undefined; i++) {
      await this.#deps.alarms.sleep(PAUSE_MS);
      status = await this.#dialBack(session);
    }
    this.#results.set(session, { status, until: this.#deps.options.runtime.now() + RESULT_MS });
  }

  /** Makes one attempt to reach the peer at each address that it has stated. */
  async #dialBack({ peer, isAddressProved }: Session): Promise<AddressStatus> {
    const { routing, self } = this.#deps;
    const contact = peer as EncodedContact;
    const asked = routing.checkAddress(contact, isAddressProved);
    if (asked === undefined) return 'busy';
    const error = await asked;
    if (error instanceof DisgoverError) {
      if (error.code === 'ERR_BUSY') return 'busy';
      return UNDIALLABLE.has(error.code) ? 'undiallable' : 'silent';
    }
    // One address has answered. Each of the others must answer too, if this node may dial it.
    const others = addressesOf(contact).filter(
      (address) => self.hasTransport(address.type) && !routing.hasAnsweredAt(address, contact),
    );
    const errors = await Promise.all(
      others.map((address) => this.#deps.peers.pingAt(address, contact).catch((reason) => reason)),
    );
    const isSilent = (reason: unknown) => reason instanceof DisgoverError && !wasNotDialled(reason);
    return errors.some(isSilent) ? 'silent' : 'proved';
  }
}
