import { expect } from 'chai';
import * as fc from 'fast-check';
import { gSet } from '../../../../arbiters/g-set.ts';
import { Refusal } from '../../../../src/base/errors.ts';
import { limits } from '../../../../src/base/limits.ts';
import { EncodedContact } from '../../../../src/base/wire/contact-codec.ts';
import { Arbitration } from '../../../../src/dht/arbitration/arbitrate.ts';
import { Contacts } from '../../../../src/dht/entities/contacts/contacts.ts';
import { encodedNodeOf, encodedOf } from '../../../support/contacts.ts';
import { idOf } from '../../../support/ids.ts';
import { type Observation, observe, served } from '../../../support/observe.ts';
import { stubContactsDeps } from '../../../support/stub-deps.ts';

const HOUR = limits.registrationMs;
const id = idOf('printing');
const [own, ada, grace, linus] = ['own', 'ada', 'grace', 'linus'].map((name) => encodedNodeOf(name)) as [
  EncodedContact,
  EncodedContact,
  EncodedContact,
  EncodedContact,
];

/** What the host registers of the set. */
const part = ({ contact: { transport } }: EncodedContact, ...workers: readonly string[]) =>
  EncodedContact.from({ id, transport, vectorClock: 0, data: { workers } });

class Node {
  now = 1_000_000;
  readonly contacts: Contacts;

  constructor() {
    const now = () => this.now;
    const { arbiter, arbiterParts } = gSet({ path: 'workers', leases: true });
    const unexpected = (event: unknown) => {
      throw new Error(`unexpected: ${JSON.stringify(event)}`);
    };
    this.contacts = new Contacts(
      stubContactsDeps({
        own,
        now,
        arbitration: new Arbitration(arbiter, now, unexpected, arbiterParts),
        onConflict: unexpected,
        tell: unexpected,
        onEquivocation: unexpected,
        onClaimRefused: unexpected,
      }),
    );
  }

  observe(contact: EncodedContact, how: Observation): void {
    const observed = observe(this, contact, how);
    if (observed instanceof Refusal) throw new Error(`${observed.code}: ${observed.detail}`);
  }

  announce(from: EncodedContact, workers: readonly string[], seconds?: number): void {
    const contact = part(from, ...workers);
    contact.lifetimeSeconds = seconds;
    this.observe(contact, { type: 'announced', from, isAddressProved: true });
  }

  /** What others are told. */
  get answer(): string | undefined {
    return workersIn(served(this, id)?.contact);
  }

  get known(): string | undefined {
    return workersIn(this.contacts.bestKnown(id));
  }
}

function workersIn(contact: EncodedContact | undefined): string | undefined {
  return (contact?.contact.data as { workers?: string[] } | undefined)?.workers?.join();
}

describe('Contacts, with a set that has leases', () => {
  context('at a holder', () => {
    it('answers with the parts of all hosts, until the first of them ends', () => {
      const node = new Node();
      node.announce(ada, ['a'], 60);
      node.announce(grace, ['g'], 30);
      expect(node.answer).to.equal('a,g');
      expect(served(node, id)?.ttlMs).to.equal(30_000);
      node.now += 30_000;
      expect(node.answer).to.equal('a');
      node.now += 30_000;
      node.contacts.held.dropExpired();
      expect([node.answer, node.contacts.held.size, node.contacts.held.bytes]).to.deep.equal([
        undefined,
        0,
        0,
      ]);
    });

    it('ends a part for its host alone, and for a node that has proved to be at its address', () => {
      const liar = encodedOf('liar', { transport: ada.contact.transport });
      const node = new Node();
      node.announce(ada, ['a']);
      node.announce(grace, ['g']);
      node.observe(part(ada, 'a'), { type: 'withdrawn', from: liar });
      expect(node.answer).to.equal('a,g');
      node.observe(part(ada, 'a'), { type: 'withdrawn', from: liar, isAddressProved: true });
      expect(node.answer).to.equal('g');
    });

    it('replaces the part of a node by that of its successor at the address', () => {
      const node = new Node();
      node.announce(grace, [grace.id]);
      node.announce(encodedOf('successor', { transport: grace.contact.transport }), ['s']);
      expect(node.answer).to.equal('s');
    });

    it('keeps the parts of hosts apart that one relay announces, or that cannot be dialled', () => {
      const relay = encodedNodeOf('relay');
      const transport = { type: 'memory', host: 'relay', port: 1, via: relay.id };
      const relayed = (worker: string) => EncodedContact.from({ id, transport, data: { workers: [worker] } });
      for (const senders of [
        [relay, relay],
        [encodedOf('a'), encodedOf('b')],
      ] as const) {
        const node = new Node();
        for (const [i, from] of senders.entries())
          node.observe(relayed(`w${i}`), { type: 'announced', from });
        expect(node.answer).to.equal('w0,w1');
        node.observe(relayed('w0'), { type: 'withdrawn', from: senders[0] });
        expect(node.answer).to.equal('w1');
      }
    });

    it('has room for the parts of 128 hosts @slow', () => {
      const node = new Node();
      for (let i = 0; i <= limits.partsOfContact; i++) node.announce(encodedNodeOf(`host-${i}`), []);
      expect(node.contacts.held.size).to.equal(limits.partsOfContact);
    });
  });

  context('at a host', () => {
    it('announces its own part, and knows those of others for as long as it has just heard of them', () => {
      const node = new Node();
      node.observe(part(own, 'o'), { type: 'registered' });
      node.observe(part(ada, 'a', 'o'), { type: 'reported', ttlMs: HOUR, from: grace });
      expect(workersIn(node.contacts.registrations.get(id))).to.equal('o');
      expect([workersIn(node.contacts.registeredValue(id)), node.answer]).to.deep.equal(['a,o', 'o']);
      node.now += limits.cacheMs + 1;
      expect(workersIn(node.contacts.registeredValue(id))).to.equal('o');
    });

    it('replaces its own part, and ends it alone', () => {
      const node = new Node();
      node.announce(ada, ['a']);
      node.observe(part(own, 'o', 'p'), { type: 'registered' });
      node.observe(part(own, 'p'), { type: 'registered' });
      expect(node.answer).to.equal('a,p');
      node.observe(part(own, 'p'), { type: 'released' });
      expect(node.answer).to.equal('a');
      node.observe(part(own, 'p'), { type: 'handedOver', ttlMs: HOUR, host: own.id });
      expect(node.answer).to.equal('a');
    });
  });

  context('when a find brings a set', () => {
    it('replaces the result of an earlier find', () => {
      const node = new Node();
      node.observe(part(ada, 'a', 'dead'), { type: 'found', ttlMs: HOUR });
      node.observe(part(ada, 'a'), { type: 'found', ttlMs: HOUR });
      expect(node.known).to.equal('a');
    });

    it('believes it for 5 seconds, or less where a part of it ends', () => {
      for (const ttlMs of [HOUR, 2_000]) {
        const node = new Node();
        node.observe(part(ada, 'a'), { type: 'found', ttlMs });
        node.now += Math.min(ttlMs, limits.setMs) - 1;
        expect(node.known).to.equal('a');
        node.now += 2;
        expect(node.known).to.equal(undefined);
      }
    });
  });

  it('answers with the union of the last part of each host, in any order of events', async () => {
    const hosts = [ada, grace, linus];
    const host = fc.nat(hosts.length - 1);
    const workers = fc.subarray(['a', 'b', 'c', 'd']);
    const seconds = fc.integer({ min: 10, max: 100 });
    const step = fc.oneof(
      fc.record({ type: fc.constant('announced' as const), host, workers, seconds }),
      fc.record({ type: fc.constant('handedOver' as const), host, workers, seconds }),
      fc.record({ type: fc.constant('withdrawn' as const), host }),
      fc.record({ type: fc.constant('waited' as const), seconds }),
    );
    await fc.assert(
      fc.property(fc.array(step, { maxLength: 30 }), (steps) => {
        const node = new Node();
        const live = new Map<number, { readonly workers: readonly string[]; readonly until: number }>();
        for (const step of steps) {
          if (step.type === 'waited') node.now += 1_000 * step.seconds;
          for (const [i, { until }] of live) if (until <= node.now) live.delete(i);
          if (step.type === 'waited') continue;
          const from = hosts[step.host] as EncodedContact;
          if (step.type === 'withdrawn') {
            node.observe(part(from), { type: 'withdrawn', from, isAddressProved: true });
            live.delete(step.host);
            continue;
          }
          const { type, workers, seconds } = step;
          live.set(step.host, { workers, until: node.now + 1_000 * seconds });
          if (type === 'announced') node.announce(from, workers, seconds);
          else node.observe(part(from, ...workers), { type, ttlMs: 1_000 * seconds, host: from.id });
        }
        const union = [...new Set([...live.values()].flatMap(({ workers }) => workers))].sort().join();
        expect(node.answer ?? '').to.equal(union);
        node.contacts.held.dropExpired();
        expect(node.contacts.held.size).to.equal(live.size);
      }),
      { numRuns: 100 },
    );
  });
});
