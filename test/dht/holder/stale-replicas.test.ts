import { expect } from 'chai';
import { compareDistance } from '../../../src/base/id/distance.js';
import { Alarms } from '../../../src/base/runtime/alarms.js';
import type { EncodedContact } from '../../../src/base/wire/contact-codec.js';
import { HeldContacts } from '../../../src/dht/contacts/held-contacts.js';
import { StaleReplicas } from '../../../src/dht/holder/stale-replicas.js';
import { VirtualRuntime } from '../../../src/testing/virtual-runtime.js';
import { encodedOf } from '../../support/contacts.js';
import { keyOfName } from '../../support/ids.js';

const K = 20;
const own = keyOfName('own');
const contacts = Array.from({ length: 1_000 }, (_, i) => encodedOf(`entity-${i}`));
const nodesOf = (length: number) => Array.from({ length }, (_, i) => ({ key: keyOfName(`node-${i}`) }));

/** The ids of the contacts to which k of so many nodes are closer. */
function tooFarAmong(count: number): string[] {
  const nodes = nodesOf(count);
  const closerTo = ({ key }: EncodedContact) =>
    nodes.filter((node) => compareDistance(key, node.key, own) < 0);
  return contacts.filter((contact) => closerTo(contact).length >= K).map(({ id }) => id);
}

/** A holder of all contacts; every other one is a part of a set. */
class Holding {
  readonly runtime = new VirtualRuntime();
  readonly held = new HeldContacts(
    own,
    () => this.runtime.now(),
    (first) => first,
  );
  readonly returned: string[] = [];
  #nodes = nodesOf(0);
  readonly staleReplicas = new StaleReplicas({
    alarms: new Alarms(this.runtime),
    k: K,
    own,
    held: this.held,
    nodes: () => this.#nodes,
    onReturned: ({ contact }) => this.returned.push(contact.id),
  });

  constructor() {
    this.announceAll();
  }

  get lapsed(): string[] {
    return contacts.map(({ id }) => id).filter((id) => this.held.hasLapsed(id));
  }

  announceAll(): void {
    for (const [i, contact] of contacts.entries())
      if (i % 2 === 0) this.held.announce(this.held.get(contact.id)?.contact, contact, contact);
      else this.held.keepPart('host', { contact, ttlMs: 3_600_000 });
  }

  async among(count: number): Promise<void> {
    this.#nodes = nodesOf(count);
    this.staleReplicas.reviewSoon();
    await this.runtime.advance(10_000);
  }
}

describe('StaleReplicas', () => {
  it('marks exactly the contacts that have k closer nodes', async () => {
    const holding = new Holding();
    for (const count of [K - 1, K, 30, 100]) {
      await holding.among(count);
      expect(holding.lapsed).to.deep.equal(tooFarAmong(count));
    }
    expect(holding.returned).to.deep.equal([]);
  });

  it('reports each lapsed contact once when the closer nodes are gone, and keeps its mark', async () => {
    const holding = new Holding();
    for (const count of [100, 30, 10, 10]) await holding.among(count);
    expect(holding.returned).to.have.length.above(500).and.have.members(tooFarAmong(100));
    expect(holding.lapsed).to.deep.equal(tooFarAmong(100));
  });

  it('forgets the mark of a contact that its host announces again', async () => {
    const holding = new Holding();
    await holding.among(100);
    holding.announceAll();
    await holding.among(10);
    expect([holding.lapsed, holding.returned]).to.deep.equal([[], []]);
  });

  it('keeps no timer when it is closed', () => {
    const { staleReplicas, runtime } = new Holding();
    staleReplicas.reviewSoon();
    staleReplicas.close();
    staleReplicas.reviewSoon();
    expect(runtime.pendingTimers).to.equal(0);
  });
});
