import * as fc from 'fast-check';

/**
 * Any Unicode scalar value, as a unit of `fc.string`. Its own units `binary` and `grapheme` first build a table of a
 * million characters, which takes seconds in each process.
 */
export const character = fc
  .oneof(fc.nat(0x7f), fc.nat(0xd7ff), fc.integer({ min: 0xe000, max: 0x10ffff }))
  .map(
    (point) => String.fromCodePoint(point),
    (text) => {
      if (typeof text !== 'string' || [...text].length !== 1) throw new Error('not one character');
      return text.codePointAt(0) as number;
    },
  );
