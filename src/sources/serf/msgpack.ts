// As much of MessagePack as Serf's RPC speaks. A package would be ten times as long, and take raw addresses for text.

/** What is decoded: strings stay bytes, since Serf writes addresses as strings of bytes. */
export type Value = null | boolean | number | bigint | Buffer | Value[] | ReadonlyMap<string, Value>;

export type Encodable = string | number | { readonly [key: string]: Encodable };

/** Deeper is nothing that Serf says. */
const MAX_DEPTH = 8;
const [FIX_MAP, FIX_STR, STR_16, UINT_32, MAP_16] = [0x80, 0xa0, 0xda, 0xce, 0xde];

/** Strings as the older specification has them, which is what Serf reads. */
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

/** Tags and names of members are far shorter. */
const MAX_STRING_BYTES = 1_048_576;

/** An array or a map whose items are still to come. */
class Open {
  readonly value: Value[] | Map<string, Value>;
  #missing: number;
  #key: string | undefined;

  constructor(value: Value[] | Map<string, Value>, length: number) {
    this.value = value;
    this.#missing = length;
  }

  get isWhole(): boolean {
    return this.#missing === 0;
  }

  add(item: Value): void {
    if (Array.isArray(this.value)) this.value.push(item);
    else if (this.#key === undefined) {
      if (!Buffer.isBuffer(item)) throw new RangeError('a key that is no string');
      this.#key = item.toString();
      return;
    } else {
      this.value.set(this.#key, item);
      this.#key = undefined;
    }
    this.#missing--;
  }
}

/** Values one after the other, out of chunks as they arrive. Each byte is decoded once, and no length is believed before its bytes are there. */
export class Decoder {
  /** What is not decoded yet: less than a chunk and a string. */
  #bytes: Buffer = Buffer.alloc(0);
  #at = 0;
  // Bounded by MAX_DEPTH.
  readonly #open: Open[] = [];

  push(chunk: Buffer): void {
    const rest = this.#bytes.subarray(this.#at);
    this.#bytes = rest.length === 0 ? chunk : Buffer.concat([rest, chunk]);
    this.#at = 0;
  }

  /** The next value, or `undefined` until it is whole. @throws RangeError for what is not MessagePack, or not of Serf. */
  next(): Value | undefined {
    for (;;) {
      const item = this.#item();
      if (item === undefined) return undefined;
      if (item instanceof Open && !item.isWhole) {
        if (this.#open.length >= MAX_DEPTH) throw new RangeError('nested too deep');
        this.#open.push(item);
        continue;
      }
      const value = this.#close(item instanceof Open ? item.value : item);
      if (value !== undefined) return value;
    }
  }

  /** Adds the value to what it is part of, which may be whole then. The outermost value is returned. */
  #close(value: Value): Value | undefined {
    let whole = value;
    for (let outer = this.#open.at(-1); outer !== undefined; outer = this.#open.at(-1)) {
      outer.add(whole);
      if (!outer.isWhole) return undefined;
      this.#open.pop();
      whole = outer.value;
    }
    return whole;
  }

  /** A value without its items. Nothing is consumed until all of it is there. */
  #item(): Value | Open | undefined {
    const type = this.#bytes[this.#at];
    if (type === undefined) return undefined;
    if (type < 0x80) return this.#fixed(0, () => type);
    if (type < 0x90) return this.#map(0, type & 0x0f);
    if (type < 0xa0) return this.#array(0, type & 0x0f);
    if (type < 0xc0) return this.#string(0, type & 0x1f);
    if (type >= 0xe0) return this.#fixed(0, () => type - 0x100);
    switch (type) {
      case 0xc0:
        return this.#fixed(0, () => null);
      case 0xc2:
        return this.#fixed(0, () => false);
      case 0xc3:
        return this.#fixed(0, () => true);
      case 0xc4:
      case 0xd9:
        return this.#string(1);
      case 0xc5:
      case 0xda:
        return this.#string(2);
      case 0xc6:
      case 0xdb:
        return this.#string(4);
      case 0xca:
        return this.#fixed(4, (at) => this.#bytes.readFloatBE(at));
      case 0xcb:
        return this.#fixed(8, (at) => this.#bytes.readDoubleBE(at));
      case 0xcc:
        return this.#fixed(1, (at) => this.#bytes.readUInt8(at));
      case 0xcd:
        return this.#fixed(2, (at) => this.#bytes.readUInt16BE(at));
      case 0xce:
        return this.#fixed(4, (at) => this.#bytes.readUInt32BE(at));
      case 0xcf:
        return this.#fixed(8, (at) => this.#bytes.readBigUInt64BE(at));
      case 0xd0:
        return this.#fixed(1, (at) => this.#bytes.readInt8(at));
      case 0xd1:
        return this.#fixed(2, (at) => this.#bytes.readInt16BE(at));
      case 0xd2:
        return this.#fixed(4, (at) => this.#bytes.readInt32BE(at));
      case 0xd3:
        return this.#fixed(8, (at) => this.#bytes.readBigInt64BE(at));
      case 0xdc:
        return this.#array(2);
      case 0xdd:
        return this.#array(4);
      case 0xde:
        return this.#map(2);
      case 0xdf:
        return this.#map(4);
      default:
        throw new RangeError(`type 0x${type.toString(16)}`);
    }
  }

  #array(size: number, length = this.#length(size)): Open | undefined {
    return length === undefined ? undefined : this.#fixed(size, () => new Open([], length));
  }

  #map(size: number, length = this.#length(size)): Open | undefined {
    return length === undefined ? undefined : this.#fixed(size, () => new Open(new Map(), length));
  }

  #string(size: number, length = this.#length(size)): Buffer | undefined {
    if (length === undefined) return undefined;
    if (length > MAX_STRING_BYTES) throw new RangeError(`a string of ${length} B`);
    return this.#fixed(size + length, (at) => this.#bytes.subarray(at + size, at + size + length));
  }

  /** The length that follows the type, of `size` bytes. */
  #length(size: number): number | undefined {
    const at = this.#at + 1;
    return at + size > this.#bytes.length ? undefined : this.#bytes.readUIntBE(at, size);
  }

  /** Reads what the `length` bytes after the type stand for, and consumes them. */
  #fixed<Item>(length: number, read: (at: number) => Item): Item | undefined {
    const at = this.#at + 1;
    if (at + length > this.#bytes.length) return undefined;
    const item = read(at);
    this.#at = at + length;
    return item;
  }
}
