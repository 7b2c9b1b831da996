import { expect } from 'chai';
import { DisgoverError, RequestRefused } from '../../../../../src/base/errors.ts';
import { PeerClosed } from '../../../../../src/base/evidence.ts';
import { limits } from '../../../../../src/base/limits.ts';
import { Alarms } from '../../../../../src/base/runtime/alarms.ts';
import { Patience } from '../../../../../src/base/runtime/patience.ts';
import type { EncodedContact } from '../../../../../src/base/wire/contact-codec.ts';
import type { Nodes } from '../../../../../src/base/wire/messages.ts';
import type { Request } from '../../../../../src/dht/entities/host/books/book.ts';
import { Books } from '../../../../../src/dht/entities/host/books/books.ts';
import type { Change } from '../../../../../src/dht/entities/host/books/receipt.ts';
import { VirtualRuntime } from '../../../../../src/testing/virtual-runtime.ts';
import { hostedAt } from '../../../../support/asked-hosts.ts';
import { encodedNodeOf } from '../../../../support/contacts.ts';

const MINUTE = 60_000;
const holder = encodedNodeOf('holder');
const [a, b] = [hostedAt('own', {}, 'a'), hostedAt('own', {}, 'b')];
const timeout = new DisgoverError('REQUEST_TIMEOUT', 'no response');

class Host {
  readonly runtime = new VirtualRuntime();
  readonly alarms = new Alarms(this.runtime);
  readonly own = new Map([a, b].map((contact) => [contact.id, contact]));
  readonly arrived: (readonly [Change, readonly EncodedContact[]])[] = [];
  attempts = 0;
  /** What each receiver responds. */
  response: Partial<Nodes> | Error;
  /** A request with this contact is refused. */
  refused: EncodedContact | undefined;
  readonly #request: Request = async (change, contacts) => {
    this.attempts++;
    await this.runtime.sleep(100);
    if (this.response instanceof Error) throw this.response;
    if (contacts.some((one) => one === this.refused)) throw new RequestRefused('STALE_SEQ', 'outdated');
    this.arrived.push([change, contacts]);
    return { type: 'nodes', requestId: 0, contacts: [], conflicts: [], ...this.response };
  };
  readonly books = new Books({
    waitMs: () => 500,
    now: () => this.runtime.now(),
    alarms: this.alarms,
    registrationOf: (id) => this.own.get(id),
    toHolder: () => this.#request,
    toRelay: () => this.#request,
    toLoser: () => this.#request,
  });

  constructor(response: Partial<Nodes> | Error = {}) {
    this.response = response;
  }

  send(...contacts: EncodedContact[]) {
    return this.runtime.run(this.books.ofHolder(holder).send('announced', contacts));
  }

  miss(...contacts: EncodedContact[]): void {
    this.books.ofHolder(holder).keep('announced', contacts);
  }

  missWithdrawal(contact: EncodedContact): void {
    this.own.delete(contact.id);
    this.books.ofHolder(holder).keep('withdrawn', [contact]);
  }

  /** Closes as a host with this many holders. */
  drain(holderCount: number): Promise<EncodedContact[] | undefined> {
    const lacking = this.books.drain(() => true, holderCount, new Patience(this.alarms, this.runtime, 5_000));
    this.own.clear();
    return this.runtime.run(Promise.resolve(lacking));
  }
}

describe('Books', () => {
  it('tell an outranked host once, of all its ids in one frame', async () => {
    const { books, runtime, arrived } = new Host();
    for (const name of ['a', 'b', 'a']) books.addForHostOf(hostedAt('former', {}, name));
    await runtime.run(Promise.resolve(books.tellLosers()));
    await runtime.advance(MINUTE);
    expect([arrived, books.size]).to.deep.equal([[['announced', [a, b]]], 0]);
  });

  it('send the present registrations to a holder within seconds of its return', async () => {
    const host = new Host(timeout);
    host.miss(a, b);
    await host.runtime.advance(MINUTE);
    const newer = hostedAt('own', { clock: 1 }, 'a');
    host.own.set(a.id, newer).delete(b.id);
    host.response = {};
    await host.runtime.advance(11_000);
    expect([host.arrived.at(-1), host.books.size]).to.deep.equal([['announced', [newer]], 0]);
  });

  it('send a withdrawal that the holder has missed, instead of the contact', async () => {
    const host = new Host();
    host.miss(a);
    host.missWithdrawal(a);
    await host.runtime.advance(MINUTE);
    expect(host.arrived).to.deep.equal([['withdrawn', [a]]]);
  });

  it('send no withdrawal of an id that is registered again', async () => {
    const host = new Host();
    host.missWithdrawal(a);
    host.own.set(a.id, a);
    await host.runtime.advance(MINUTE);
    expect([host.attempts, host.books.size]).to.deep.equal([0, 0]);
  });

  it('send a version that has replaced the one on the way', async () => {
    const host = new Host();
    host.miss(a);
    await host.runtime.advance(300);
    const newer = hostedAt('own', { clock: 1 }, 'a');
    host.own.set(a.id, newer);
    await host.runtime.advance(MINUTE);
    expect(host.arrived.map(([, contacts]) => contacts)).to.deep.equal([[a], [newer]]);
  });

  it('send nothing that the holder has acknowledged meanwhile', async () => {
    const host = new Host();
    host.miss(a, b);
    await host.send(a);
    await host.runtime.advance(MINUTE);
    expect(host.arrived.map(([, contacts]) => contacts)).to.deep.equal([[a], [b]]);
  });

  it('send no version that has been replaced', async () => {
    const host = new Host();
    host.own.set(a.id, hostedAt('own', { clock: 1 }, 'a'));
    await host.send(a, b);
    expect(host.arrived).to.deep.equal([['announced', [b]]]);
  });

  it('retry after a quarter of a second, then less often, and at once when the holder is back', async () => {
    const host = new Host(timeout);
    expect(await host.send(a)).to.equal('missed');
    await host.runtime.advance(300);
    expect(host.attempts).to.equal(2);
    await host.runtime.advance(MINUTE);
    expect(host.attempts).to.be.within(12, 18);
    host.response = {};
    host.books.onBack(holder);
    await host.runtime.advance(150);
    expect([host.arrived.at(-1), host.books.size]).to.deep.equal([['announced', [a]], 0]);
  });

  it('find the contact that a holder refuses, and deliver all others', async () => {
    const host = new Host();
    const contacts = Array.from({ length: 50 }, (_, i) => hostedAt('own', {}, `name-${i}`));
    for (const contact of contacts) host.own.set(contact.id, contact);
    host.refused = contacts[17];
    expect(await host.send(...contacts)).to.equal('refused');
    expect(host.arrived.flatMap(([, sent]) => sent)).to.deep.equal(contacts.toSpliced(17, 1));
  });

  it('wait for a holder that limits the rate, and leave out what has ended meanwhile', async () => {
    const host = new Host(new RequestRefused('RATE_LIMITED', 'too fast'));
    host.runtime.setTimer(700, () => {
      host.own.delete(b.id);
      host.response = {};
    });
    expect(await host.send(a, b)).to.equal('stored');
    expect(host.arrived.at(-1)).to.deep.equal(['announced', [a]]);
  });

  for (const [receiver, response, isSentAgain] of [
    ['has yet to verify our address', { deferred: true }, true],
    ['has failed to dial us', { dialBackFailed: true }, true],
    ['does not respond', timeout, true],
    ['limits our rate', new RequestRefused('RATE_LIMITED', 'too fast'), true],
    ['refuses the contact', new RequestRefused('STALE_SEQ', 'outdated'), false],
    ['is closing', { unsure: 'closing' }, false],
    ['has exited', new PeerClosed('CLOSED', 'goodbye'), false],
    ['may not be dialled', new DisgoverError('DIAL_DENIED', 'not allowed'), false],
  ] as const)
    it(`${isSentAgain ? 'send again to' : 'give up'} a holder that ${receiver}`, async () => {
      const host = new Host(response);
      host.miss(a);
      await host.runtime.advance(12_000);
      expect([host.attempts > 1, host.books.size > 0]).to.deep.equal([isSentAgain, isSentAgain]);
    });

  it('give up a holder after 3 minutes, and a host when that host republishes', async () => {
    const host = new Host(timeout);
    host.miss(a);
    host.books.addForHostOf(hostedAt('former', {}, 'a'));
    void host.books.tellLosers();
    await host.runtime.advance(3 * MINUTE + 6_000);
    expect(host.books.size).to.equal(1);
    await host.runtime.advance(limits.republishMs - 3 * MINUTE);
    expect(host.books.size).to.equal(0);
  });

  it('exist for a bounded number of receivers, each of which still takes further ids', async () => {
    const host = new Host();
    host.miss(a);
    for (let i = 0; i < limits.backlogs; i++) host.books.addForHostOf(hostedAt(`host-${i}`, {}, 'a'));
    expect(host.books.size).to.equal(limits.backlogs);
    host.miss(b);
    await host.runtime.advance(MINUTE);
    expect([host.arrived.length, host.arrived[0]]).to.deep.equal([limits.backlogs, ['announced', [a, b]]]);
  });

  it('keep only the latest 4,096 withdrawals for a holder', async () => {
    const host = new Host();
    const ended = Array.from({ length: 5_000 }, (_, i) => hostedAt('own', {}, `ended-${i}`));
    for (const contact of ended) host.missWithdrawal(contact);
    await host.runtime.advance(MINUTE);
    const sent = host.arrived.flatMap(([, contacts]) => contacts);
    expect([sent.length, sent.at(-1)]).to.deep.equal([4_096, ended.at(-1)]);
  });

  context('when the node closes', () => {
    it('deliver what most holders lack, although the registrations have ended', async () => {
      const host = new Host();
      host.miss(a);
      host.missWithdrawal(b);
      expect(await host.drain(1)).to.deep.equal([]);
      expect(host.arrived).to.deep.equal([
        ['withdrawn', [b]],
        ['announced', [a]],
      ]);
    });

    it('send nothing that half of the holders have', async () => {
      const host = new Host();
      host.miss(a);
      expect([await host.drain(2), host.attempts]).to.deep.equal([undefined, 0]);
    });

    for (const [receiver, response] of [
      ['does not respond', timeout],
      ['has no room', { declined: [0] }],
      ['is closing too', { unsure: 'closing' }],
    ] as const)
      it(`report a contact whose holder ${receiver}`, async () => {
        const host = new Host(response);
        host.miss(a);
        expect(await host.drain(1)).to.deep.equal([a]);
      });

    it('send nothing more once the alarms are closed', async () => {
      const host = new Host(timeout);
      host.miss(a);
      host.books.addForHostOf(hostedAt('former', {}, 'a'));
      void host.books.tellLosers();
      host.alarms.close();
      host.miss(b);
      await host.runtime.advance(1_000);
      expect([host.attempts, host.runtime.pendingTimers]).to.deep.equal([1, 0]);
    });
  });
});
