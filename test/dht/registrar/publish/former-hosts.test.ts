import { expect } from 'chai';
import type { ContactId } from '../../../../src/base/id/contact-id.js';
import { limits } from '../../../../src/base/limits.js';
import { Alarms } from '../../../../src/base/runtime/alarms.js';
import type { EncodedContact } from '../../../../src/base/wire/contact-codec.js';
import { FormerHosts } from '../../../../src/dht/registrar/publish/former-hosts.js';
import { VirtualRuntime } from '../../../../src/testing/virtual-runtime.js';
import { encodedOf } from '../../../support/contacts.js';
import { addressOf } from '../../../support/sessions.js';

class Telling {
  readonly runtime = new VirtualRuntime();
  readonly entities = [encodedOf('a'), encodedOf('b')] as const;
  readonly standing = new Map<ContactId, EncodedContact>(this.entities.map((own) => [own.id, own]));
  readonly told: (readonly ContactId[])[] = [];
  isThere = false;
  readonly hosts = new FormerHosts({
    now: () => this.runtime.now(),
    alarms: new Alarms(this.runtime),
    send: async (_host, { announced = [] }) => {
      this.told.push(announced.map(({ id }) => id));
      return this.isThere;
    },
    current: (id) => this.standing.get(id),
  });

  async tellAll(): Promise<void> {
    for (const own of this.entities)
      await this.hosts.notify(addressOf('old'), { target: { id: own.idBytes }, announced: [own] });
  }
}

describe('FormerHosts', () => {
  it('tells a host once that answers', async () => {
    const telling = new Telling();
    telling.isThere = true;
    await telling.tellAll();
    await telling.runtime.advance(60_000);
    expect(telling.told).to.have.length(2);
    expect([telling.hosts.size, telling.runtime.pendingTimers]).to.deep.equal([0, 0]);
  });

  it('tells one that is back within 30 seconds, of all at once', async () => {
    const telling = new Telling();
    await telling.tellAll();
    await telling.runtime.advance(300_000);
    const before = telling.told.length;
    telling.isThere = true;
    await telling.runtime.advance(30_100);
    expect(telling.told.slice(before)).to.deep.equal([telling.entities.map(({ id }) => id)]);
    expect(telling.hosts.size).to.equal(0);
  });

  it('says nothing of what has been replaced or has ended meanwhile', async () => {
    const telling = new Telling();
    await telling.tellAll();
    telling.standing.clear();
    await telling.runtime.advance(60_000);
    expect(telling.told).to.have.length(2);
    expect(telling.hosts.size).to.equal(0);
  });

  it('gives up after 20 minutes', async () => {
    const telling = new Telling();
    await telling.tellAll();
    await telling.runtime.advance(limits.republishMs + 60_000);
    expect(telling.told).to.have.length.below(90);
    expect([telling.hosts.size, telling.runtime.pendingTimers]).to.deep.equal([0, 0]);
  });

  it('keeps no timer when the node closes', async () => {
    const telling = new Telling();
    await telling.tellAll();
    telling.hosts.close();
    await telling.runtime.advance(60_000);
    expect(telling.told).to.have.length(2);
    expect(telling.runtime.pendingTimers).to.equal(0);
  });
});
