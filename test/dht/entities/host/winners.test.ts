import { expect } from 'chai';
import type { EncodedContact } from '../../../../src/base/wire/contact-codec.ts';
import type { Displacement } from '../../../../src/dht/arbitration/conflict.ts';
import type { Copy } from '../../../../src/dht/entities/contacts/copy.ts';
import { Winners } from '../../../../src/dht/entities/host/winners.ts';
import { hostedAt } from '../../../support/asked-hosts.ts';
import { Finding } from '../../../support/finding.ts';

const rival = hostedAt('rival', { clock: 2 });

class Host extends Finding {
  readonly displacedBy: unknown[] = [];
  readonly silentRivals: EncodedContact[] = [];
  isRegistering = false;
  readonly winners = new Winners({
    contacts: this.contacts,
    arbitration: this.hosts.arbitration,
    finder: this.finder,
    options: { runtime: this.hosts.runtime },
    onDisplaced: ({ standing }: Displacement) => this.displacedBy.push(standing),
    isRegistering: () => this.isRegistering,
    onUnresponsiveWinner: ({ contact }: Copy) => this.silentRivals.push(contact),
  });

  constructor() {
    super({ start: [1] });
    this.contacts.register(hostedAt('own', { clock: 1 }));
  }

  /** `isConfirmed`: the rival's host has said so itself. */
  async hear(copy: Partial<Copy> | undefined, isConfirmed: boolean): Promise<void> {
    this.contacts.registrations.apply(this.id, {
      type: 'ranked',
      rival: copy && this.hosts.copy(rival, 0, copy),
    });
    this.winners.checkDisplacement(this.id, isConfirmed);
    await this.runtime.advance(10_000);
  }
}

describe('Winners', () => {
  it('reports a confirmed winner once, and again if it wins anew', async () => {
    const host = new Host();
    for (const copy of [{}, {}, undefined, {}]) await host.hear(copy, true);
    expect([host.displacedBy, host.requests]).to.deep.equal([[rival.contact, rival.contact], 0]);
  });

  it('reports a winner that a holder has named once a find has confirmed it', async () => {
    const host = new Host();
    host.holds.set(1, rival.contact);
    await host.hear({}, false);
    expect([host.displacedBy, host.requests]).to.deep.equal([[rival.contact], 1]);
  });

  it('reports no winner whose host is silent, and has that host told later', async () => {
    const host = new Host();
    await host.hear({}, false);
    expect([host.displacedBy, host.silentRivals]).to.deep.equal([[], [rival]]);
    expect(host.winners.winnerOver(host.id)).to.equal(undefined);
  });

  it('reports no merge, and nothing while a call of register runs', async () => {
    const host = new Host();
    await host.hear({ isMerge: true }, true);
    host.isRegistering = true;
    await host.hear({}, true);
    expect(host.displacedBy).to.deep.equal([]);
  });

  it('does not report the winner over a version that was replaced during the find', async () => {
    const host = new Host();
    host.holds.set(1, rival.contact);
    const confirmation = host.winners.confirmWinner(host.id);
    await host.runtime.advance(5);
    host.contacts.register(hostedAt('own', { clock: 3 }));
    await host.runtime.run(confirmation);
    expect(host.displacedBy).to.deep.equal([]);
  });
});
