import { expect } from 'chai';
import { partsOfHolder } from '../../../../bench/lib/played-node.js';
import { vectorClock } from '../../../../src/base/arbiter/vector-clock.js';
import type { TransportInfo } from '../../../../src/base/contracts/transport.js';
import { limits } from '../../../../src/base/limits.js';
import { AbortScope } from '../../../../src/base/runtime/abort.js';
import { EncodedContact } from '../../../../src/base/wire/contact-codec.js';
import type { Nodes } from '../../../../src/base/wire/messages.js';
import { Arbitration } from '../../../../src/dht/contacts/arbitrate.js';
import { Contacts } from '../../../../src/dht/contacts/contacts.js';
import { SweptAnswers } from '../../../../src/dht/registrar/sweep/swept-answers.js';
import type { NodesQuery } from '../../../../src/net/rpc/client.js';
import { contactOf, encodedNodeOf } from '../../../support/contacts.js';
import { IdealNetwork } from '../../../support/ideal-network.js';
import { addressOf } from '../../../support/sessions.js';

const holder = encodedNodeOf('holder');
const ENTITIES = 40;

function version(i: number, clock: number, host: string): EncodedContact {
  return EncodedContact.from(contactOf(`entity-${i}`, { vectorClock: clock, transport: addressOf(host) }));
}

class Answering {
  readonly network = new IdealNetwork(4);
  readonly told: (readonly [TransportInfo, NodesQuery])[] = [];
  readonly questions: NodesQuery[] = [];
  readonly contacts: Contacts;
  readonly answers: SweptAnswers;
  readonly own = Array.from({ length: ENTITIES }, (_, i) => version(i, 5, 'here'));
  /** What the holder says when it is asked again. */
  again: (own: EncodedContact) => Partial<Nodes> = () => ({});

  constructor() {
    const node = encodedNodeOf('here');
    const now = () => this.network.runtime.now();
    const arbitration = new Arbitration(vectorClock().arbiter, now, () => {});
    this.contacts = new Contacts(
      partsOfHolder({
        own: node,
        now,
        arbitration,
      }),
    );
    for (const own of this.own) this.contacts.register(own);
    this.answers = new SweptAnswers(
      {
        lookupRunner: this.network.lookupRunner,
        contacts: this.contacts,
        notifyHost: async (host, query) => void this.told.push([host as TransportInfo, query]),
        onBadAnswer: () => {},
        onNotHeld: () => {},
        decide: (incumbent, candidate) => arbitration.decide(incumbent, candidate),
        findNode: async (_to, query) => {
          this.questions.push(query);
          const [own] = query.announced as [EncodedContact];
          return { type: 'nodes', requestId: 0, contacts: [], conflicts: [], ...this.again(own) };
        },
      },
      new AbortScope(),
    );
  }

  /** Two holders answer an announce of all. */
  hear(conflicts: readonly EncodedContact[]): Promise<void> {
    const nodes = { type: 'nodes', requestId: 0, contacts: [], conflicts } as const;
    for (const from of [holder, encodedNodeOf('other')]) this.answers.handle(nodes, from, this.own);
    return this.network.runtime.run(this.answers.settle());
  }

  standing(i: number): EncodedContact | undefined {
    return this.contacts.hosted((this.own[i] as EncodedContact).id);
  }
}

describe('SweptAnswers', () => {
  context('when holders had older contacts', () => {
    it('notifies their common host in one frame, and asks no holder again', async () => {
      const answering = new Answering();
      await answering.hear(answering.own.map((_, i) => version(i, 1, 'elsewhere')));
      await answering.network.runtime.run(answering.answers.end());
      expect(answering.questions).to.deep.equal([]);
      expect(answering.told.map(([host]) => host)).to.deep.equal([addressOf('elsewhere')]);
      expect(answering.told[0]?.[1].announced).to.have.members(answering.own);
      expect(answering.standing(0)).to.equal(answering.own[0]);
    });

    it('does not notify itself of its own contacts', async () => {
      const answering = new Answering();
      await answering.hear([version(0, 1, 'here')]);
      await answering.network.runtime.run(answering.answers.end());
      expect(answering.told).to.deep.equal([]);
    });

    it('notifies a bounded number of hosts', async () => {
      const answering = new Answering();
      const befores = Array.from({ length: limits.sweepHosts + 10 }, (_, i) =>
        version(i % ENTITIES, 1, `host-${i}`),
      );
      await answering.hear(befores);
      await answering.network.runtime.run(answering.answers.end());
      expect(answering.told).to.have.length(limits.sweepHosts);
    });
  });

  context('when holders have a newer contact', () => {
    it('asks one of them, and gives way to it', async () => {
      const answering = new Answering();
      const newer = version(3, 9, 'elsewhere');
      answering.again = () => ({ conflicts: [newer], exact: { contact: newer, ttlSeconds: 3_600 } });
      await answering.hear([newer]);
      expect(answering.questions).to.have.length(1);
      expect(answering.standing(3)?.equals(newer)).to.equal(true);
      expect(answering.standing(4)).to.equal(answering.own[4]);
    });
  });

  context('when a newer one was withdrawn', () => {
    it('asks one of them, and remembers what was withdrawn', async () => {
      const answering = new Answering();
      const newer = version(3, 9, 'elsewhere');
      answering.again = () => ({ conflicts: [newer] });
      await answering.hear([newer]);
      expect(answering.standing(3)).to.equal(answering.own[3]);
      const own = answering.own[3] as EncodedContact;
      expect(answering.contacts.displacerOf(own)?.equals(newer)).to.equal(true);
    });
  });

  context('when the id was registered again meanwhile', () => {
    it('ignores the answer, since the new version gets its own announce', async () => {
      const answering = new Answering();
      answering.contacts.register(version(0, 7, 'here'));
      await answering.hear([version(0, 6, 'elsewhere')]);
      expect([answering.questions, answering.told]).to.deep.equal([[], []]);
    });
  });

  context('when it was refused', () => {
    it('is announced by itself', async () => {
      const answering = new Answering();
      const [own] = answering.own as [EncodedContact];
      answering.answers.refused(own);
      await answering.network.runtime.run(answering.answers.settle());
      expect(answering.network.told(own.id)).to.have.length(4);
    });
  });
});
