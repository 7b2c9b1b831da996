// MessagePack as Serf's RPC uses it.

import { Decoder } from '@msgpack/msgpack';

export type Encodable = string | number | { readonly [key: string]: Encodable };

const [FIX_MAP, FIX_STR, STR_16, UINT_32, MAP_16] = [0x80, 0xa0, 0xda, 0xce, 0xde];
/** These limits are far above anything that Serf sends. */
const MAX_DEPTH = 8;
const MAX_STRING_BYTES = 65_536;
const MAX_ARRAY_LENGTH = 100_000;
/** The decoder allocates an array as soon as it reads its length, so the depth is checked this often. */
const SLICE_BYTES = 256;

/** Writes the old format without `str 8`, which Serf expects and the package cannot write. */
export function encode(value: Encodable): Buffer {
  if (typeof value === 'number') {
    if (value < 0x80) return Buffer.of(value);
    const bytes = Buffer.alloc(5, UINT_32);
    bytes.writeUInt32BE(value, 1);
    return bytes;
  }
  if (typeof value === 'string') {
    const text = Buffer.from(value);
    return Buffer.concat([head(text.length, FIX_STR, 32, STR_16), text]);
  }
  const entries = Object.entries(value);
  return Buffer.concat([
    head(entries.length, FIX_MAP, 16, MAP_16),
    ...entries.flatMap(([key, item]) => [encode(key), encode(item)]),
  ]);
}

function head(length: number, short: number, shorterThan: number, long: number): Buffer {
  return length < shorterThan ? Buffer.of(short | length) : Buffer.of(long, length >> 8, length & 0xff);
}

/** The package throws at the key `__proto__`. One member with that tag must not hide all the others. */
const keyDecoder = {
  canBeCached: () => true,
  decode(bytes: Uint8Array, at: number, length: number): string {
    const key = Buffer.from(bytes.subarray(at, at + length)).toString();
    return key === '__proto__' ? '' : key;
  },
};

/** Yields the values of a byte stream. Strings stay bytes, because Serf sends IP addresses as strings. */
export function decodeStream(chunks: AsyncIterable<Uint8Array>): AsyncIterable<unknown> {
  const decoder = new Decoder({
    rawStrings: true,
    keyDecoder,
    maxStrLength: MAX_STRING_BYTES,
    maxBinLength: MAX_STRING_BYTES,
    maxExtLength: MAX_STRING_BYTES,
    maxArrayLength: MAX_ARRAY_LENGTH,
  });
  // The package has no depth limit, so this reads its private stack. A test covers it.
  const stack: { readonly length: number } = Reflect.get(decoder, 'stack');
  async function* slices(): AsyncGenerator<Uint8Array> {
    for await (const chunk of chunks) {
      for (let at = 0; at < chunk.length; at += SLICE_BYTES) {
        yield chunk.subarray(at, at + SLICE_BYTES);
        if (stack.length > MAX_DEPTH) throw new RangeError('nested too deeply');
      }
    }
  }
  return decoder.decodeStream(slices());
}
