import { expect } from 'chai';
import type { HostAnswer } from '../../../../../src/base/wire/messages.ts';
import type { Copy } from '../../../../../src/dht/entities/contacts/copy.ts';
import { AskedHosts, answerAbout, hostedAt, relayedBy } from '../../../../support/asked-hosts.ts';
import { idOf } from '../../../../support/ids.ts';

const thing = hostedAt('host');
const changed = hostedAt('host', { clock: 1 });
const better = hostedAt('other', { clock: 2 });

/** The type of the word, the confirmed contact and the better one. */
async function read(answer: HostAnswer, asked: Partial<Copy> = {}, world = new AskedHosts()) {
  world.answers.set('host', answer).set('relay', answer);
  const confirmation = await world.runtime.run(world.hostChecks.ask(world.copy(thing, 60_000, asked)));
  const named = 'better' in confirmation ? confirmation.better : undefined;
  if (named !== undefined) expect(named.status).to.equal('unconfirmed');
  return [confirmation.type, 'copy' in confirmation && confirmation.copy.contact, named?.contact].filter(
    Boolean,
  );
}

describe('askAbout', () => {
  it('takes the present version of the host, and the better contact that it names', async () => {
    const answer = answerAbout(changed, { better: { contact: better, stamp: 1 } });
    expect(await read(answer)).to.deep.equal(['confirmed', changed, better]);
  });

  it('takes a denial, but not from a process that has just started', async () => {
    expect(await read(answerAbout())).to.deep.equal(['denied']);
    expect(await read(answerAbout(undefined, { isStarting: true }))).to.deep.equal(['silent']);
  });

  it('does not let a host confirm a contact at another address', async () => {
    expect(await read(answerAbout(better))).to.deep.equal(['denied', better]);
  });

  it('ignores contacts of another id', async () => {
    const contact = hostedAt('host', {}, 'other');
    expect(await read(answerAbout(contact))).to.deep.equal(['denied']);
    expect(await read(answerAbout(thing, { better: { contact, stamp: 1 } }))).to.deep.equal([
      'confirmed',
      thing,
    ]);
  });

  it('asks at the address if the host has restarted with another key', async () => {
    expect(await read(answerAbout(thing), { host: idOf('earlier') })).to.deep.equal(['confirmed', thing]);
  });

  it('trusts a host that this node cannot dial', async () => {
    const world = new AskedHosts();
    world.canDial = false;
    expect([await read(answerAbout(), {}, world), world.asked]).to.deep.equal([['trusted'], []]);
  });

  it('answers for this node without a PING', async () => {
    const world = new AskedHosts();
    const contact = hostedAt('own');
    expect(await read({}, { contact }, world)).to.deep.equal(['denied']);
    world.contacts.register(contact);
    expect([await read({}, { contact }, world), world.asked]).to.deep.equal([['confirmed', contact], []]);
  });

  context('when the host is behind a relay', () => {
    const host = idOf('host');
    const asked = { contact: relayedBy('relay'), host };
    const moved = relayedBy('relay', { clock: 1 });

    it('names the host to the relay, and takes the word of that host', async () => {
      const world = new AskedHosts();
      expect(await read(answerAbout(moved, { host }), asked, world)).to.deep.equal(['confirmed', moved]);
      expect(world.pings[0]?.question?.host).to.equal(host);
      expect(await read(answerAbout(undefined, { host }), asked)).to.deep.equal(['denied']);
    });

    it('takes an empty answer, and that of another host, as silence', async () => {
      expect(await read({}, asked)).to.deep.equal(['silent']);
      expect(await read(answerAbout(moved, { host: idOf('other') }), asked)).to.deep.equal(['silent']);
    });
  });
});
