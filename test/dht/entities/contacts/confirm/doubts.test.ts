import { expect } from 'chai';
import { limits } from '../../../../../src/base/limits.ts';
import { Doubts } from '../../../../../src/dht/entities/contacts/confirm/doubts.ts';
import { asConfirmed, unconfirmedCopy } from '../../../../../src/dht/entities/contacts/copy.ts';
import { encodedOf } from '../../../../support/contacts.ts';

/** A copy from the process of a node at a port. */
function copyOf(node: string, seenAt: number, port = 1) {
  const contact = encodedOf('db', { transport: { type: 'memory', host: node, port } });
  return asConfirmed(unconfirmedCopy(contact, Infinity, { stamp: 1, host: encodedOf(node).id }), seenAt);
}

function setUp() {
  const clock = { now: 1_000 };
  const doubts = new Doubts(() => clock.now);
  const changes = { count: 0 };
  doubts.onChange = () => void changes.count++;
  return { clock, doubts, changes };
}

describe('a holder doubts', () => {
  it('the copies that a host has confirmed before its link ended, and no others', () => {
    const { doubts, changes } = setUp();
    doubts.onLinkEnded(copyOf('a', 0));
    const copies = [copyOf('a', 999), copyOf('a', 1_001), copyOf('a', 999, 2), copyOf('b', 999)];
    expect(copies.map((copy) => doubts.has(copy))).to.deep.equal([true, false, false, false]);
    expect([changes.count, doubts.isSilent(copyOf('a', 0))]).to.deep.equal([1, false]);
  });

  it('no copy from before a goodbye, although the host is then silent', () => {
    const { clock, doubts } = setUp();
    doubts.onGoodbye(copyOf('a', 0));
    clock.now += 1_000;
    doubts.onSilence(copyOf('a', 0));
    expect([doubts.has(copyOf('a', 999)), doubts.has(copyOf('a', 1_500))]).to.deep.equal([false, true]);
  });

  it('a silent host, and reports only when the silence begins and ends', () => {
    const { doubts, changes } = setUp();
    const copy = copyOf('a', 0);
    for (let i = 0; i < 3; i++) doubts.onSilence(copy);
    expect([changes.count, doubts.isSilent(copy)]).to.deep.equal([1, true]);
    for (let i = 0; i < 3; i++) doubts.onResponse(copy);
    expect([changes.count, doubts.isSilent(copy), doubts.has(copy)]).to.deep.equal([2, false, true]);
  });

  it('a host until its copies are too old anyway, and reports that it has forgotten the silence', () => {
    const { clock, doubts, changes } = setUp();
    doubts.onSilence(copyOf('a', 0));
    clock.now += limits.cacheMs + 1;
    doubts.dropExpired();
    expect([changes.count, doubts.has(copyOf('a', 0))]).to.deep.equal([2, false]);
  });

  it('all hosts, if it has lost more links than it can remember', () => {
    const { doubts } = setUp();
    for (let i = 0; i <= limits.silentHosts; i++) doubts.onLinkEnded(copyOf(`node-${i}`, 0));
    const copies = [copyOf('node-0', 999), copyOf('node-0', 1_001)];
    expect(copies.map((copy) => doubts.has(copy))).to.deep.equal([true, false]);
  });
});
