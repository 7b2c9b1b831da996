// Peers that have signed once, so that they need not again: each end has an exchange key (X25519, for as long as the process
// runs), its signature covers it, and from both keys both ends come to a secret that a listener cannot know.

import { agreeOn, exchangeKeyOf, keyedHash, type PrivateKey } from '#platform';
import { binaryText, bytesOfBinaryText, utf8 } from '../../base/id/bytes.js';
import type { ContactId } from '../../base/id/contact-id.js';
import { limits } from '../../base/limits.js';
import { LatestMap } from '../../base/runtime/latest-map.js';

const LABEL = utf8('disgover 1 acquaintance\n');

/** Both as `binaryText`: arrays of 32 bytes take four times the memory. */
interface PeerKeys {
  readonly exchangeKey: string;
  /** Worked out when it is first wanted. */
  secret: string | undefined;
}

export class PeerKeyCache {
  readonly #seed: () => Uint8Array;
  #key: PrivateKey | undefined;
  readonly #known = new LatestMap<ContactId, PeerKeys>(limits.acquaintances);

  /** `seed`: 32 random bytes, asked for once, by a node that has a key to sign with. */
  constructor(seed: () => Uint8Array) {
    this.#seed = seed;
  }

  get size(): number {
    return this.#known.size;
  }

  /** Ours, for others to remember. */
  get exchangeKey(): Uint8Array {
    return this.#own.publicKey;
  }

  /** The peer has signed that the exchange key is its own. */
  remember(id: ContactId, exchangeKey: Uint8Array): void {
    const text = binaryText(exchangeKey);
    const known = this.#known.get(id);
    this.#known.set(id, known?.exchangeKey === text ? known : { exchangeKey: text, secret: undefined });
  }

  /** The exchange key that the peer has signed, if it has. */
  exchangeKeyOf(id: ContactId): Uint8Array | undefined {
    const known = this.#known.get(id);
    return known && bytesOfBinaryText(known.exchangeKey);
  }

  /** The secret shared with the owner of an exchange key; `undefined` for a key that leads to none. */
  secretWith(id: ContactId, exchangeKey: Uint8Array): Uint8Array | undefined {
    const known = this.#known.get(id);
    if (known?.exchangeKey !== binaryText(exchangeKey)) return this.#agree(exchangeKey);
    if (known.secret !== undefined) return bytesOfBinaryText(known.secret);
    const secret = this.#agree(exchangeKey);
    known.secret = secret && binaryText(secret);
    return secret;
  }

  get #own(): PrivateKey {
    this.#key ??= exchangeKeyOf(this.#seed());
    return this.#key;
  }

  #agree(exchangeKey: Uint8Array): Uint8Array | undefined {
    const shared = agreeOn(this.#own, exchangeKey);
    const [first, second] = inOrder(this.exchangeKey, exchangeKey);
    return shared && keyedHash(shared, LABEL, first, second);
  }
}

/** Both ends must name the two keys in one order. */
function inOrder(a: Uint8Array, b: Uint8Array): [Uint8Array, Uint8Array] {
  const at = a.findIndex((byte, i) => byte !== b[i]);
  return (a[at] ?? 0) <= (b[at] ?? 0) ? [a, b] : [b, a];
}
