// Decides which certificates a `ca` option trusts. All TLS options with a `ca` pass through here.

import { X509Certificate } from 'node:crypto';

export const certificateBlock =
  /-----BEGIN (?:X509 |TRUSTED )?CERTIFICATE-----[\s\S]*?-----END (?:X509 |TRUSTED )?CERTIFICATE-----/g;

/** OpenSSL's trust settings in DER, as from `openssl x509 -addtrust serverAuth -addtrust clientAuth`. */
const TRUST = Buffer.from('3016301406082b0601050507030106082b06010505070302', 'hex');

// biome-ignore lint/style/noRestrictedGlobals: TLS itself compares certificates with this clock.
export const msUntil = (time: string): number => Date.parse(time) - Date.now();

/**
 * Makes each intermediate authority in `ca` a trust anchor, as curl and Go do. OpenSSL would trust it only together with
 * its root, and Node's servers lack the option that changes this. Anything unreadable is left for Node.js to judge.
 */
export function withTrustAnchors<Options extends object>(options: Options): Options {
  const { ca, allowPartialTrustChain } = options as { ca?: unknown; allowPartialTrustChain?: unknown };
  if (!ca || allowPartialTrustChain === false) return options;
  const authorities = [ca].flat();
  const all = authorities.flatMap(certificatesIn);
  const subjects = new Set(all.map(({ subject }) => subject));
  const anchors = all
    .filter((one) => one.ca && !subjects.has(one.issuer))
    // OpenSSL does not check the dates of such an anchor.
    .filter(({ validTo }) => msUntil(validTo) > 0)
    .map(asAnchor);
  // Of two equal certificates, OpenSSL keeps the first.
  return anchors.length === 0 ? options : { ...options, ca: [...anchors, ...authorities] };
}

function certificatesIn(pem: unknown): X509Certificate[] {
  const text = ArrayBuffer.isView(pem) ? new TextDecoder().decode(pem as Uint8Array) : pem;
  if (typeof text !== 'string') return [];
  return (text.match(certificateBlock) ?? []).flatMap((block) => {
    try {
      return [new X509Certificate(block)];
    } catch {
      return [];
    }
  });
}

function asAnchor({ raw }: X509Certificate): string {
  const lines = Buffer.concat([raw, TRUST])
    .toString('base64')
    .replace(/.{1,64}/g, '$&\n');
  return `-----BEGIN TRUSTED CERTIFICATE-----\n${lines}-----END TRUSTED CERTIFICATE-----\n`;
}
