// A peer tries to end or block other hosts' claims with its own book of names.

import { expect } from 'chai';
import { keyOfId } from '../../src/base/id/key.js';
import { decode } from '../../src/base/wire/decode.js';
import { encode } from '../../src/base/wire/encode.js';
import type { BookChanges, Pledged, Pong } from '../../src/base/wire/messages.js';
import { NO_EDITION, tokenOf } from '../../src/base/wire/pledge-parts.js';
import { Disgover } from '../../src/index.js';
import { tcp } from '../../transports/tcp/index.js';
import { idOf } from '../support/ids.js';
import { RawPeer } from '../support/raw-peer.js';
import { StallFreeRuntime } from '../support/stall-free-runtime.js';

const CART = tokenOf(keyOfId(idOf('cart')));
const MAX_LEASE_MS = 600_000;
const tokenFor = (number: number) => String(number).padStart(12, '0');

describe('a peer that keeps a book', () => {
  let node: Disgover;
  let owner: RawPeer;
  let peer: RawPeer;

  async function keep(from: RawPeer, changes: Partial<BookChanges>): Promise<Pledged> {
    const requestId = ++from.lastRequestId;
    const unchanged = { edition: NO_EDITION, hasMore: false, ends: false, added: [], removed: [] };
    const book = { book: tokenFor(0), number: requestId, leaseMs: MAX_LEASE_MS, ...unchanged, ...changes };
    from.send(encode({ type: 'ping', requestId, id: Buffer.from(node.id, 'base64'), book }));
    return (decode((await from.expect('pong')).bytes) as Pong).pledged as Pledged;
  }

  beforeEach(async () => {
    const options = { runtime: new StallFreeRuntime(), expect: 1, quorum: 1, maxLeaseMs: MAX_LEASE_MS };
    node = await Disgover.start({ transport: tcp(), ...options });
    owner = await RawPeer.greeted(node.contact.transport as never, { id: idOf('owner') });
    peer = await RawPeer.greeted(node.contact.transport as never, { id: idOf('peer') });
  });

  afterEach(() => Promise.all([owner, peer, node].map((one) => one.close())));

  it("cannot free another host's name, even with the token and the edition of that book", async () => {
    const { edition } = await keep(owner, { added: [CART] });
    await keep(peer, { edition, removed: [CART] });
    await keep(peer, { edition, ends: true });
    expect((await keep(peer, { added: [CART] })).refused).to.deep.equal([0]);
    expect(await keep(owner, { edition })).to.include({ edition });
  });

  it('cannot hold a name for longer than maxLeaseMs', async () => {
    expect(await keep(peer, { added: [CART], leaseMs: MAX_LEASE_MS + 1 })).to.include({
      edition: NO_EDITION,
    });
    expect((await keep(owner, { added: [CART] })).refused).to.deep.equal([]);
  });

  it('cannot use up the books of other hosts', async () => {
    for (let i = 1; i <= 500; i++) await keep(peer, { book: tokenFor(i) });
    expect(await keep(peer, {})).to.include({ edition: NO_EDITION, isFull: true });
    expect(await keep(owner, { added: [CART] })).to.deep.include({ refused: [], isFull: false });
    expect(node.snapshot().warnings.map(({ condition }) => condition)).to.include('pledgesFull');
  });

  it('can fill only half of the ledger, and a full ledger keeps its pledges and refuses new ones @slow', async () => {
    let count = 0;
    const fill = async (from: RawPeer) => {
      let pledged = await keep(from, {});
      for (let i = 0; i < 501; i++) {
        const added = Array.from({ length: 250 }, () => tokenFor(count++));
        pledged = await keep(from, { edition: pledged.edition, added });
        expect(pledged.refused).to.have.length(i < 500 ? 0 : 250);
      }
      return pledged.edition;
    };
    await fill(peer);
    const edition = await fill(owner);
    expect(await keep(owner, { edition })).to.include({ edition, isFull: true });
    const claim = () => node.claim({ name: 'cart' }, { timeoutMs: 1_000 }).catch((thrown) => thrown);
    // On a busy machine, a claim can time out before it has asked for pledges.
    let error = await claim();
    for (let i = 0; i < 20 && !error.message.includes('heldBytes'); i++) error = await claim();
    expect(error).to.include({ code: 'ERR_CLAIM_UNDECIDED' });
    expect(error.message).to.include('raise their heldBytes');
    await keep(owner, { edition, ends: true });
    expect(await keep(owner, { edition, added: [CART] })).to.deep.include({ refused: [], isFull: false });
  }).timeout(60_000);
});
