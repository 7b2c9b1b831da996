import { expect } from 'chai';
import { DisgoverError } from '../../../src/base/errors.js';
import { Alarms } from '../../../src/base/runtime/alarms.js';
import type { EncodedContact } from '../../../src/base/wire/contact-codec.js';
import { unconfirmedCopy } from '../../../src/dht/contacts/copy.js';
import { Holdings } from '../../../src/dht/holder/holdings.js';
import { Reconciler } from '../../../src/dht/holder/reconciler.js';
import { VirtualRuntime } from '../../../src/testing/virtual-runtime.js';
import { contactAtDistance, encodedOf } from '../../support/contacts.js';

const cart = encodedOf('cart');
/** Nodes are numbered by their distance from the cart. */
const DISTANCES = [1, 2, 3, 4, 5, 6, 7];
const nodes = DISTANCES.map((distance) => contactAtDistance(cart.key, distance));
const nodeAt = (distance: number) => nodes[distance - 1] as EncodedContact;

interface Story {
  readonly hosts?: readonly number[];
  readonly joined?: readonly number[];
  readonly departed?: readonly number[];
  /** The nodes that are fetching their replicas themselves. */
  readonly fetching?: readonly number[];
}

/** A node that has a copy of the cart, in a group with three replicas. */
function holderAt(own: number, { hosts = [7], joined = [], departed = [], fetching = [] }: Story) {
  const runtime = new VirtualRuntime();
  const table = new Set(DISTANCES.filter((one) => one !== own && !departed.includes(one)).map(nodeAt));
  const expiresAt = runtime.now() + 3_600_000;
  const copies = hosts.map((host) => unconfirmedCopy(cart, expiresAt, { stamp: 1, host: nodeAt(host).id }));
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
    self: { contact: nodeAt(own), transportNames: new Set(['memory']) },
    routing: {
      closest: (_key: unknown, count: number) => [...table].slice(0, count),
      storedContactOf: (node: EncodedContact) => (table.has(node) ? node : undefined),
    },
    contacts: {
      held: { size: 1, ids: () => [cart.id], copiesOf: () => copies },
      registrations: { ids: () => [], has: () => false },
    },
    client: { findNode },
  } as never;
  const receiver = { size: 0, ids: () => [], unconfirmedCopiesOf: () => [], copiesStillAwaited: () => [] };
  const fetchers = { newcomers: fetching.map(nodeAt) };
  const reconciler = new Reconciler(
    deps,
    new Holdings(deps, receiver as never),
    Object.assign(fetchers, { newcomersSince: () => fetchers.newcomers }),
  );
  for (const distance of [...joined, ...fetching]) reconciler.onNodeJoined(nodeAt(distance));
  for (const distance of departed) reconciler.onNodeLeft(nodeAt(distance));
  return { runtime, reconciler, receivers, unresponsive, table };
}

/** What all nodes that had the copy send, as `sender to receiver`. */
async function transfersOf(story: Story): Promise<string[]> {
  const { hosts = [7], joined = [], departed = [], fetching = [] } = story;
  const absent = [...(hosts.length === 1 ? hosts : []), ...joined];
  const holders = DISTANCES.filter((one) => !absent.includes(one)).slice(0, 3);
  const transfers: string[] = [];
  for (const own of holders.filter((one) => ![...departed, ...fetching].includes(one))) {
    const { runtime, receivers } = holderAt(own, story);
    await runtime.advance(10_000);
    transfers.push(...receivers.map((receiver) => `${own} to ${receiver}`));
  }
  return transfers;
}

const receiversOf = (transfers: readonly string[]) => transfers.map((transfer) => Number(transfer.at(-1)));

describe('after a change of the routing table', () => {
  for (const [title, story, receivers] of [
    ['nobody sends if nothing has changed near the id', { joined: [5], departed: [6] }, []],
    ['one holder sends to a newcomer', { joined: [3] }, [3]],
    ['nobody sends to a newcomer that fetches its replicas', { fetching: [3] }, []],
    ['one holder sends to the node that replaces a lost holder', { departed: [2] }, [4]],
    [
      'a join does not hide a departure: the node that joins may be an old holder',
      { joined: [3], departed: [2] },
      [3, 4],
    ],
    ['the last holder sends to both nodes that replace the others', { departed: [1, 3] }, [4, 5]],
    ['the next node takes the place of the host', { hosts: [4], departed: [2] }, [5]],
    ['a holder that is still fetching is not relied on', { departed: [2], fetching: [1] }, [4]],
    ['all holders send an id with several copies', { hosts: [6, 7], departed: [2] }, [4, 4]],
  ] as const)
    it(title, async () => {
      expect(receiversOf(await transfersOf(story))).to.deep.equal(receivers);
    });

  it('a copy is sent until its holder acknowledges it', async () => {
    const { runtime, receivers, unresponsive } = holderAt(1, { departed: [2, 3] });
    unresponsive.add(4);
    await runtime.advance(60_000);
    expect(receivers).to.deep.equal([5]);
    unresponsive.clear();
    await runtime.advance(60_000);
    expect(receivers).to.deep.equal([5, 4]);
  });

  it('a copy is no longer sent to a node that has left the table', async () => {
    const { runtime, receivers, unresponsive, table } = holderAt(1, { departed: [2, 3] });
    unresponsive.add(4);
    await runtime.advance(5_000);
    table.delete(nodeAt(4));
    await runtime.advance(5_000);
    unresponsive.clear();
    await runtime.advance(60_000);
    expect(receivers).to.deep.equal([5]);
  });
});

describe('a node that was handed a copy in place of its holders', () => {
  for (const { title, own, host, expected } of [
    { title: 'forwards it to the closest nodes', own: 5, host: 6, expected: [1, 2, 3] },
    { title: 'forwards it to the next node in place of the host', own: 5, host: 2, expected: [1, 3, 4] },
    { title: 'keeps it if it is a holder itself', own: 3, host: 6, expected: [] },
    { title: 'keeps it if it is a holder in place of the host', own: 4, host: 2, expected: [] },
  ])
    it(title, async () => {
      const { runtime, reconciler, receivers } = holderAt(own, { hosts: [host] });
      reconciler.onLeftHere(cart.id);
      await runtime.advance(10_000);
      expect(receivers).to.have.members(expected);
    });
});
