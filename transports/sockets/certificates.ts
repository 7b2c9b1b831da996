// Validates keys and certificates, so that a mistake is reported at startup and not at the first connection.
import { createPrivateKey, type KeyObject, X509Certificate } from 'node:crypto';
import { type DisgoverError, pemOf, quote, typeName } from '../../src/plugin.js';
import { OptionError, refuseOption } from './option-checks.js';

const certificateBlock =
  /-----BEGIN (?:X509 |TRUSTED )?CERTIFICATE-----[\s\S]*?-----END (?:X509 |TRUSTED )?CERTIFICATE-----/g;

/**
 * Copies one or several PEMs into a list, so that later changes to the option have no effect.
 * @throws DisgoverError `ERR_BAD_OPTION`, `ERR_TLS_KEY_MISMATCH`.
 */
export function pems(option: string, value: unknown): string[] {
  const list = Array.isArray(value) ? value : [value];
  if (list.length === 0) refuseOption(option, 'PEM, got an empty array');
  return list.map((given) => {
    if (typeof given !== 'string' && !(given instanceof Uint8Array))
      return refuseOption(option, `PEM as a string or Buffer, got ${typeName(given)}`);
    const pem = pemOf(given);
    if (pem === '') throw mismatch(option, whyNoPem(given));
    return pem;
  });
}

/** The first byte of keys and certificates in DER and PKCS #12. */
const DER_SEQUENCE = 0x30;

function whyNoPem(given: string | Uint8Array): string {
  if (given.length === 0) return 'it is empty';
  if (typeof given === 'string' && /^[^\n]{1,255}$/.test(given))
    return 'no PEM: give the content of the file, not its path';
  if (given[0] === DER_SEQUENCE)
    return 'DER or PKCS #12 instead of PEM: openssl x509, pkey or pkcs12 converts it';
  return 'no PEM in it';
}

/** All certificates of a PEM, in order. @throws DisgoverError `ERR_TLS_KEY_MISMATCH`. */
export function readCertificates(option: string, pem: string): [X509Certificate, ...X509Certificate[]] {
  const [first, ...others] = pem.match(certificateBlock) ?? [];
  if (first === undefined) throw mismatch(option, 'no certificate in PEM');
  const read = (block: string) => {
    try {
      return new X509Certificate(block);
    } catch (cause) {
      throw mismatch(option, 'unreadable', cause);
    }
  };
  return [read(first), ...others.map(read)];
}

/** @throws DisgoverError `ERR_TLS_KEY_MISMATCH`. */
export function readKey(option: string, pem: string, passphrase: string | undefined): KeyObject {
  try {
    return createPrivateKey({ key: pem, format: 'pem', ...(passphrase !== undefined && { passphrase }) });
  } catch (cause) {
    const isEncrypted = pem.includes('ENCRYPTED');
    const why = isEncrypted ? 'the passphrase is missing or wrong' : 'no private key in PEM';
    throw mismatch(option, why, cause);
  }
}

/** Checks that certificates and keys pair up. @throws DisgoverError `ERR_TLS_KEY_MISMATCH`. */
export function checkPairs(
  option: string,
  leaves: readonly X509Certificate[],
  keys: readonly KeyObject[],
): void {
  for (const leaf of leaves) {
    if (keys.some((key) => leaf.checkPrivateKey(key))) continue;
    const hint = leaves.length > 1 ? '; put a whole chain into one PEM' : '';
    throw mismatch(`${option}.cert`, `${nameOf(leaf)} has another key than tls.key${hint}`);
  }
  if (keys.length > leaves.length) throw mismatch(`${option}.key`, 'more keys than certificates');
}

// biome-ignore lint/style/noRestrictedGlobals: TLS itself compares certificates with this clock.
export const msUntil = (time: string): number => Date.parse(time) - Date.now();

/** @throws DisgoverError `ERR_TLS_EXPIRED`. */
export function checkValidity(option: string, certificate: X509Certificate): void {
  const { validFrom, validTo } = certificate;
  if (msUntil(validTo) < 0) expired(option, certificate, `since ${validTo}`);
  if (msUntil(validFrom) > 0) expired(option, certificate, `not before ${validFrom}`);
}

function expired(option: string, certificate: X509Certificate, when: string): never {
  throw new OptionError(option, 'TLS_EXPIRED', `${when}: ${option}, ${nameOf(certificate)}`);
}

export function mismatch(option: string, why: string, cause?: unknown): DisgoverError {
  return new OptionError(
    option,
    'TLS_KEY_MISMATCH',
    `${option}: ${why}`,
    cause === undefined ? undefined : { cause },
  );
}

function nameOf({ subject, subjectAltName }: X509Certificate): string {
  return `certificate of ${quote(subject?.replaceAll('\n', ', ') || subjectAltName || 'no name')}`;
}

/** OpenSSL's trust settings in DER, as from `openssl x509 -addtrust serverAuth -addtrust clientAuth`. */
const TRUST = Buffer.from('3016301406082b0601050507030106082b06010505070302', 'hex');

/**
 * Makes each intermediate authority a trust anchor, as curl and Go do. OpenSSL would trust it only together with its
 * root, and Node's servers lack the option that changes this. @throws DisgoverError `ERR_TLS_KEY_MISMATCH`.
 */
export function withTrustAnchors(option: string, authorities: readonly string[]): string[] {
  const all = authorities.flatMap((pem) => readCertificates(option, pem));
  const subjects = new Set(all.map(({ subject }) => subject));
  const anchors = all
    // OpenSSL does not check the dates of such an anchor.
    .filter(({ ca, issuer, validTo }) => ca && !subjects.has(issuer) && msUntil(validTo) > 0)
    .map(({ raw }) =>
      Buffer.concat([raw, TRUST])
        .toString('base64')
        .replace(/.{1,64}/g, '$&\n'),
    )
    .map((lines) => `-----BEGIN TRUSTED CERTIFICATE-----\n${lines}-----END TRUSTED CERTIFICATE-----\n`);
  // Of two equal certificates, OpenSSL keeps the first.
  return [...anchors, ...authorities];
}
