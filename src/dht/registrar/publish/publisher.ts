// Tells other nodes of what is registered here, and of its end: the holders, the relays of a node that nobody can dial, and the hosts of
// contacts that a registration has replaced.

import { DisgoverError, isContactRefused } from '../../../base/errors.js';
import type { ContactId } from '../../../base/id/contact-id.js';
import type { Abortable } from '../../../base/runtime/abort.js';
import type { EncodedContact } from '../../../base/wire/contact-codec.js';
import type { NodesQuery } from '../../../net/rpc/client.js';
import type { DialTarget } from '../../../net/session/dial-policy.js';
import { wasNotDialled } from '../../../net/session/dial-policy.js';
import type { Relays } from '../../relay/relays.js';
import type { AckLevel } from '../ack-level.js';
import type { RegistrarParts } from '../registrar.js';
import type { RelayedEntities } from '../relayed-entities.js';
import { Sweeping } from '../sweep/sweeping.js';
import { type AnnounceParts, announce, withdraw } from './announce.js';
import { FormerHosts } from './former-hosts.js';
import type { Refusals } from './refusals.js';

export class Publisher {
  /** Tells of many in one go. */
  readonly sweeping: Sweeping;
  readonly #parts: RegistrarParts;
  readonly #relays: Relays;
  readonly #relayed: RelayedEntities;
  readonly #formerHosts: FormerHosts;
  readonly #announceDependencies: AnnounceParts;

  constructor(parts: RegistrarParts, relays: Relays, relayed: RelayedEntities, refusals: Refusals) {
    this.#parts = parts;
    this.#relays = relays;
    this.#relayed = relayed;
    const { contacts, lookupRunner, alarms, reports, options } = parts;
    this.#formerHosts = new FormerHosts({
      now: () => options.runtime.now(),
      alarms,
      tell: (host, query, signal) => this.#tell(host, query, signal),
      standing: (id) => {
        const own = contacts.registrations.own(id);
        return own !== undefined && contacts.hosted(id)?.equals(own) ? own : undefined;
      },
    });
    this.#announceDependencies = {
      contacts,
      lookupRunner,
      onRefused: (from, refusal) => reports.refused(from.id, refusal),
      onNotHeld: (own, holder, code) => refusals.refused(own, holder, code),
      tell: (host, query, signal) => this.#formerHosts.tell(host, query, signal),
    };
    this.sweeping = new Sweeping(parts, this.#announceDependencies);
  }

  /** @throws as `announce`. */
  async announce(id: ContactId, signal: Abortable): Promise<AckLevel> {
    const { contacts, self } = this.#parts;
    if (self.isDialOnly) await this.#renewRelayed(id, signal);
    const own = contacts.registrations.own(id);
    if (own === undefined || signal.aborted) return 'none';
    const told = this.#tellRelays({ target: { id: own.idBytes }, announced: [own] }, signal);
    const [ackLevel] = await Promise.all([announce(own, this.#announceDependencies, { signal }), told]);
    if (self.isDialOnly) this.#relayed.told(own);
    return ackLevel;
  }

  /** @throws as `withdraw`. */
  async withdraw(contact: EncodedContact, signal: Abortable): Promise<AckLevel> {
    const told = this.#tellRelays({ target: { id: contact.idBytes }, withdrawn: [contact] }, signal);
    const [ackLevel] = await Promise.all([withdraw(contact, this.#parts, { signal }), told]);
    return ackLevel;
  }

  /** Tells a relay of all that is registered here. Does not reject. */
  async tellRelay(relay: EncodedContact): Promise<void> {
    const { key } = this.#parts.self.contact;
    for (const announced of this.#relayed.announces())
      await this.#tell(relay, { target: { key }, announced });
  }

  close(): void {
    this.#formerHosts.close();
  }

  /** What is outdated is followed by a version of its own, unless its holders know that it has moved. */
  async #renewRelayed(id: ContactId, signal: Abortable): Promise<void> {
    const { contacts, reports } = this.#parts;
    await this.#relays.ready();
    const own = contacts.registrations.own(id);
    if (own === undefined || signal.aborted || !this.#relayed.isOutdated(id)) return;
    await announce(own, this.#announceDependencies, { signal });
    if (!this.#relayed.isOutdated(id)) return;
    try {
      this.#relayed.renew(id);
    } catch (fault) {
      reports.fault(fault); // what was registered before is announced again
    }
  }

  async #tellRelays(query: NodesQuery, signal: Abortable): Promise<void> {
    await Promise.all(this.#relays.contacts.map((relay) => this.#tell(relay, query, signal)));
  }

  /** Resolves to whether the node has answered, or is one that is never dialled. */
  #tell(target: DialTarget, query: NodesQuery, signal?: Abortable): Promise<boolean> {
    return this.#parts.client.findNode(target, query, { signal }).then(
      () => true,
      (fault) => isContactRefused(fault) || (fault instanceof DisgoverError && wasNotDialled(fault)),
    );
  }
}
