import { expect } from 'chai';
import * as fc from 'fast-check';
import { faultCodes, Refusal } from '../../src/base/errors.ts';
import { limits } from '../../src/base/limits.ts';
import { EncodedContact } from '../../src/base/wire/contact-codec.ts';
import { decode } from '../../src/base/wire/decode.ts';
import { encode } from '../../src/base/wire/encode.ts';
import { Kind } from '../../src/base/wire/layout.ts';
import type { BadFrame, FindNode, Hello, Message, Nodes, Ping, Pong } from '../../src/base/wire/messages.ts';
import { message } from '../support/arbitraries.ts';
import { seed } from '../support/seed.ts';
import { sized } from '../support/size.ts';
import { bytesOfHex, readVectors } from '../support/vectors.ts';

const golden = Object.values(readVectors<Record<string, { hex: string }[]>>('frames')).flatMap((group) =>
  group.map(({ hex }) => bytesOfHex(hex)),
);
const bad = readVectors<{ hex: string }[]>('bad-frames').map(({ hex }) => bytesOfHex(hex));

/** Every contact of a message. */
function contactsOf(decoded: Message): EncodedContact[] {
  return Object.values(decoded)
    .flat()
    .map((field) => (field instanceof EncodedContact ? field : (field as { contact?: unknown })?.contact))
    .filter((field): field is EncodedContact => field instanceof EncodedContact);
}

/** Checks every result of `decode`, for any input. */
function check(frame: Uint8Array): Message | BadFrame {
  const decoded = decode(frame);
  if (decoded.type === 'bad') {
    expect(faultCodes.includes(decoded.code), decoded.code).to.equal(true);
    // biome-ignore lint/suspicious/noControlCharactersInRegex: none may be in what is shown
    expect(decoded.detail).to.match(/^[^\u0000-\u001f\u007f-\u009f]{1,200}$/);
    if (decoded.requestId !== undefined) expect(decoded.of).to.not.equal('other');
    return decoded;
  }
  if (decoded.type === 'pong' && decoded.seating !== undefined) {
    // A seat that is listed twice would count twice towards a majority.
    const { seat, list } = decoded.seating;
    expect(list)
      .to.deep.equal([...new Set(list)].sort())
      .and.include(seat);
    expect(list.length).to.be.at.most(limits.keepers);
  }
  const contacts = contactsOf(decoded);
  // What is kept is no longer than what came: lengths are never believed.
  expect(contacts.reduce((sum, { bytes }) => sum + bytes.length, 0)).to.be.at.most(frame.length);
  for (const contact of contacts) {
    // A copy in a small slab: a kept contact must not keep the memory of the frame.
    expect(contact.bytes.buffer).to.not.equal(frame.buffer);
    expect(contact.bytes.buffer.byteLength).to.be.at.most(Math.max(4_096, contact.bytes.length));
    const parsed = contact.parse();
    if (!(parsed instanceof Refusal)) expect(parsed.id).to.equal(contact.id);
  }
  return decoded;
}

describe('decode', () => {
  it('returns the encoded message', async () => {
    await fc.assert(
      fc.property(message, (each) => {
        const frame = Buffer.from(encode(each));
        const decoded = check(frame);
        expect(decoded.type).to.equal(each.type);
        expect(Buffer.from(encode(decoded as Message))).to.deep.equal(frame);
      }),
      { numRuns: sized(200, 1_000) },
    );
  });

  it('returns the values in the parts about copies', async () => {
    const partsOf = (each: object) => {
      const {
        question,
        confirmation,
        freshness,
        host,
        copy,
        waited,
        deferred,
        declined,
        announced,
        handedOver,
      } = each as Partial<
        Omit<Ping, 'type'> & Omit<Pong, 'type'> & Omit<FindNode, 'type'> & Omit<Nodes, 'type'>
      >;
      const stamps = announced?.map(({ stamp }) => stamp);
      const origins = handedOver?.map(({ origin }) => origin);
      const better = confirmation?.better && {
        ...confirmation.better,
        contact: confirmation.better.contact.contact,
      };
      return [
        question,
        confirmation && { ...confirmation, better },
        freshness,
        host,
        copy,
        waited,
        deferred,
        declined,
        stamps,
        origins,
      ];
    };
    await fc.assert(
      fc.property(message, (each) => {
        expect(partsOf(decode(encode(each)))).to.deep.equal(partsOf(each));
      }),
      { numRuns: sized(200, 1_000) },
    );
  });

  it('returns the values in the parts about joining, closing and claimed contacts', async () => {
    const partsOf = (each: object) => {
      const { share, closing, announced, unsure, hasMore, withdrewAll } = each as Partial<
        Omit<FindNode, 'type'> & Omit<Nodes, 'type'>
      >;
      const leases = announced?.map(({ leaseMs }) => leaseMs);
      return [share, closing, leases, unsure, hasMore, withdrewAll];
    };
    await fc.assert(
      fc.property(message, (each) => {
        expect(partsOf(decode(encode(each)))).to.deep.equal(partsOf(each));
      }),
      { numRuns: sized(200, 1_000) },
    );
  });

  it('returns the values in the parts about keepers', async () => {
    const partsOf = (each: object) => {
      const { book, asksSeating, asksOwner } = each as Ping;
      const { pledged, seating, isOwnerSilent } = each as Pong;
      return [(each as Hello).isKeeper, book, asksSeating, asksOwner, pledged, seating, isOwnerSilent];
    };
    await fc.assert(
      fc.property(message, (each) => {
        expect(partsOf(decode(encode(each)))).to.deep.equal(partsOf(each));
      }),
      { numRuns: sized(200, 1_000) },
    );
  });

  it('returns the values in the parts about leases', async () => {
    const partsOf = (each: object) => {
      const { lease, watch } = each as FindNode;
      const { changed, renewal } = each as Ping;
      return [lease, watch, (each as Nodes).renewMs, changed, renewal];
    };
    await fc.assert(
      fc.property(message, (each) => {
        expect(partsOf(decode(encode(each)))).to.deep.equal(partsOf(each));
      }),
      { numRuns: sized(200, 1_000) },
    );
  });

  it('decodes or refuses messages whose optional parts were changed', async () => {
    const change = fc.record({ fromEnd: fc.nat(60), byte: fc.oneof(fc.nat(15), fc.nat(255)) });
    await fc.assert(
      fc.property(message, fc.array(change, { minLength: 1, maxLength: 3 }), (each, changes) => {
        const frame = Buffer.from(encode(each));
        for (const { fromEnd, byte } of changes) frame[Math.max(0, frame.length - 1 - fromEnd)] = byte;
        check(frame);
      }),
      { numRuns: sized(500, 5_000) },
    );
  });

  it('decodes or refuses any bytes', async () => {
    const kind = fc.constantFrom(...Object.values(Kind));
    const bytes = fc.uint8Array({ maxLength: 300 });
    await fc.assert(
      fc.property(
        fc.oneof(
          bytes,
          fc.tuple(kind, bytes).map(([first, rest]) => Uint8Array.of(first, ...rest)),
        ),
        (frame) => {
          check(frame);
        },
      ),
      { numRuns: sized(1_000, 5_000) },
    );
  });

  it('decodes or refuses golden frames that were cut, lengthened and changed', async () => {
    const change = fc.record({ at: fc.nat(), byte: fc.nat(255) });
    await fc.assert(
      fc.property(
        fc.constantFrom(...golden, ...bad),
        fc.array(change, { maxLength: 4 }),
        fc.nat(),
        fc.uint8Array({ maxLength: 4 }),
        (frame, changes, cut, tail) => {
          const changed = frame.slice(0, cut % 3 === 0 ? cut % (frame.length + 1) : frame.length);
          for (const { at, byte } of changes) if (changed.length > 0) changed[at % changed.length] = byte;
          check(Buffer.concat([changed, tail]));
        },
      ),
      { numRuns: sized(1_000, 5_000) },
    );
  });
});

const frames = Number(process.env.DISGOVER_FUZZ_FRAMES ?? sized(5_000, 20_000));

describe(`decode, fuzzed with seed ${seed}`, () => {
  /** mulberry32: small, and the same everywhere. */
  let state = seed;
  const random = (below: number): number => {
    state = (state + 0x6d2b79f5) | 0;
    let mixed = Math.imul(state ^ (state >>> 15), state | 1);
    mixed ^= mixed + Math.imul(mixed ^ (mixed >>> 7), mixed | 61);
    return Math.floor((((mixed ^ (mixed >>> 14)) >>> 0) / 2 ** 32) * below);
  };
  const one = <Item>(of: readonly Item[]): Item => of[random(of.length)] as Item;

  const dictionary = [
    '__proto__',
    'constructor',
    'prototype',
    '1e999',
    '-0',
    '9007199254740993',
    '\\ud800',
    '"id":"Zm9v"',
    '[[[[[[[[',
    '{"a":',
    '"transport":{"type":1}',
    '\u0000',
    '\ufeff',
    'DSGV',
  ].map((confirmation) => Buffer.from(confirmation));
  const lengths = [
    0, 1, 2, 0x14, 0x15, 0x7f, 0x80, 0xff, 0x100, 0x1ff, 0x200, 0x201, 0xbff, 0xc00, 0xc01, 0xffff,
  ];

  const mutations: ((frame: Buffer) => Uint8Array)[] = [
    // a bit
    (frame) => {
      const at = random(frame.length + 1);
      return frame.map((byte, i) => (i === at ? byte ^ (1 << random(8)) : byte));
    },
    // a byte
    (frame) => {
      const at = random(frame.length + 1);
      return frame.map((byte, i) => (i === at ? random(256) : byte));
    },
    // cut
    (frame) => frame.subarray(0, random(frame.length + 1)),
    (frame) => frame.subarray(random(frame.length + 1)),
    // a lying length
    (frame) => {
      const at = random(frame.length + 1);
      const length = one(lengths);
      return Buffer.concat([
        frame.subarray(0, at),
        Buffer.from([length >> 8, length & 0xff]),
        frame.subarray(at + 2),
      ]);
    },
    // a word of the dictionary
    (frame) => {
      const at = random(frame.length + 1);
      return Buffer.concat([frame.subarray(0, at), one(dictionary), frame.subarray(at + random(8))]);
    },
    // the end of another frame
    (frame) => {
      const other = Buffer.from(one(golden));
      return Buffer.concat([
        frame.subarray(0, random(frame.length + 1)),
        other.subarray(random(other.length + 1)),
      ]);
    },
    // a piece twice
    (frame) => {
      const from = random(frame.length + 1);
      const to = from + random(frame.length - from + 1);
      return Buffer.concat([frame.subarray(0, to), frame.subarray(from)]);
    },
  ];

  it(`decodes or refuses ${frames} mutated frames`, () => {
    const seen = new Map<string, number>();
    for (let i = 0; i < frames; i++) {
      let frame: Buffer = Buffer.from(one(random(4) === 0 ? bad : golden));
      for (let n = random(4) + 1; n > 0; n--)
        frame = Buffer.from(one(mutations)(frame).subarray(0, limits.frameBytes));
      try {
        const { type, ...rest } = check(frame);
        const outcome = type === 'bad' ? (rest as BadFrame).code : type;
        seen.set(outcome, (seen.get(outcome) ?? 0) + 1);
      } catch (fault) {
        throw new Error(`seed ${seed}, frame ${i}: ${frame.toString('hex')}`, { cause: fault });
      }
    }
    // Mutation reaches past the first check: all kinds of message still come out, and all kinds of refusal.
    if (frames >= 5_000)
      expect([...seen.keys()]).to.include.members([
        'hello',
        'findNode',
        'nodes',
        'BAD_FRAME',
        'BAD_CONTACT',
        'UNSUPPORTED',
        'TOO_MANY_CONTACTS',
      ]);
    expect('polluted' in {}).to.equal(false);
  });
});
