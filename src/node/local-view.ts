// The `LocalView` of a node.

import { bytesOfContactId } from '../base/id/contact-id.js';
import { keyOf, keyOfId } from '../base/id/key.js';
import type { LocalView } from '../base/local-view.js';
import { EncodedContact } from '../base/wire/contact-codec.js';
import { isHostCopy } from '../dht/entities/contacts/copy.js';
import type { Engine } from './engine.js';

export function localViewOfEngine(engine: Engine): LocalView {
  const { contacts, routing, claims, roundTrip, options } = engine;
  return {
    reports: engine.reports,
    alarms: engine.alarms,
    maxLeaseMs: options.maxLeaseMs,
    register: (contact) => engine.registrar.register(contact, {}, 'internal'),
    unregister: (id) => engine.registrar.unregister(id, {}, 'internal'),
    registerStrictly: (contact, call) => engine.registrar.register(contact, call, 'strict'),
    replicasOf: (id) =>
      contacts.held
        .copiesOf(id)
        .filter(isHostCopy)
        .map((copy) => copy.contact.contact),
    knownContact: (id) => contacts.bestKnown(id)?.contact,
    isHolder: (id) =>
      engine.handoff !== undefined &&
      engine.handoff.whyUnsure === undefined &&
      !routing.isTooFarToHold(keyOfId(id)),
    isHostSilent: (contact) =>
      claims.silentHosts !== undefined &&
      claims.silentHosts.size > 0 &&
      claims.silentHosts.isKnownSilent({ contact: EncodedContact.from(contact) }),
    suspensionOf: (leaseMs) => claims.ownerships?.leases.suspensionOf({ leaseMs, isResumable: true }),
    async nodesKnownTo(node) {
      const peer = EncodedContact.from(node);
      const targets = [peer.key, keyOf(options.runtime.randomBytes(20))];
      const replies = await Promise.all(targets.map((target) => engine.peers.findNode(peer, target)));
      return replies.flat().map(({ contact }) => contact);
    },
    pingHostOf({ id: hosted, transport = [] }, id) {
      const copy = contacts.bestKnownCopy(hosted);
      const host = copy && isHostCopy(copy) ? copy.host : undefined;
      const node = EncodedContact.from({ id: host ?? hosted, transport });
      engine.client.confirm(host ? node : node.addresses, { id: bytesOfContactId(id) }).catch(() => {});
    },
    pingListeners: engine.pingListeners,
    get isClosed() {
      return engine.isClosed;
    },
    skippedNodes: () => engine.liveness.quarantinedNodes().map(({ contact }) => contact),
    isSilentOrGone: (node) => engine.liveness.isSilentOrGone(EncodedContact.from(node)),
    get requestTimeoutMs() {
      return roundTrip.pauseMs;
    },
    get hasCrashed() {
      return options.transports.some(({ hasCrashed }) => hasCrashed);
    },
  };
}
