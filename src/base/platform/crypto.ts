// Signatures, key exchange and HMAC with node:crypto. Browsers use crypto.browser.ts.

import {
  createHmac,
  createPrivateKey,
  createPublicKey,
  diffieHellman,
  type JsonWebKeyInput,
  type KeyObject,
  sign,
  timingSafeEqual,
  verify,
} from 'node:crypto';

/** An imported private key: Ed25519 for signing (RFC 8032), or X25519 for key exchange (RFC 7748). */
export interface PrivateKey {
  /** 32 bytes. */
  readonly publicKey: Uint8Array;
  readonly handle: unknown;
}

/** The PKCS #8 header (RFC 8410 §7) that precedes the 32 bytes of a private key. */
const PRIVATE_PREFIX = {
  Ed25519: '302e020100300506032b657004220420',
  X25519: '302e020100300506032b656e04220420',
};

type Curve = keyof typeof PRIVATE_PREFIX;

function privateKeyOf(curve: Curve, seed: Uint8Array): PrivateKey {
  const der = Buffer.concat([Buffer.from(PRIVATE_PREFIX[curve], 'hex'), seed]);
  const handle = createPrivateKey({ key: der, format: 'der', type: 'pkcs8' });
  const { x = '' } = handle.export({ format: 'jwk' });
  // Copy the bytes: a small Buffer shares its memory with others.
  return { publicKey: new Uint8Array(Buffer.from(x, 'base64url')), handle };
}

/** The key as a JWK (RFC 8037 §2). For DER, OpenSSL would try all its decoders (bench: `costs`). */
function jwkOf(crv: Curve, bytes: Uint8Array): JsonWebKeyInput {
  return { key: { kty: 'OKP', crv, x: Buffer.from(bytes).toString('base64url') }, format: 'jwk' };
}

/** `seed`: 32 bytes. */
export function signingKeyOf(seed: Uint8Array): PrivateKey {
  return privateKeyOf('Ed25519', seed);
}

export function signBytes({ handle }: PrivateKey, bytes: Uint8Array): Uint8Array {
  return new Uint8Array(sign(null, bytes, handle as KeyObject));
}

/** Verifies an Ed25519 signature. Returns false for an invalid key or signature, and never throws. */
export function isSignedBy(publicKey: Uint8Array, bytes: Uint8Array, signature: Uint8Array): boolean {
  if (publicKey.length !== 32 || signature.length !== 64 || isWeak(publicKey)) return false;
  try {
    return verify(null, bytes, jwkOf('Ed25519', publicKey), signature);
  } catch {
    return false;
  }
}

/** The y coordinates of the points of small order: 0, 1, -1, and two of order 8. */
const WEAK: ReadonlySet<string> = new Set([
  '00'.repeat(32),
  `01${'00'.repeat(31)}`,
  `ec${'ff'.repeat(30)}7f`,
  '26e8958fc2b227b045c3f489f2ef98f0d5dfac05d3c63339b13802886d53fc05',
  'c7176a703d4dd84fba3c0b760d10670f2a2053fa2c39ccc64ec7fd7792ac037a',
]);

/**
 * Whether the key is unsafe although OpenSSL accepts it. For a key of small order, one signature fits many
 * messages. A key with y ≥ 2^255 - 19 is a second encoding of another key.
 */
function isWeak(publicKey: Uint8Array): boolean {
  const y = Buffer.from(publicKey);
  y[31] = (y[31] as number) & 0x7f; // the top bit is the sign of x
  return WEAK.has(y.toString('hex')) || y.reverse().toString('hex') >= `7f${'ff'.repeat(30)}ed`;
}

/** `seed`: 32 bytes. */
export function exchangeKeyOf(seed: Uint8Array): PrivateKey {
  return privateKeyOf('X25519', seed);
}

/** The 32-byte X25519 shared secret, or `undefined` if the peer's key is invalid. */
export function agreeOn({ handle }: PrivateKey, publicKey: Uint8Array): Uint8Array | undefined {
  if (publicKey.length !== 32) return undefined;
  try {
    const shared = diffieHellman({
      privateKey: handle as KeyObject,
      publicKey: createPublicKey(jwkOf('X25519', publicKey)),
    });
    return shared.some((byte) => byte !== 0) ? new Uint8Array(shared) : undefined;
  } catch {
    return undefined;
  }
}

/** The 32-byte HMAC-SHA256 (RFC 2104) of the concatenated parts. */
export function keyedHash(key: Uint8Array, ...parts: readonly Uint8Array[]): Uint8Array {
  const hmac = createHmac('sha256', key);
  for (const part of parts) hmac.update(part);
  return new Uint8Array(hmac.digest());
}

/** Compares in constant time. */
export function isSameSecret(a: Uint8Array, b: Uint8Array): boolean {
  return a.length === b.length && timingSafeEqual(a, b);
}
