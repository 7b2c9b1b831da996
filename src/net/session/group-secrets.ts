// The shared secrets of a group. A node proves the first and accepts any, which allows secret rotation.

import { isSameSecret, keyedHash } from '#platform';
import { checkNotEmpty, DisgoverError, Refusal, typeName } from '../../base/errors.js';
import { bytesOfContactId, checkContactId } from '../../base/id/contact-id.js';
import { limits } from '../../base/limits.js';

/** 32 random bytes, or their base64: `openssl rand -base64 32`. */
export type Secret = string | Uint8Array;

/** A secret, or a list of secrets during a rotation. `null` in the list also accepts nodes without one. */
export type SecretRing = Secret | readonly (Secret | null)[];

/** Computes the HMAC-SHA256 (32 bytes) of a message with a secret. */
export type Prove = (message: Uint8Array) => Uint8Array;

const SECRET_BYTES = 32;

export class GroupSecrets {
  // Bounded by limits.secrets. A private field does not appear when the object is printed.
  #ring: readonly (Uint8Array | null)[] = [];

  /** @throws DisgoverError `ERR_BAD_KEY`, `ERR_BAD_OPTION`. */
  constructor(ring: SecretRing = []) {
    this.replace(ring);
  }

  /** Sets the secrets for later handshakes. @throws as the constructor; the old secrets then stay. */
  replace(ring: SecretRing): void {
    const isOne = typeof ring === 'string' || ring instanceof Uint8Array;
    const given: readonly (Secret | null)[] = isOne ? [ring] : ring;
    if (!Array.isArray(given)) {
      const wanted = `${SECRET_BYTES} bytes, their base64, or a list of these, [] for none`;
      throw new DisgoverError('BAD_OPTION', `secret: ${wanted}; got ${typeName(given)}`);
    }
    const { length } = given;
    if (length > limits.secrets)
      throw new DisgoverError('BAD_OPTION', `secret: at most ${limits.secrets} in a list, got ${length}`);
    this.#ring = given.map((secret) => (secret === null ? null : bytesOfSecret(secret)));
  }

  /** Whether a peer without a secret is refused. */
  get isRequired(): boolean {
    return this.#ring.length > 0 && !this.#ring.includes(null);
  }

  /** A function that keeps proving the current first secret after `replace`. `undefined` if there is none. */
  prover(): Prove | undefined {
    const [first] = this.#ring;
    return first ? (message) => keyedHash(first, message) : undefined;
  }

  /** Whether the proof matches one of our secrets, in constant time. A node without secrets accepts all. */
  accepts(proof: Uint8Array | undefined, message: Uint8Array): boolean {
    const secrets = this.#ring.filter((secret) => secret !== null);
    if (proof === undefined) return !this.isRequired;
    if (secrets.length === 0) return true;
    let isOurs = false;
    for (const secret of secrets) isOurs = isSameSecret(keyedHash(secret, message), proof) || isOurs;
    return isOurs;
  }
}

/** Validates a secret and returns its bytes. Errors never show it. @throws DisgoverError `ERR_BAD_KEY`. */
export function bytesOfSecret(secret: unknown, name = 'secret'): Uint8Array {
  const badKey = (got: string) =>
    new DisgoverError('BAD_KEY', `${name}: need ${SECRET_BYTES} bytes, as they are or in base64, ${got}`);
  const ofLength = (bytes: Uint8Array) => {
    if (bytes.length === SECRET_BYTES) return bytes;
    throw badKey(`got ${bytes.length}`);
  };
  if (secret instanceof Uint8Array) return ofLength(secret.slice());
  if (typeof secret !== 'string') throw badKey(`got ${typeName(secret)}`);
  const text = checkContactId(checkNotEmpty('BAD_KEY', name, secret).trim());
  if (text instanceof Refusal) throw badKey('not canonical base64');
  return ofLength(bytesOfContactId(text));
}
