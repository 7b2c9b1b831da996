import { expect } from 'chai';
import { DisgoverError } from '../../../../src/base/errors.ts';
import { limits } from '../../../../src/base/limits.ts';
import { Alarms } from '../../../../src/base/runtime/alarms.ts';
import { Forwarder } from '../../../../src/dht/features/relay-service/forwarder.ts';
import type { Session } from '../../../../src/net/session/session.ts';
import { VirtualRuntime } from '../../../../src/testing/virtual-runtime.ts';
import { encodedOf } from '../../../support/contacts.ts';

const MINUTE = 60_000;
const PER_MINUTE = limits.onwardPerHostPerMinute;
let sessions = 0;
const session = (peer = encodedOf(`host-${sessions++}`)) =>
  ({ peer, endedBy: undefined }) as unknown as Session;
/** What the pool does when a session ends. */
function end(forwarder: Forwarder, host: Session): void {
  Object.assign(host, { endedBy: new DisgoverError('LINK_LOST', 'gone') });
  forwarder.forget(host);
}
const things = (count: number, name = 'thing') =>
  Array.from({ length: count }, (_, i) => encodedOf(`${name}-${i}`));

/** A relay that tells its holders in `tellMs`. */
class StubbedRelay {
  readonly runtime = new VirtualRuntime();
  readonly told: string[] = [];
  readonly beyond = { is: true };
  tellMs = 0;
  atOnce = 0;
  most = 0;
  readonly forwarder = new Forwarder({
    now: () => this.runtime.now(),
    alarms: new Alarms(this.runtime),
    randomBytes: (count) => this.runtime.randomBytes(count),
    knowsNodesUnreachableBy: () => this.beyond.is,
    place: (change, { bytes }) => this.#tell(`${change === 'announced' ? '+' : '-'}${nameIn(bytes)}`),
  });

  async #tell(what: string): Promise<void> {
    this.told.push(what);
    this.most = Math.max(this.most, ++this.atOnce);
    await this.runtime.sleep(this.tellMs);
    this.atOnce--;
  }
}

const nameIn = (bytes: Uint8Array): string => Buffer.from(bytes.subarray(1, 1 + Number(bytes[0]))).toString();

describe('Forwarder', () => {
  it('forwards the announces and withdrawals of a host', async () => {
    const { forwarder, runtime, told } = new StubbedRelay();
    const host = session();
    forwarder.add('announced', encodedOf('a'), host);
    forwarder.add('withdrawn', encodedOf('a'), host);
    await runtime.advance(100);
    expect(told).to.deep.equal(['+a', '-a']);
    expect([forwarder.size, runtime.pendingTimers]).to.deep.equal([0, 0]);
  });

  it('skips an announce that a host repeats while it is being forwarded', async () => {
    const relay = new StubbedRelay();
    relay.tellMs = 100;
    const { forwarder, runtime, told } = relay;
    const host = session();
    const say = async (how: 'announced' | 'withdrawn') => {
      forwarder.add(how, encodedOf('a'), host);
      await runtime.advance(10);
    };
    await say('announced');
    await say('announced');
    expect(told).to.deep.equal(['+a']);
    await say('withdrawn');
    await say('announced');
    expect(told).to.deep.equal(['+a', '-a', '+a']);
    await runtime.advance(100);
    await say('announced');
    expect(told).to.deep.equal(['+a', '-a', '+a', '+a']);
    await runtime.advance(100);
  });

  it('forwards nothing if the host can reach all holders itself', () => {
    const { forwarder, told, beyond } = new StubbedRelay();
    beyond.is = false;
    forwarder.add('announced', encodedOf('a'), session());
    expect([told, forwarder.size]).to.deep.equal([[], 0]);
  });

  it('forwards a burst for each host, and then limits its rate', async () => {
    const { forwarder, runtime, told } = new StubbedRelay();
    const host = session();
    for (const thing of things(3 * PER_MINUTE)) forwarder.add('announced', thing, host);
    await runtime.advance(100);
    expect(told).to.have.length(PER_MINUTE);
    await runtime.advance(MINUTE);
    expect(told.length).to.be.within(2 * PER_MINUTE - 1, 2 * PER_MINUTE + 1);
    await runtime.advance(MINUTE);
    expect(told).to.have.length(3 * PER_MINUTE);
    expect(new Set(told).size).to.equal(told.length);
    expect(runtime.pendingTimers).to.equal(0);
  });

  it('does not delay one host for the backlog of another', async () => {
    const { forwarder, runtime, told } = new StubbedRelay();
    const [greedy, modest] = [session(), session()];
    for (const thing of things(1_000, 'greedy')) forwarder.add('announced', thing, greedy);
    forwarder.add('announced', encodedOf('modest'), modest);
    await runtime.advance(100);
    expect(told).to.include('+modest');
  });

  it('limits the forwards in flight', async () => {
    const relay = new StubbedRelay();
    relay.tellMs = 500;
    for (let i = 0; i < 4; i++)
      for (const thing of things(10, `host-${i}`)) relay.forwarder.add('announced', thing, session());
    await relay.runtime.advance(10_000);
    expect(relay.told).to.have.length(40);
    expect([relay.most, relay.forwarder.size]).to.deep.equal([limits.onwardAtOnce, 0]);
  });

  it('forwards only the latest waiting change of an id', async () => {
    const relay = new StubbedRelay();
    const host = session();
    for (const thing of things(PER_MINUTE)) relay.forwarder.add('announced', thing, host);
    relay.forwarder.add('announced', encodedOf('late'), host);
    relay.forwarder.add('withdrawn', encodedOf('late'), host);
    await relay.runtime.advance(2 * MINUTE);
    expect(relay.told.slice(PER_MINUTE)).to.deep.equal(['-late']);
  });

  it('limits its queue, and drops the oldest entry of the host with the most', () => {
    const relay = new StubbedRelay();
    relay.tellMs = 1_000;
    const [greedy, modest] = [session(), session()];
    for (const thing of things(limits.onwardAtOnce + 1)) relay.forwarder.add('announced', thing, modest);
    for (const thing of things(2 * limits.onwardWaiting, 'greedy'))
      relay.forwarder.add('announced', thing, greedy);
    expect(relay.forwarder.size).to.equal(limits.onwardWaiting);
    relay.forwarder.forget(greedy);
    expect(relay.forwarder.size).to.equal(1);
  });

  it('drops the announces of a host that has left, and still forwards its withdrawals', async () => {
    const relay = new StubbedRelay();
    const host = session();
    for (const thing of things(PER_MINUTE + 5)) relay.forwarder.add('announced', thing, host);
    relay.forwarder.add('withdrawn', encodedOf('withdrawn'), host);
    await relay.runtime.advance(100);
    end(relay.forwarder, host);
    await relay.runtime.advance(2 * MINUTE);
    expect(relay.told.slice(PER_MINUTE)).to.deep.equal(['-withdrawn']);
    expect([relay.forwarder.size, relay.runtime.pendingTimers]).to.deep.equal([0, 0]);
  });

  it('keeps the rate limit of a host that reconnects', async () => {
    const { forwarder, runtime, told } = new StubbedRelay();
    const peer = encodedOf('host');
    for (let i = 0; i < 5; i++) {
      const host = session(peer);
      for (const thing of things(PER_MINUTE, `thing-${i}`)) forwarder.add('withdrawn', thing, host);
      await runtime.advance(100);
      end(forwarder, host);
    }
    expect(told).to.have.length(PER_MINUTE);
    await runtime.advance(MINUTE);
    expect(told.length).to.be.within(2 * PER_MINUTE - 1, 2 * PER_MINUTE + 1);
  });

  it('remembers the rate limits of a bounded number of hosts', async () => {
    const { forwarder, runtime } = new StubbedRelay();
    for (let i = 0; i < 2 * limits.onwardShares; i++) {
      forwarder.add('announced', encodedOf('thing'), session());
      if (i % 100 === 0) await runtime.advance(1);
    }
    expect(forwarder.bucketCount).to.be.within(limits.onwardShares / 2, limits.onwardShares);
  });

  it('forgets a host that has nothing waiting', async () => {
    const relay = new StubbedRelay();
    const ended = 2 * limits.onwardWaiting;
    relay.tellMs = MINUTE;
    for (const thing of things(limits.onwardAtOnce)) relay.forwarder.add('announced', thing, session());
    expect([relay.forwarder.hostCount, relay.forwarder.size]).to.deep.equal([0, 0]);
    for (let i = 0; i < ended; i++) {
      const host = session();
      relay.forwarder.add('withdrawn', encodedOf('thing'), host);
      end(relay.forwarder, host);
    }
    expect([relay.forwarder.hostCount, relay.forwarder.size]).to.deep.equal([
      limits.onwardWaiting,
      limits.onwardWaiting,
    ]);
  });

  it('forwards nothing once it is closed', async () => {
    const relay = new StubbedRelay();
    const host = session();
    for (const thing of things(PER_MINUTE + 5)) relay.forwarder.add('announced', thing, host);
    await relay.runtime.advance(100);
    relay.forwarder.close();
    relay.forwarder.add('announced', encodedOf('late'), host);
    expect([relay.forwarder.size, relay.runtime.pendingTimers]).to.deep.equal([0, 0]);
    await relay.runtime.advance(2 * MINUTE);
    expect(relay.told).to.have.length(PER_MINUTE);
  });
});
