import { expect } from 'chai';
import { limits } from '../../../../src/base/limits.ts';
import { asConfirmed, unconfirmedCopy } from '../../../../src/dht/entities/contacts/copy.ts';
import { Hosts } from '../../../../src/dht/entities/contacts/hosts.ts';
import { encodedOf } from '../../../support/contacts.ts';

/** A copy from the process of a node at a port. */
function copyOf(node: string, seenAt: number, port = 1) {
  const contact = encodedOf('db', { transport: { type: 'memory', host: node, port } });
  return asConfirmed(unconfirmedCopy(contact, Infinity, { stamp: 1, host: encodedOf(node).id }), seenAt);
}

function setUp() {
  const clock = { now: 1_000 };
  const hosts = new Hosts(() => clock.now);
  const changes = { count: 0 };
  hosts.onChange = () => void changes.count++;
  return { clock, hosts, changes };
}

describe('a holder doubts', () => {
  it('the copies that a host has confirmed before its link ended, and no others', () => {
    const { hosts, changes } = setUp();
    hosts.report(copyOf('a', 0), { type: 'linkEnded' });
    const copies = [copyOf('a', 999), copyOf('a', 1_001), copyOf('a', 999, 2), copyOf('b', 999)];
    expect(copies.map((copy) => hosts.isInDoubt(copy))).to.deep.equal([true, false, false, false]);
    expect([changes.count, hosts.doubtOf(copyOf('a', 0))?.isLate]).to.deep.equal([1, false]);
  });

  it('no copy from before a goodbye, although the host is then silent', () => {
    const { clock, hosts } = setUp();
    hosts.report(copyOf('a', 0), { type: 'goodbye' });
    clock.now += 1_000;
    hosts.report(copyOf('a', 0), { type: 'late' });
    expect([hosts.isInDoubt(copyOf('a', 999)), hosts.isInDoubt(copyOf('a', 1_500))]).to.deep.equal([
      false,
      true,
    ]);
  });

  it('a silent host, and reports only when the silence begins and ends', () => {
    const { hosts, changes } = setUp();
    const copy = copyOf('a', 0);
    for (let i = 0; i < 3; i++) hosts.report(copy, { type: 'late' });
    expect([changes.count, hosts.doubtOf(copy)?.isLate]).to.deep.equal([1, true]);
    for (let i = 0; i < 3; i++) hosts.report(copy, { type: 'responded', askedAt: 1_000 });
    expect([changes.count, hosts.doubtOf(copy)?.isLate, hosts.isInDoubt(copy)]).to.deep.equal([
      2,
      false,
      true,
    ]);
  });

  it('a host until its copies are too old anyway, and reports that it has forgotten the silence', () => {
    const { clock, hosts, changes } = setUp();
    hosts.report(copyOf('a', 0), { type: 'late' });
    clock.now += limits.cacheMs + 1;
    hosts.dropExpired();
    expect([changes.count, hosts.isInDoubt(copyOf('a', 0))]).to.deep.equal([2, false]);
  });

  it('all hosts, if it has lost more links than it can remember', () => {
    const { hosts } = setUp();
    for (let i = 0; i <= limits.silentHosts; i++) hosts.report(copyOf(`node-${i}`, 0), { type: 'linkEnded' });
    const copies = [copyOf('node-0', 999), copyOf('node-0', 1_001)];
    expect(copies.map((copy) => hosts.isInDoubt(copy))).to.deep.equal([true, false]);
  });
});

describe('a copy that is announced while a failing check of its host is under way', () => {
  const [asked, later] = [copyOf('a', 0), copyOf('a', 1_500)];

  it('ends with a refusal', () => {
    const { clock, hosts } = setUp();
    clock.now = 2_000;
    hosts.report(asked, { type: 'failed', copy: asked, askedAt: 1_000, hasExited: true, goneMs: 0 });
    expect([later, copyOf('a', 2_001)].map((copy) => hosts.hasEnded(copy))).to.deep.equal([true, false]);
  });

  it('ends after its own 30 s of silence, although all checks ask about another copy', () => {
    const { clock, hosts } = setUp();
    const hasEnded = [1_000, 31_000, 31_500].map((askedAt) => {
      clock.now = askedAt + 1_000;
      hosts.report(asked, { type: 'failed', copy: asked, askedAt, hasExited: false, goneMs: 0 });
      return hosts.hasEnded(later);
    });
    expect(hasEnded).to.deep.equal([false, false, true]);
  });
});
