import { expect } from 'chai';
import type { ContactId } from '../../../../src/base/id/contact-id.js';
import { limits } from '../../../../src/base/limits.js';
import { Alarms } from '../../../../src/base/runtime/alarms.js';
import type { EncodedContact } from '../../../../src/base/wire/contact-codec.js';
import { FormerHosts } from '../../../../src/dht/registrar/publish/former-hosts.js';
import { VirtualRuntime } from '../../../../src/testing/virtual-runtime.js';
import { encodedOf } from '../../../support/contacts.js';
import { addressOf } from '../../../support/sessions.js';

class Fixture {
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
  it('notifies a host only once if it answers', async () => {
    const fixture = new Fixture();
    fixture.isThere = true;
    await fixture.tellAll();
    await fixture.runtime.advance(60_000);
    expect(fixture.told).to.have.length(2);
    expect([fixture.hosts.size, fixture.runtime.pendingTimers]).to.deep.equal([0, 0]);
  });

  it('notifies a host within 30 seconds of its return, of all ids at once', async () => {
    const fixture = new Fixture();
    await fixture.tellAll();
    await fixture.runtime.advance(300_000);
    const before = fixture.told.length;
    fixture.isThere = true;
    await fixture.runtime.advance(30_100);
    expect(fixture.told.slice(before)).to.deep.equal([fixture.entities.map(({ id }) => id)]);
    expect(fixture.hosts.size).to.equal(0);
  });

  it('skips registrations that were replaced or have ended meanwhile', async () => {
    const fixture = new Fixture();
    await fixture.tellAll();
    fixture.standing.clear();
    await fixture.runtime.advance(60_000);
    expect(fixture.told).to.have.length(2);
    expect(fixture.hosts.size).to.equal(0);
  });

  it('gives up after 20 minutes', async () => {
    const fixture = new Fixture();
    await fixture.tellAll();
    await fixture.runtime.advance(limits.republishMs + 60_000);
    expect(fixture.told).to.have.length.below(90);
    expect([fixture.hosts.size, fixture.runtime.pendingTimers]).to.deep.equal([0, 0]);
  });

  it('keeps no timer when the node closes', async () => {
    const fixture = new Fixture();
    await fixture.tellAll();
    fixture.hosts.close();
    await fixture.runtime.advance(60_000);
    expect(fixture.told).to.have.length(2);
    expect(fixture.runtime.pendingTimers).to.equal(0);
  });
});
