// Whether a node that announces is where its contact says. The address in a HELLO is a claim, which counts once the node has answered
// there. Nodes that this node has dialled have done so; all others are asked at their address, once an hour.

import type { Runtime } from '../../base/contracts/runtime.js';
import { DisgoverError } from '../../base/errors.js';
import type { Alarms } from '../../base/runtime/alarms.js';
import { addressesOf } from '../../base/wire/addresses.js';
import type { EncodedContact } from '../../base/wire/contact-codec.js';
import { wasNotDialled } from '../../net/session/dial-policy.js';
import type { Session } from '../../net/session/session.js';
import type { OwnNode } from '../own-node.js';
import type { Peers } from '../peers.js';
import type { Routing } from '../routing/routing.js';

/** The neighbours of this part in the node. Its constructor may use only those that `Engine` makes earlier. */
export interface AddressVerifierParts {
  readonly options: { readonly runtime: Pick<Runtime, 'now'> };
  readonly alarms: Alarms;
  readonly peers: Pick<Peers, 'pingAt'>;
  readonly self: Pick<OwnNode, 'hasTransport'>;
  readonly routing: Pick<Routing, 'hasAnsweredAt' | 'askAtAddress'>;
}

/**
 * `proved`: the node has answered at all its addresses that this node may dial. `unasked`: there is none, so that its word is
 * taken. `silent`: it does not answer. `busy`: there is no time to ask.
 */
export type AddressStatus = 'proved' | 'unasked' | 'silent' | 'busy';

interface Finding {
  readonly whereabouts: AddressStatus;
  readonly until: number;
}

/** For so long a node that did not answer is not asked again over the same session. */
const FOUND_MS = 10_000;

/** A node under load may miss a deadline, and so may this one. */
const ATTEMPTS = 3;
const PAUSE_MS = 1_000;
const NOT_YET: ReadonlySet<AddressStatus> = new Set(['silent', 'busy']);

/** Codes for addresses that this node never dials. */
const BEYOND: ReadonlySet<string> = new Set(['ERR_NO_TRANSPORT_FOR', 'ERR_HOSTNAME_NOT_ALLOWED']);

export class AddressVerifier {
  readonly #parts: AddressVerifierParts;
  readonly #findings = new WeakMap<Session, Finding>();

  constructor(parts: AddressVerifierParts) {
    this.#parts = parts;
  }

  /** Where the peer of the session is, as far as that is known. */
  whereabouts(session: Session): AddressStatus | undefined {
    const peer = session.peer as EncodedContact;
    const { routing, self } = this.#parts;
    let areProved: boolean | undefined;
    // Without a list of them: this is asked with each contact that a node announces.
    for (const address of addressesOf(peer))
      if (self.hasTransport(address.type) && areProved !== false)
        areProved = routing.hasAnsweredAt(address, peer);
    if (areProved === undefined) return 'unasked';
    if (areProved) return 'proved';
    const finding = this.#findings.get(session);
    return finding !== undefined && this.#parts.options.runtime.now() < finding.until
      ? finding.whereabouts
      : undefined;
  }

  /** Whether the peer was asked at its address over this session, and has not answered. */
  isSilent(session: Session): boolean {
    return this.#findings.get(session)?.whereabouts === 'silent' && this.whereabouts(session) !== 'proved';
  }

  /** Asks the peer at its addresses, more than once where it is slow and its session lasts. Does not reject. */
  async ask(session: Session): Promise<void> {
    let whereabouts = await this.#ask(session);
    for (let i = 1; i < ATTEMPTS && NOT_YET.has(whereabouts) && session.endedBy === undefined; i++) {
      await new Promise<void>((resolve) => this.#parts.alarms.after(PAUSE_MS, resolve));
      whereabouts = await this.#ask(session);
    }
    this.#findings.set(session, { whereabouts, until: this.#parts.options.runtime.now() + FOUND_MS });
  }

  async #ask({ peer, isAddressProved }: Session): Promise<AddressStatus> {
    const { routing, self } = this.#parts;
    const contact = peer as EncodedContact;
    const asked = routing.askAtAddress(contact, isAddressProved);
    if (asked === undefined) return 'busy';
    const fault = await asked;
    if (fault instanceof DisgoverError) {
      if (fault.code === 'ERR_BUSY') return 'busy';
      return BEYOND.has(fault.code) ? 'unasked' : 'silent';
    }
    // One address has answered. The others are as good as that one, unless nobody is there.
    const others = addressesOf(contact).filter(
      (address) => self.hasTransport(address.type) && !routing.hasAnsweredAt(address, contact),
    );
    const faults = await Promise.all(
      others.map((address) => this.#parts.peers.pingAt(address, contact).catch((reason) => reason)),
    );
    const isSilent = (reason: unknown) => reason instanceof DisgoverError && !wasNotDialled(reason);
    return faults.some(isSilent) ? 'silent' : 'proved';
  }
}
