import { expect } from 'chai';
import { limits } from '../../../../../src/base/limits.js';
import { HOST_KEY } from '../../../../../src/base/local-view.js';
import { EncodedContact } from '../../../../../src/base/wire/contact-codec.js';
import { unconfirmedCopy } from '../../../../../src/dht/entities/contacts/copy.js';
import { ProbedHosts } from '../../../../../src/dht/features/claim/claimant/probed-hosts.js';
import { TakeoverVotes } from '../../../../../src/dht/features/claim/voter/takeover-votes.js';
import { VirtualRuntime } from '../../../../../src/testing/virtual-runtime.js';
import { encodedNodeOf } from '../../../../support/contacts.js';

const LEASE_MS = 5_000;
const FLOOD = Array.from({ length: limits.silentHosts }, (_, i) => `other-${i}`);

function actorOf(host: string) {
  const node = encodedNodeOf(host);
  const contact = EncodedContact.from({ ...node.contact, [HOST_KEY]: 'key' });
  return unconfirmedCopy(contact, Infinity, { stamp: 1, host: node.id, leaseMs: LEASE_MS });
}

describe('TakeoverVotes', () => {
  let runtime: VirtualRuntime;
  let votes: TakeoverVotes;
  const resume = (host: string) =>
    votes.onResuming({ peer: encodedNodeOf(host), hasProvedKey: true } as never);

  beforeEach(async () => {
    runtime = new VirtualRuntime();
    votes = new TakeoverVotes({
      options: { runtime } as never,
      claims: { probedHosts: { onHostResumed() {} } as never },
    });
    await runtime.advance(60_000);
  });

  it('reports a vote only to the host of the actor', async () => {
    votes.record([actorOf('a')]);
    await runtime.advance(100);
    expect([resume('a'), resume('b')]).to.deep.equal([100, 60_100]);
  });

  it('ends the silence of a host that resumes, but not for another key that names its address', () => {
    const hang = () => new Promise(() => {});
    const probedHosts = new ProbedHosts(
      {
        options: { runtime },
        alarms: { sleep: hang },
        self: { contact: encodedNodeOf('own'), isAt: () => false, canDial: () => true },
        liveness: { prolongQuarantine() {} },
        routing: { verifyWaitingNodes() {}, lastIdAt() {}, closest: () => [] },
        client: { confirm: hang },
        majority: { reachesMajority: hang },
        groupSize: { reachesQuorum: hang },
      } as never,
      { isPledged: () => false },
    );
    const transport = { type: 'memory', host: 'owner', port: 1 };
    const atOwnersAddress = (name: string) => EncodedContact.from({ id: encodedNodeOf(name).id, transport });
    const copy = { ...actorOf('a'), contact: atOwnersAddress('actor') };
    votes = new TakeoverVotes({ options: { runtime } as never, claims: { probedHosts } });
    probedHosts.startProbing(copy);
    const isSilentAfter = (name: string) => {
      votes.onResuming({ peer: atOwnersAddress(name), hasProvedKey: true } as never);
      return probedHosts.isKnownSilent(copy);
    };
    expect(['liar', 'a'].map(isSilentAfter)).to.deep.equal([true, false]);
  });

  it('reports a vote without a copy to every host', () => {
    votes.record([]);
    expect(resume('b')).to.equal(0);
  });

  it('still reports a vote after a flood of others', () => {
    votes.record(['a', ...FLOOD].map(actorOf));
    expect(resume('a')).to.equal(0);
  });

  it('remembers a bounded number of hosts, and reports an evicted vote to every host', () => {
    votes.record(FLOOD.map(actorOf));
    expect(resume('b')).to.equal(60_000);
    votes.record([actorOf('a')]);
    expect(resume('b')).to.equal(0);
  });

  it('protects actors for exactly one lease, even in a flood of requests', async () => {
    expect(['a', ...FLOOD].map(resume).at(-1)).to.equal(undefined);
    await runtime.advance(LEASE_MS - 1);
    expect(votes.isProtected(actorOf('a'))).to.equal(true);
    await runtime.advance(1);
    expect(votes.isProtected(actorOf('a'))).to.equal(false);
  });
});
