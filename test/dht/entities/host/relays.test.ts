import { expect } from 'chai';
import { DisgoverError } from '../../../../src/base/errors.ts';
import { limits } from '../../../../src/base/limits.ts';
import { Alarms } from '../../../../src/base/runtime/alarms.ts';
import type { EncodedContact } from '../../../../src/base/wire/contact-codec.ts';
import { Relays } from '../../../../src/dht/entities/host/relays.ts';
import type { Session } from '../../../../src/net/session/session.ts';
import { VirtualRuntime } from '../../../../src/testing/virtual-runtime.ts';
import { encodedNodeOf } from '../../../support/contacts.ts';

const PERIOD = limits.relayKeepAliveMs;
const names = ['a', 'b', 'c', 'd', 'e'];

interface FakeSession {
  endedBy: DisgoverError | undefined;
}

/** A node that nobody can dial, and `names`, which are there unless a test says otherwise. */
class ClientOnlyNode {
  readonly runtime = new VirtualRuntime();
  readonly nodes = new Map(names.map((name) => [encodedNodeOf(name).id as string, encodedNodeOf(name)]));
  readonly sessions = new Map<string, FakeSession>();
  readonly pings: string[] = [];
  readonly told: string[] = [];
  /** When something was to be said of new addresses. */
  readonly changes: number[] = [];
  /** What a ping of the name fails with. */
  readonly faults = new Map<string, DisgoverError>();
  isNeeded = true;
  readonly relays = new Relays({
    meetNeighbours: async () => {},
    now: () => this.runtime.now(),
    alarms: new Alarms(this.runtime),
    isNeeded: () => this.isNeeded,
    candidates: () => [...this.nodes.values()],
    isBridge: () => false,
    ping: async (relay) => this.#ping(relay),
    announceAll: async (relay) => void this.told.push(nameOf(relay)),
    onChanged: () => void this.changes.push(this.runtime.now()),
  });

  #ping(relay: EncodedContact): Session {
    const name = nameOf(relay);
    this.pings.push(name);
    const fault = this.faults.get(name);
    if (fault !== undefined) throw fault;
    const session = this.sessions.get(relay.id) ?? { endedBy: undefined };
    this.sessions.set(relay.id, session);
    return session as Session;
  }

  end(name: string): void {
    const { id } = encodedNodeOf(name);
    const session = this.sessions.get(id);
    if (session === undefined) return;
    this.sessions.delete(id);
    session.endedBy = new DisgoverError('LINK_LOST', 'gone');
    this.relays.onSessionClosed(session as Session);
  }

  get names(): string[] {
    return this.relays.contacts.map(nameOf);
  }

  get addresses(): unknown[] {
    return this.relays.addresses.map(({ host }) => host);
  }
}

const nameOf = ({ contact }: EncodedContact): string => (contact.transport as { host: string }).host;
const refused = new DisgoverError('DIAL_FAILED', 'nobody there');

/** Has its relays, and something registered that says so. */
async function ready(client = new ClientOnlyNode()): Promise<ClientOnlyNode> {
  client.isNeeded = false;
  await client.relays.ensureRelays();
  client.isNeeded = true;
  return client;
}

describe('Relays', () => {
  it('are the closest nodes that answer', async () => {
    const client = new ClientOnlyNode();
    client.faults.set('a', refused);
    await ready(client);
    expect([client.names, client.addresses]).to.deep.equal([
      ['b', 'c', 'd'],
      ['b', 'c', 'd'],
    ]);
  });

  it('are pinged once a keep-alive period, and cause no announce while they answer', async () => {
    const client = await ready();
    client.pings.length = 0;
    await client.runtime.advance(3 * PERIOD + 100);
    expect(client.pings.sort().join('')).to.equal('aaabbbccc');
    expect([client.changes, client.told]).to.deep.equal([[], []]);
  });

  it('are given up when nothing is registered any more', async () => {
    const client = await ready();
    client.isNeeded = false;
    await client.runtime.advance(PERIOD + 100);
    expect([client.relays.size, client.relays.addresses, client.runtime.pendingTimers]).to.deep.equal([
      0,
      [],
      0,
    ]);
  });

  it('leave no timer when the node closes, even during a search for relays', async () => {
    const client = await ready();
    await client.runtime.advance(PERIOD - 1);
    const looking = client.relays.ensureRelays();
    client.relays.close();
    await looking;
    const other = new ClientOnlyNode();
    const first = other.relays.ensureRelays();
    other.relays.close();
    await first;
    expect([client.runtime.pendingTimers, other.runtime.pendingTimers, other.names]).to.deep.equal([
      0,
      0,
      [],
    ]);
  });

  context('when the session of one ends', () => {
    it('get the registrations again over a new session', async () => {
      const client = await ready();
      await client.runtime.advance(PERIOD + 100);
      client.end('b');
      await client.runtime.advance(1_100);
      expect([client.told, client.names, client.changes]).to.deep.equal([['b'], ['a', 'b', 'c'], []]);
    });

    it('are replaced if no new session opens', async () => {
      const client = await ready();
      await client.runtime.advance(PERIOD + 100);
      client.faults.set('b', refused);
      client.end('b');
      await client.runtime.advance(1_100);
      expect([client.names, client.addresses]).to.deep.equal([
        ['a', 'c', 'd'],
        ['a', 'c', 'd'],
      ]);
      expect(client.changes).to.have.length(1);
    });

    it('are replaced if their sessions keep ending, with few dials', async () => {
      const client = await ready();
      await client.runtime.advance(PERIOD + 100);
      client.pings.length = 0;
      for (let i = 0; i < 3 * PERIOD; i += 100) {
        for (const name of ['a', 'b', 'c']) client.end(name);
        await client.runtime.advance(100);
      }
      const dialled = client.pings.filter((name) => name === 'a').length;
      expect(dialled).to.be.within(2, 8);
      expect(client.changes.length).to.be.at.most(6);
      expect(client.names).to.include.members(['d', 'e']);
    });
  });

  it('are replaced if they do not answer', async () => {
    const client = await ready();
    client.faults.set('a', new DisgoverError('TIMEOUT', 'no answer'));
    await client.runtime.advance(PERIOD + 100);
    expect(client.names).to.deep.equal(['b', 'c', 'd']);
  });

  it('may be nodes that had failed, after a keep-alive period', async () => {
    const client = new ClientOnlyNode();
    for (const name of ['a', 'b']) client.faults.set(name, refused);
    await ready(client);
    expect(client.names).to.deep.equal(['c', 'd', 'e']);
    client.faults.clear();
    for (const name of ['c', 'd', 'e']) client.faults.set(name, refused);
    await client.runtime.advance(2 * PERIOD);
    expect(client.names).to.deep.equal(['a', 'b']);
  });

  it('keep their addresses while all are down, and get the registrations when they return', async () => {
    const client = await ready();
    for (const name of names) client.faults.set(name, refused);
    await client.runtime.advance(PERIOD + 100);
    expect([client.relays.size, client.addresses]).to.deep.equal([0, ['a', 'b', 'c']]);
    client.faults.delete('b');
    client.relays.onNode(encodedNodeOf('b'));
    await client.runtime.advance(1_100);
    expect([client.names, client.addresses, client.told]).to.deep.equal([['b'], ['b'], ['b']]);
  });

  it('are chosen as soon as a node is known', async () => {
    const client = new ClientOnlyNode();
    const nodes = [...client.nodes];
    client.nodes.clear();
    await ready(client);
    expect(client.addresses).to.deep.equal([]);
    for (const [id, node] of nodes) {
      client.nodes.set(id, node);
      client.relays.onNode(node);
    }
    await client.runtime.advance(1_100);
    expect([client.names, client.changes.length]).to.deep.equal([['a', 'b', 'c'], 1]);
  });
});
