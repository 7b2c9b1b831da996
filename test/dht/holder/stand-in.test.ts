import { expect } from 'chai';
import { DisgoverError } from '../../../src/base/errors.js';
import { Alarms } from '../../../src/base/runtime/alarms.js';
import type { EncodedContact } from '../../../src/base/wire/contact-codec.js';
import { unconfirmedCopy } from '../../../src/dht/contacts/copy.js';
import { Holdings } from '../../../src/dht/holder/holdings.js';
import { StandIn } from '../../../src/dht/holder/stand-in.js';
import { VirtualRuntime } from '../../../src/testing/virtual-runtime.js';
import { contactAtDistance, encodedOf } from '../../support/contacts.js';

const cart = encodedOf('cart');
/** Six nodes, numbered by their distance from the cart. */
const nodes = [1, 2, 3, 4, 5, 6].map((distance) => contactAtDistance(cart.key, distance));
const nodeAt = (distance: number) => nodes[distance - 1] as EncodedContact;

/** A node with three replicas, at which a closing node has just left the cart. */
function standInAt(ownDistance: number, hostDistance: number) {
  const runtime = new VirtualRuntime();
  const self = nodeAt(ownDistance);
  const others = nodes.filter((node) => node !== self);
  const copy = unconfirmedCopy(cart, 3_600_000, { stamp: 1, host: nodeAt(hostDistance).id });
  const unresponsive = new Set<number>();
  const receivers: number[] = [];
  const findNode = async (node: EncodedContact) => {
    const distance = nodes.indexOf(node) + 1;
    if (unresponsive.has(distance)) throw new DisgoverError('TIMEOUT', 'no response');
    receivers.push(distance);
    return {};
  };
  const deps = {
    options: { runtime, replicas: 3 },
    alarms: new Alarms(runtime),
    self: { contact: self },
    routing: { closest: (_key: unknown, count: number) => others.slice(0, count) },
    contacts: { held: { copiesOf: () => [] }, registrations: new Map() },
    client: { findNode },
  } as never;
  const holdings = new Holdings(deps, { unconfirmedCopiesOf: () => [copy] } as never);
  new StandIn(deps, holdings).forwardLater(cart.id);
  return { runtime, receivers, unresponsive };
}

describe('a node that was handed a copy in place of its holders', () => {
  for (const { title, own, host, expected } of [
    { title: 'forwards it to the closest nodes', own: 5, host: 6, expected: [1, 2, 3] },
    { title: 'forwards it to the next node in place of the host', own: 5, host: 2, expected: [1, 3, 4] },
    { title: 'keeps it if it is a holder itself', own: 3, host: 6, expected: [] },
    { title: 'keeps it if it is a holder in place of the host', own: 4, host: 2, expected: [] },
  ])
    it(title, async () => {
      const { runtime, receivers } = standInAt(own, host);
      await runtime.advance(10_000);
      expect(receivers).to.have.members(expected);
    });

  it('retries a holder until it responds', async () => {
    const { runtime, receivers, unresponsive } = standInAt(5, 6);
    unresponsive.add(2);
    await runtime.advance(20_000);
    expect(receivers).to.have.members([1, 3]);
    unresponsive.clear();
    await runtime.advance(5_000);
    expect(receivers).to.have.members([1, 2, 3]);
  });
});
