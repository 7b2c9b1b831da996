import { expect } from 'chai';
import type { EncodedContact } from '../../../../../src/base/wire/contact-codec.ts';
import type { Nodes } from '../../../../../src/base/wire/messages.ts';
import { Answers } from '../../../../../src/dht/entities/host/publish/answers.ts';
import { AskedHosts, hostedAt } from '../../../../support/asked-hosts.ts';
import { encodedNodeOf } from '../../../../support/contacts.ts';

const version = (name: string, clock: number, host: string) => hostedAt(host, { clock }, name);

/** A node that has announced two registrations to four holders. */
function announced() {
  const { contacts, arbitration, runtime } = new AskedHosts();
  const sent = ['a', 'b'].map((name) => contacts.register(version(name, 5, 'own')));
  const [a, b] = sent as [EncodedContact, EncodedContact];
  const toHosts: EncodedContact[] = [];
  const notHeld: unknown[] = [];
  const rejected: unknown[] = [];
  const answers = new Answers({
    contacts,
    arbitration,
    now: () => runtime.now(),
    books: { addForHostOf: (contact) => toHosts.push(contact) },
    holderCount: () => 4,
    onBadAnswer: () => {},
    admission: undefined,
    onVerdict: () => {},
    onUndecided: () => {},
    onRejected: (own, code) => rejected.push([own.id, code]),
    onNotHeld: (own, _holder, code) => notHeld.push([own.id, code]),
  });
  const hear = (said: Partial<Nodes>, isOfTarget = false) => {
    const nodes = { type: 'nodes', requestId: 0, contacts: [], conflicts: [], ...said } as const;
    if (isOfTarget) answers.handleSingle(nodes, encodedNodeOf('holder'), a);
    else answers.handleBatch(nodes, encodedNodeOf('holder'), sent);
  };
  return { contacts, a, b, hear, toHosts, notHeld, rejected };
}

describe('Answers', () => {
  it('rejects a contact once most holders cannot reach this node', () => {
    const { a, hear, rejected } = announced();
    for (let i = 0; i < 2; i++) hear({ dialBackFailed: true }, true);
    expect(rejected).to.deep.equal([]);
    hear({ dialBackFailed: true }, true);
    expect(rejected).to.deep.equal([[a.id, 'DIAL_FAILED']]);
  });

  it('reports each contact of a batch whose holder cannot reach this node', () => {
    const { hear, notHeld } = announced();
    hear({ dialBackFailed: true });
    expect(notHeld).to.have.length(2);
  });

  it('tells the host of an outranked contact, unless that is this node', () => {
    const { hear, toHosts } = announced();
    const older = version('a', 1, 'elsewhere');
    hear({ conflicts: [older, version('b', 1, 'own')] });
    expect(toHosts).to.deep.equal([older]);
  });

  it('gives way to a newer contact', () => {
    const { contacts, a, b, hear, toHosts } = announced();
    const newer = version('a', 9, 'elsewhere');
    hear({ conflicts: [newer] });
    expect([contacts.hostedContact(a.id), contacts.hostedContact(b.id), toHosts]).to.deep.equal([
      newer,
      b,
      [],
    ]);
  });

  it('takes the contact for a tombstone if the holder has nothing of the id', () => {
    const { contacts, a, hear } = announced();
    const withdrawn = version('a', 9, 'own');
    hear({ conflicts: [withdrawn] }, true);
    expect([contacts.hostedContact(a.id), contacts.versionToBeat(a)]).to.deep.equal([a, withdrawn]);
  });

  it('ignores the answer for an id that was registered again meanwhile', () => {
    const { contacts, hear, toHosts } = announced();
    contacts.register(version('a', 7, 'own'));
    hear({ conflicts: [version('a', 6, 'elsewhere')] });
    expect(toHosts).to.deep.equal([]);
  });

  it('reports a contact once most holders have declined it', () => {
    const { b, hear, notHeld } = announced();
    for (let i = 0; i < 2; i++) hear({ declined: [1, 99] });
    expect(notHeld).to.deep.equal([]);
    hear({ declined: [1] });
    expect(notHeld).to.deep.equal([[b.id, 'TOO_MANY_CONTACTS']]);
  });

  it('reports a holder that keeps a contact which our arbiter ranks lower', () => {
    const { a, hear, notHeld } = announced();
    const older = version('a', 1, 'elsewhere');
    hear({ conflicts: [older], exact: { contact: older, ttlSeconds: 60 } }, true);
    expect(notHeld).to.deep.equal([[a.id, 'ARBITER_MISMATCH']]);
  });
});
