import { expect } from 'chai';
import { closestOf } from '../../../../src/base/id/closest-list.ts';
import type { Key } from '../../../../src/base/id/key.ts';
import { limits } from '../../../../src/base/limits.ts';
import { Alarms } from '../../../../src/base/runtime/alarms.ts';
import { addressesOf } from '../../../../src/base/wire/addresses.ts';
import { EncodedContact } from '../../../../src/base/wire/contact-codec.ts';
import { Arbitration } from '../../../../src/dht/arbitration/arbitrate.ts';
import { arbitrateNode } from '../../../../src/dht/arbitration/node-conflicts.ts';
import { Liveness } from '../../../../src/dht/kademlia/liveness/liveness.ts';
import type { RoutingDeps, RoutingPeers } from '../../../../src/dht/kademlia/routing/deps.ts';
import { Routing } from '../../../../src/dht/kademlia/routing/routing.ts';
import { VirtualRuntime } from '../../../../src/testing/virtual-runtime.ts';
import { encodedNodeOf, encodedOf, fillBucket, nodesInBucket } from '../../../support/contacts.ts';
import { keyOfName } from '../../../support/ids.ts';
import { pingRecorder } from '../../../support/ping-recorder.ts';

const own = keyOfName('own');
const MINUTE = 60_000;

const elsewhere = (name: string) =>
  encodedNodeOf(name, { transport: { type: 'memory', host: 'elsewhere', port: 1 } });

interface TableOptions extends Partial<Omit<RoutingDeps, 'peers'>> {
  readonly peers?: Partial<RoutingPeers>;
}

class Table {
  readonly runtime = new VirtualRuntime();
  readonly liveness = new Liveness(this.runtime);
  readonly pings = pingRecorder();
  readonly addressPings = pingRecorder();
  /** The nodes that an asked node names. All of them answer. */
  readonly network: EncodedContact[] = [];
  readonly asked: (readonly [EncodedContact, Key])[] = [];
  readonly added: string[] = [];
  readonly removed: string[] = [];
  readonly replaced: string[] = [];
  readonly routing: Routing;

  constructor({ peers, ...options }: TableOptions = {}) {
    this.routing = new Routing({
      own,
      k: 3,
      liveness: this.liveness,
      runtime: this.runtime,
      alarms: new Alarms(this.runtime),
      arbitrate: (_incumbent, candidate) => candidate,
      isDialable: (contact) => addressesOf(contact).length > 0,
      hintBytes: 100_000,
      isClientOnly: () => false,
      peers: {
        ping: this.#ping,
        pingAddress: this.addressPings.ping,
        findNode: async (contact, target) => {
          this.asked.push([contact, target]);
          this.routing.add(contact);
          return closestOf(target, this.network, 3);
        },
        ...peers,
      },
      events: {
        onTick: () => {},
        onAdded: ({ id }) => this.added.push(id),
        onRemoved: ({ id }) => this.removed.push(id),
        onReplaced: ({ id }) => this.replaced.push(id),
      },
      ...options,
    });
  }

  add(...contacts: readonly EncodedContact[]): void {
    for (const contact of contacts) this.routing.add(contact);
  }

  settle(ms = 0): Promise<void> {
    return this.runtime.advance(ms);
  }

  // As the client does, which counts the failures of what it asks.
  readonly #ping = async (contact: EncodedContact): Promise<EncodedContact> => {
    try {
      return await this.pings.ping(contact);
    } catch (error) {
      this.routing.recordFailure(contact);
      throw error;
    }
  };
}

describe('Routing', () => {
  context('when a node may not be dialled', () => {
    it('removes it without a quarantine', () => {
      const table = new Table();
      const contact = encodedNodeOf('a');
      table.add(contact);
      table.routing.removeUndiallable(contact);
      expect(table.removed).to.deep.equal([contact.id]);
      expect(table.routing.isQuarantined(contact.id)).to.equal(false);
    });

    it('keeps it if it has answered under another contact', () => {
      const table = new Table();
      table.add(encodedNodeOf('a'));
      table.routing.removeUndiallable(
        encodedOf('a', { transport: { type: 'memory', host: 'elsewhere', port: 1 } }),
      );
      expect(table.removed).to.deep.equal([]);
    });
  });

  context('when a node has proved itself', () => {
    it('adds it, and reports that once', () => {
      const table = new Table();
      const contact = encodedNodeOf('a');
      table.add(contact, contact);
      expect(table.routing.get(contact.id)).to.equal(contact);
      expect(table.added).to.deep.equal([contact.id]);
    });

    it('does not add one that no node can dial', () => {
      const table = new Table();
      table.add(encodedOf('a'), encodedOf('b', { transport: [] }));
      expect(table.routing.size).to.equal(0);
    });

    it('does not add, and does not ask, one that it cannot dial itself', async () => {
      const table = new Table({ isDialable: ({ id }) => id === encodedNodeOf('a').id });
      table.add(encodedNodeOf('a'), encodedNodeOf('b'));
      table.routing.verify(encodedNodeOf('c'));
      await table.settle();
      expect([...table.routing.contacts()]).to.deep.equal([encodedNodeOf('a')]);
      expect(table.addressPings.pinged).to.deep.equal([]);
    });

    it('ends its quarantine', () => {
      const table = new Table();
      const contact = encodedNodeOf('a');
      table.routing.recordFailure(contact);
      expect(table.routing.isQuarantined(contact.id)).to.equal(true);
      table.add(contact);
      expect(table.routing.isQuarantined(contact.id)).to.equal(false);
    });
  });

  context('when a node is known only from a reply', () => {
    it('asks it at its address, and adds it when it answers there', async () => {
      const table = new Table();
      const contact = encodedNodeOf('a');
      table.routing.verify(contact);
      expect(table.routing.size).to.equal(0);
      await table.settle();
      expect(table.addressPings.pinged).to.deep.equal([contact]);
      expect(table.routing.get(contact.id)).to.equal(contact);
    });

    it('does not add it when another session of the same id answers, but no node at its address', async () => {
      const table = new Table();
      const [real, claimed] = [encodedNodeOf('a'), encodedNodeOf('a', { data: 'claimed' })];
      table.add(real);
      table.addressPings.dead.add(claimed.id);
      table.routing.verify(claimed);
      await table.settle();
      expect(table.routing.get(real.id)).to.equal(real);
    });

    it('does not add it when it does not answer', async () => {
      const table = new Table();
      const contact = encodedNodeOf('a');
      table.addressPings.dead.add(contact.id);
      table.routing.verify(contact);
      await table.settle();
      expect(table.routing.size).to.equal(0);
    });

    it('does not ask again a node that has answered there a moment ago', async () => {
      const table = new Table();
      const contact = encodedNodeOf('a');
      table.add(contact);
      table.routing.verify(contact);
      await table.settle();
      expect([table.pings.pinged, table.addressPings.pinged]).to.deep.equal([[], []]);
    });

    it('asks no node that cannot be dialled', () => {
      const table = new Table();
      table.routing.verify(encodedOf('a'));
      table.routing.verify(encodedOf('b', { transport: [] }));
      expect(table.addressPings.pinged).to.have.length(0);
    });
  });

  context('when a node does not answer', () => {
    it('is removed at once if it has refused the connection', async () => {
      const table = new Table();
      const a = encodedNodeOf('a');
      table.add(a);
      table.routing.recordFailure(a, undefined, true);
      await table.settle();
      expect([table.removed, table.pings.pinged]).to.deep.equal([[a.id], []]);
    });

    it('is pinged again, and is left out of replies meanwhile', async () => {
      const table = new Table();
      const [a, b] = [encodedNodeOf('a'), encodedNodeOf('b')];
      table.add(a, b);
      table.routing.recordFailure(a);
      expect(table.routing.closest(a.key, 2)).to.deep.equal([b]);
      await table.settle();
      expect(table.pings.pinged).to.deep.equal([a]);
      expect(table.routing.closest(a.key, 2)).to.deep.equal([a, b]);
    });

    it('loses its place when it does not answer then either', async () => {
      const table = new Table();
      const a = encodedNodeOf('a');
      table.add(a);
      table.pings.dead.add(a.id);
      table.routing.recordFailure(a);
      await table.settle();
      expect(table.removed).to.deep.equal([a.id]);
      expect(table.routing.size).to.equal(0);
      expect(table.routing.isQuarantined(a.id)).to.equal(true);
    });

    it('has failed once, however many requests were in flight to it', async () => {
      const table = new Table();
      const a = encodedNodeOf('a');
      table.add(a);
      const askedAt = table.runtime.now();
      await table.settle(500);
      for (let i = 0; i < 3; i++) table.routing.recordFailure(a, askedAt);
      await table.settle();
      expect([table.removed, table.pings.pinged]).to.deep.equal([[], [a]]);
    });

    it('is not checked again at once if its address check has failed, but lookups may ask it', async () => {
      const table = new Table();
      const a = encodedNodeOf('a');
      table.addressPings.dead.add(a.id);
      table.routing.verify(a);
      await table.settle();
      expect(table.routing.newNeighbours([a])).to.deep.equal([]);
      expect(table.routing.isQuarantined(a.id, a)).to.equal(false);
    });

    it('is still where a lookup starts when there is no other node', () => {
      const table = new Table();
      const a = encodedNodeOf('a');
      table.add(a);
      table.routing.recordFailure(a);
      expect(table.routing.startNodesFor(a.key, 3)).to.deep.equal([a]);
      expect(table.routing.closest(a.key, 3)).to.deep.equal([]);
    });

    it('is quarantined for 5 seconds although it was not in the table', async () => {
      const table = new Table();
      const node = encodedNodeOf('a');
      const { id } = node;
      table.routing.recordFailure(node);
      expect(table.routing.isQuarantined(id)).to.equal(true);
      await table.settle(limits.quarantineFirstMs);
      expect(table.routing.isQuarantined(id)).to.equal(false);
    });
  });

  context('when a node was lost', () => {
    const lose = async (table: Table, ...nodes: EncodedContact[]) => {
      table.add(...nodes);
      for (const node of nodes) {
        table.pings.dead.add(node.id);
        table.addressPings.dead.add(node.id);
        table.routing.recordFailure(node);
      }
      await table.settle(2_000);
    };

    it('takes all lost nodes back within seconds when one answers', async () => {
      const table = new Table({ k: 20 });
      await lose(table, ...nodesInBucket(own, 255, 10));
      await table.settle(60 * MINUTE);
      table.addressPings.dead.clear();
      await table.settle(11_000);
      expect(table.routing.size).to.equal(10);
    });

    it('probes one node in 8 seconds, and none after a day', async () => {
      const table = new Table({ k: 20 });
      await lose(table, ...nodesInBucket(own, 255, 10));
      await table.settle(limits.lostMs + MINUTE);
      expect(table.addressPings.pinged.length).to.be.closeTo(limits.lostMs / 8_000, 150);
      expect(table.routing.sizes().lost).to.equal(0);
    });

    it('leaves the probes to closer nodes after three minutes', async () => {
      const table = new Table();
      const [lost, ...others] = nodesInBucket(own, 255, 3) as [EncodedContact, ...EncodedContact[]];
      table.add(...others);
      await lose(table, lost);
      await table.settle(8 * MINUTE);
      expect(table.addressPings.pinged.length).to.be.within(18, 28);
    });

    it('lets lookups ask it after 15 seconds, however often it has failed', async () => {
      const { routing, runtime } = new Table();
      const node = encodedNodeOf('a');
      for (let i = 0; i < 8; i++) {
        routing.recordFailure(node);
        await runtime.advance(15_000);
        expect(routing.isQuarantined(node.id)).to.equal(false);
      }
    });
  });

  it('has no recent failure until a node fails, and again after five minutes', async () => {
    const table = new Table();
    table.add(encodedNodeOf('a'));
    expect(table.routing.hasNoRecentFailure).to.equal(true);
    table.routing.recordFailure(encodedNodeOf('a'));
    expect(table.routing.hasNoRecentFailure).to.equal(false);
    await table.settle(5 * MINUTE);
    expect(table.routing.hasNoRecentFailure).to.equal(true);
  });

  context('when a bucket is full', () => {
    const setUp = async () => {
      const table = new Table();
      const contacts = nodesInBucket(own, 255, 5);
      const [a, b, c, d, e] = contacts as [EncodedContact, ...EncodedContact[]];
      table.add(...nodesInBucket(own, 254, 3), a, b as EncodedContact, c as EncodedContact);
      await table.settle(MINUTE);
      return { table, a, b: b as EncodedContact, d: d as EncodedContact, e: e as EncodedContact };
    };

    it('puts newcomers into the replacement cache, and pings no node', async () => {
      const { table, a, d, e } = await setUp();
      table.add(d, e);
      await table.settle();
      expect(table.pings.pinged).to.deep.equal([]);
      expect(table.routing.get(a.id)).to.equal(a);
      expect(table.routing.get(d.id)).to.equal(undefined);
      expect(table.routing.sizes().replacements).to.equal(2);
    });

    it('replaces a dead entry by the newest replacement, after a ping', async () => {
      const { table, a, d } = await setUp();
      table.pings.dead.add(a.id);
      table.add(d);
      table.routing.recordFailure(a);
      await table.settle();
      // One failure is not enough: it was asked again.
      expect(table.pings.pinged).to.deep.equal([a]);
      expect(table.routing.get(a.id)).to.equal(undefined);
      expect(table.addressPings.pinged).to.deep.equal([d]);
      expect(table.routing.get(d.id)).to.equal(d);
      expect(table.routing.sizes().replacements).to.equal(0);
    });

    it('asks the next oldest, too, when one was dead and others wait', async () => {
      const { table, a, b, d, e } = await setUp();
      for (const { id } of [a, b]) table.pings.dead.add(id);
      table.add(d, e);
      table.routing.recordFailure(a);
      await table.settle();
      expect([...table.routing.contacts()]).to.include.members([d, e]);
      expect([...table.routing.contacts()]).not.to.include(b);
    });

    it('does not verify a waiting replacement until there is room', async () => {
      const table = new Table({ k: 20 });
      const near = [251, 252, 253, 254].flatMap((bucket) => fillBucket(table.routing, own, bucket, 20));
      const [waiting, next, first, ...others] = nodesInBucket(own, 255, 22) as [
        EncodedContact,
        EncodedContact,
        EncodedContact,
        ...EncodedContact[],
      ];
      table.add(first, ...others, waiting, next);
      table.routing.verify(waiting);
      await table.settle();
      expect(table.addressPings.pinged).to.deep.equal([]);
      // So many are to be checked that the next is not asked for the place.
      for (const node of near) table.routing.recordFailure(node);
      table.routing.remove(first.id);
      table.routing.verify(waiting);
      await table.settle();
      expect(table.addressPings.pinged).to.deep.equal([waiting]);
    });

    it('pings the next replacement when the first does not answer', async () => {
      const { table, a, d, e } = await setUp();
      table.add(d, e);
      await table.settle();
      table.addressPings.dead.add(e.id);
      table.routing.remove(a.id);
      await table.settle();
      expect(table.addressPings.pinged).to.deep.equal([e, d]);
      expect(table.routing.get(d.id)).to.equal(d);
    });

    it('checks one entry at a time, however many newcomers there are', async () => {
      const { table, a, d, e } = await setUp();
      table.add(d, e, d, e);
      expect(table.routing.sizes().replacements).to.equal(2);
      expect(table.pings.pinged.filter(({ id }) => id === a.id).length).to.be.at.most(4);
      await table.settle();
      expect(table.routing.size).to.equal(6);
    });
  });

  context('when the arbiter keeps another contact of the same node', () => {
    const setUp = () => {
      const table = new Table({ arbitrate: (incumbent, candidate) => incumbent?.contact ?? candidate });
      const [there, newcomer] = [encodedNodeOf('a'), elsewhere('a')];
      table.add(there);
      return { table, there, newcomer };
    };

    it('keeps it as long as the node answers at its address', async () => {
      const { table, there, newcomer } = setUp();
      table.add(newcomer);
      await table.settle();
      expect(table.addressPings.pinged).to.deep.equal([there]);
      expect(table.routing.get(there.id)).to.equal(there);
    });

    it('takes the newcomer when no node answers there', async () => {
      const { table, there, newcomer } = setUp();
      table.addressPings.dead.add(there.id);
      table.add(newcomer);
      await table.settle();
      expect(table.routing.get(there.id)).to.equal(newcomer);
      expect(table.removed).to.deep.equal([there.id]);
    });

    it('pings once for concurrent newcomers', async () => {
      const { table, newcomer } = setUp();
      table.add(newcomer, newcomer, newcomer);
      await table.settle();
      expect(table.addressPings.pinged).to.have.length(1);
    });

    it('changes nothing when it is closed meanwhile', async () => {
      const { table, there, newcomer } = setUp();
      table.addressPings.dead.add(there.id);
      table.add(newcomer);
      table.routing.close();
      await table.settle();
      expect(table.removed).to.deep.equal([]);
    });
  });

  context('when a node answers at the address of another node', () => {
    const address = { type: 'memory', host: 'shared', port: 1 };
    const at = (name: string, transport: object = address) => encodedNodeOf(name, { transport });

    it('takes the place of the former one', () => {
      const table = new Table();
      for (const name of ['a', 'b', 'c']) table.routing.addAtAddresses(at(name), [address]);
      expect([...table.routing.contacts()]).to.deep.equal([at('c')]);
      expect(table.removed).to.deep.equal([at('a').id, at('b').id]);
      expect(table.replaced).to.deep.equal(table.removed);
    });

    it('keeps the former node if it has since answered at another address', () => {
      const table = new Table();
      const moved = { ...address, port: 2 };
      table.routing.addAtAddresses(at('a'), [address]);
      table.routing.addAtAddresses(at('a', moved), [moved]);
      table.routing.addAtAddresses(at('b'), [address]);
      expect([...table.routing.contacts()]).to.have.deep.members([at('a', moved), at('b')]);
    });

    it('leaves those at other paths of the same port', () => {
      const table = new Table();
      const ws = ['/a', '/b'].map((path) => ({ type: 'ws', host: 'shared', port: 1, path }));
      for (const [i, info] of ws.entries()) table.routing.addAtAddresses(at(`${i}`, info), [info]);
      expect(table.routing.size).to.equal(2);
    });

    it('leaves those whose contact merely names the address', () => {
      const table = new Table();
      const [own, claimed] = [{ ...address, port: 2 }, address];
      table.routing.addAtAddresses(at('a'), [address]);
      table.routing.addAtAddresses(at('liar', [own, claimed]), [own]);
      expect(table.routing.size).to.equal(2);
    });

    it('forgets the former one also where that waits for a place', () => {
      const table = new Table();
      const [a, b, c, waiting] = nodesInBucket(own, 255, 4) as [
        EncodedContact,
        EncodedContact,
        EncodedContact,
        EncodedContact,
      ];
      table.add(a, b, c);
      const addresses = addressesOf(waiting);
      table.routing.addAtAddresses(waiting, addresses);
      expect(table.routing.sizes()).to.deep.include({ replacements: 1, hints: 1 });
      const [{ id }] = nodesInBucket(own, 254, 1) as [EncodedContact];
      table.routing.addAtAddresses(EncodedContact.from({ id, transport: addresses[0] }), addresses);
      expect(table.routing.sizes()).to.deep.include({ replacements: 0, hints: 0 });
    });
  });

  it('takes the contact with which a node answers at its address, although the arbiter prefers the former', async () => {
    const said = encodedNodeOf('a', { data: 'latest' });
    const keepsFormer = new Arbitration(
      (incumbent, candidate) => incumbent ?? candidate,
      () => 0,
      () => expect.fail(),
    );
    const table = new Table({
      arbitrate: (entry, latest) => arbitrateNode(keepsFormer, entry, latest),
      peers: { pingAddress: async () => said },
    });
    table.add(encodedNodeOf('a'));
    table.routing.verify(encodedNodeOf('a', { data: 'hearsay' }));
    await table.settle();
    expect([...table.routing.contacts()]).to.deep.equal([said]);
  });

  it('ends a quarantine at any response, also of a node outside the table', () => {
    const { liveness, routing } = new Table();
    const a = encodedNodeOf('a');
    routing.recordFailure(a);
    liveness.recordResponse(a, 0);
    expect(routing.isQuarantined(a.id)).to.equal(false);
  });

  context('when the application calls a node unreachable', () => {
    it('leaves the table until it responds at its address', async () => {
      const table = new Table();
      const a = encodedNodeOf('a');
      table.add(a);
      void table.routing.removeUntilVerified(a);
      expect(table.removed).to.deep.equal([a.id]);
      await table.settle();
      expect(table.routing.has(a)).to.equal(true);
    });

    it('is probed until it returns, if it does not respond', async () => {
      const table = new Table();
      const a = encodedNodeOf('a');
      table.add(a);
      table.addressPings.dead.add(a.id);
      void table.routing.removeUntilVerified(a);
      await table.settle(MINUTE);
      expect(table.routing.has(a)).to.equal(false);
      table.addressPings.dead.delete(a.id);
      await table.settle(MINUTE);
      expect(table.routing.has(a)).to.equal(true);
    });
  });

  context('when a node has dialled this one', () => {
    const called = (table: Table, contact: EncodedContact) => {
      const before = table.addressPings.pinged.length;
      table.routing.onDialledBy(contact, true);
      return table.addressPings.pinged.length > before;
    };

    it('verifies its address at once if its bucket has few entries', () => {
      const table = new Table({ k: 10 });
      const nodes = nodesInBucket(own, 255, 6);
      const last = nodes.pop() as EncodedContact;
      table.add(...nodes.slice(0, 3));
      expect([called(table, nodes[0] as EncodedContact), called(table, last)]).to.deep.equal([false, true]);
    });

    it('does not ask one that is being asked already', async () => {
      const table = new Table();
      const caller = encodedNodeOf('a');
      table.routing.onDialledBy(caller, true, true);
      expect(table.addressPings.pinged).to.deep.equal([]);
      table.add(caller);
      await table.settle(2 * MINUTE);
      expect(table.addressPings.pinged).to.deep.equal([]);
    });

    it('verifies it later if the bucket has more entries, and not at all if it has left', async () => {
      const table = new Table({ k: 10 });
      const nodes = nodesInBucket(own, 255, 7);
      const [visitor, guest] = nodes.splice(0, 2) as [EncodedContact, EncodedContact];
      table.add(...nodes);
      expect([visitor, guest].map((contact) => called(table, contact))).to.deep.equal([false, false]);
      table.routing.onGoodbye(visitor);
      await table.settle(2 * MINUTE);
      expect(table.addressPings.pinged).to.deep.equal([guest]);
      expect(table.routing.get(guest.id)).to.equal(guest);
    });

    it('verifies it at a full bucket only if there are few replacements', () => {
      const table = new Table();
      const nodes = nodesInBucket(own, 255, 7);
      const [first, last] = nodes.splice(0, 2) as [EncodedContact, EncodedContact];
      table.add(...nodes.slice(0, 4));
      expect(called(table, first)).to.equal(true);
      table.add(nodes[4] as EncodedContact);
      expect(called(table, last)).to.equal(false);
    });

    it('verifies it again after a failure, and after it has moved', async () => {
      const table = new Table();
      const [contact, other] = [encodedNodeOf('a'), encodedNodeOf('b')];
      table.add(contact, other);
      expect(called(table, contact)).to.equal(false);
      expect(called(table, elsewhere('b'))).to.equal(true);
      await table.settle(2 * MINUTE);
      table.routing.recordFailure(contact);
      expect(called(table, contact)).to.equal(true);
    });
  });

  context('as time passes', () => {
    it('asks its neighbours which nodes they know near it', async () => {
      const table = new Table();
      const [neighbour, news] = nodesInBucket(own, 253, 2) as [EncodedContact, EncodedContact];
      table.add(neighbour);
      table.routing.refresh();
      await table.settle(9 * MINUTE);
      table.asked.length = 0;
      table.network.push(neighbour, news);
      await table.settle(3 * MINUTE);
      expect(table.asked).to.deep.equal([[neighbour, own]]);
      expect(table.addressPings.pinged).to.deep.equal([news]);
      expect(table.routing.get(news.id)).to.equal(news);
    });

    it('fills every bucket up to that of its furthest neighbour, by at most two requests a second', async () => {
      const table = new Table();
      table.network.push(...[255, 254, 253].flatMap((bucket) => nodesInBucket(own, bucket, 5)));
      table.add(...table.network.slice(-3));
      table.routing.refresh();
      await table.settle(1_000);
      expect(table.asked.length).to.be.within(1, 4);
      await table.settle(MINUTE);
      expect(table.routing.health().buckets.map(({ size }) => size)).to.deep.equal([3, 3, 3]);
      expect(table.asked.length).to.be.at.most(12);
    });

    it('fills a bucket again that has lost an entry, within some minutes', async () => {
      const table = new Table();
      table.network.push(...nodesInBucket(own, 255, 4));
      table.add(table.network[0] as EncodedContact);
      table.routing.refresh();
      await table.settle(MINUTE);
      const [gone] = table.routing.contacts();
      table.routing.remove(gone?.id as EncodedContact['id']);
      await table.settle(5 * MINUTE);
      expect(table.routing.size).to.equal(3);
    });

    it('does not fill a full bucket', async () => {
      const table = new Table();
      table.add(...nodesInBucket(own, 255, 3));
      table.routing.refresh();
      await table.settle(MINUTE);
      expect(table.asked).to.deep.equal([]);
    });

    it('asks nodes that have not answered for 10 minutes, one after the other', async () => {
      const table = new Table();
      const [a, ...later] = nodesInBucket(own, 255, 3) as [EncodedContact, ...EncodedContact[]];
      table.add(...nodesInBucket(own, 254, 3), a);
      await table.settle(5 * MINUTE);
      table.add(...later);
      await table.settle(9 * MINUTE);
      expect(table.pings.pinged).to.deep.equal([a]);
      await table.settle(5 * MINUTE);
      expect(table.pings.pinged).to.have.members([a, ...later]);
    });
  });

  context('when a lookup begins', () => {
    const target = keyOfName('target');
    const [referrer, ...named] = Array.from({ length: 12 }, (_, i) => encodedNodeOf(`n-${i}`)) as [
      EncodedContact,
      ...EncodedContact[],
    ];
    const closestNamed = closestOf(target, named, 12);
    const setUp = (options: Partial<RoutingDeps> = {}) => {
      const table = new Table(options);
      table.add(referrer);
      table.routing.addHints(named, referrer);
      return table;
    };

    it('also starts from six hints, closest first', () => {
      const { routing } = setUp();
      const start = routing.startNodesFor(target, 3);
      expect(start).to.have.members([referrer, ...start.filter(({ id }) => id !== referrer.id)]);
      expect(start.filter(({ id }) => id !== referrer.id).map(({ id }) => id)).to.deep.equal(
        closestNamed.slice(0, 6).map(({ id }) => id),
      );
      expect(start.map(({ id }) => id)).to.deep.equal(closestOf(target, start, 9).map(({ id }) => id));
    });

    it('does not list hints in replies', () => {
      expect(setUp().routing.closest(target, 20)).to.deep.equal([referrer]);
    });

    it('leaves out nodes no closer than those that it asks first anyway', () => {
      const table = setUp();
      table.add(...closestNamed.slice(0, 3));
      expect(table.routing.startNodesFor(target, 20)).to.deep.equal(table.routing.closest(target, 20));
    });

    it('leaves out a node that did not answer, though others name it again', () => {
      const { routing } = setUp();
      const [first] = closestNamed as [EncodedContact];
      routing.recordFailure(first);
      expect(routing.startNodesFor(target, 3).map(({ id }) => id)).not.to.include(first.id);
      routing.addHints([first], referrer);
      expect(routing.startNodesFor(target, 3).map(({ id }) => id)).not.to.include(first.id);
    });

    it('leaves out nodes that may not be dialled', () => {
      const { routing } = setUp();
      const [a] = closestNamed as [EncodedContact];
      routing.removeUndiallable(a);
      expect(routing.sizes().hints).to.equal(10);
    });

    for (const when of ['', ' while a request to it was under way'])
      it(`leaves out a node that has said goodbye${when}, although others list it for half a minute`, async () => {
        const table = setUp();
        const { routing } = table;
        const [gone] = closestNamed as [EncodedContact];
        if (when !== '') routing.recordFailure(gone);
        routing.onGoodbye(gone);
        await table.settle(limits.goodbyeMs - 1);
        routing.addHints([gone], referrer);
        await table.settle(1);
        expect(routing.startNodesFor(target, 3).map(({ id }) => id)).not.to.include(gone.id);
      });

    it('starts with a node that has answered, and had no place in its bucket', () => {
      const table = new Table();
      table.add(...nodesInBucket(own, 255, 3), ...nodesInBucket(own, 255, 4).slice(3));
      const waiting = nodesInBucket(own, 255, 4)[3] as EncodedContact;
      expect(table.routing.startNodesFor(waiting.key, 3)[0]?.id).to.equal(waiting.id);
    });

    it('does not start from hints alone when the table is empty', () => {
      const table = new Table();
      table.routing.addHints(named, referrer);
      expect(table.routing.startNodesFor(target, 3)).to.deep.equal([]);
    });

    it('keeps no hint of itself, and none without a budget', () => {
      const { routing } = setUp({ hintBytes: 0 });
      expect(routing.sizes().hints).to.equal(0);
      const itself = setUp({ own: named[0]?.key as Key });
      expect(itself.routing.sizes().hints).to.equal(10);
    });
  });

  context('when it is closed', () => {
    it('keeps no timer, and takes no node in', async () => {
      const table = new Table();
      table.add(encodedNodeOf('a'));
      table.routing.close();
      table.add(encodedNodeOf('b'));
      table.routing.verify(encodedNodeOf('c'));
      table.routing.recordFailure(encodedNodeOf('a'));
      expect(table.routing.size).to.equal(1);
      expect(table.runtime.pendingTimers).to.equal(0);
    });
  });

  describe('health', () => {
    it('shows the fill and the gaps of the buckets, furthest first', async () => {
      const table = new Table();
      const far = fillBucket(table.routing, own, 255, 2);
      fillBucket(table.routing, own, 252, 1);
      table.routing.recordLookup(far[0]?.key as Key);
      await table.settle(1_000);
      table.routing.recordFailure(far[0] as EncodedContact);
      expect(table.routing.health()).to.deep.equal({
        size: 3,
        doubtful: 1,
        gaps: [254, 253],
        buckets: [
          { index: 255, size: 2, doubtful: 1, verifiedMsAgo: 1_000, walkedMsAgo: 1_000 },
          { index: 252, size: 1, doubtful: 0, verifiedMsAgo: 1_000 },
        ],
      });
    });

    it('has no buckets and every gap when the table is empty', () => {
      expect(new Table().routing.health()).to.deep.equal({ size: 0, doubtful: 0, gaps: [], buckets: [] });
    });
  });

  it('reports the size of each collection', () => {
    const table = new Table();
    const a = encodedNodeOf('a');
    table.add(a);
    table.routing.recordFailure(encodedNodeOf('b'));
    expect([...table.routing.contacts()]).to.deep.equal([a]);
    expect(table.routing.sizes()).to.deep.equal({
      table: 1,
      replacements: 0,
      quarantine: 1,
      verifications: 0,
      lost: 0,
      hints: 0,
      residents: 0,
    });
  });
});
