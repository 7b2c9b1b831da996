import { expect } from 'chai';
import * as fc from 'fast-check';
import { limits } from '../../../src/base/limits.ts';
import { EncodedContact } from '../../../src/base/wire/contact-codec.ts';
import { decode } from '../../../src/base/wire/decode.ts';
import { encode } from '../../../src/base/wire/encode.ts';
import { framesOf, takeIdsThatFit } from '../../../src/base/wire/frames.ts';
import { contactId } from '../../support/arbitraries.ts';
import { contactOfLength, encodedOf } from '../../support/contacts.ts';

const small = encodedOf('small');

describe('framesOf', () => {
  it('keeps every contact, in order, in frames that are within all limits', async () => {
    const lengths = fc.array(fc.integer({ min: 30, max: limits.contactBytes }), { maxLength: 80 });
    await fc.assert(
      fc.property(lengths, (all) => {
        const contacts = all.map((length) => EncodedContact.from(contactOfLength(length)));
        const frames = [...framesOf(contacts)];
        expect(frames.flat()).to.deep.equal(contacts);
        for (const announced of frames) {
          expect(announced.length).to.be.within(1, limits.contactsInAnnounce);
          const target = { id: small.idBytes };
          const frame = encode({ type: 'findNode', requestId: 1, target, announced, withdrawn: [] });
          expect(frame.length).to.be.at.most(limits.frameBytes);
        }
      }),
      { numRuns: 30 },
    );
  });

  it('needs one frame for 400 small ones, and a second for one more', () => {
    const many = Array.from({ length: 401 }, () => small);
    expect(Array.from(framesOf(many.slice(1)), ({ length }) => length)).to.deep.equal([400]);
    expect(Array.from(framesOf(many), ({ length }) => length)).to.deep.equal([400, 1]);
  });

  it('makes no frame for no contacts', () => expect([...framesOf([])]).to.deep.equal([]));
});

describe('takeIdsThatFit', () => {
  it('takes every id, in order, in renewals that a receiver accepts', () => {
    const manyIds = fc.uniqueArray(contactId, { minLength: 400, maxLength: 800 });
    fc.assert(
      fc.property(manyIds, (all) => {
        const left = new Set(all);
        const taken = [];
        while (left.size > 0) {
          const renewal = { isWatched: true, ids: takeIdsThatFit(left) };
          const ping = { type: 'ping', requestId: 1, id: small.idBytes, renewal } as const;
          expect(renewal.ids).to.not.be.empty;
          expect(decode(encode(ping))).to.deep.include({ renewal });
          taken.push(...renewal.ids);
        }
        expect(taken).to.deep.equal(all);
      }),
      { numRuns: 5 },
    );
  });
});
