import { setImmediate as nextTurn } from 'node:timers/promises';
import { expect } from 'chai';
import { EncodedContact } from '../../../../src/base/wire/contact-codec.js';
import { Keeper } from '../../../../src/dht/features/claim/pledges/keeper.js';
import { idOf } from '../../../../src/index.js';

describe('a node that begins a new edition of the book at every request', () => {
  it('gets only a few requests for each renewal', async () => {
    let edition = 0;
    const keeper = new Keeper(EncodedContact.from({ id: idOf('node') }), {
      now: () => 0,
      tokenAt: () => 'book',
      isOwned: () => false,
      names: () => Array.from({ length: 1_000 }, (_, i) => String(i)),
      onReceipt() {},
      async request() {
        if (++edition === 100) keeper.stop();
        return { edition, listenedMs: 0, countedMs: 0, isFull: false, refusedMs: 0, refused: [] };
      },
    });
    keeper.renew();
    await nextTurn();
    expect([edition, keeper.hasFailed]).to.deep.equal([4, true]);
  });
});
