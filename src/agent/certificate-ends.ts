// When the certificates that an agent uses expire.

import { pems, readCertificates } from '../../transports/sockets/certificates.js';

/** Times are milliseconds since the Unix epoch. */
export interface CertificateEnd {
  /** The key of the configuration that names its file. */
  readonly key: string;
  readonly from: number;
  readonly to: number;
  /** `to`, as the certificate shows it. */
  readonly validTo: string;
}

/** TLS options that a server has accepted. */
interface Pems {
  readonly cert?: unknown;
  readonly ca?: unknown;
}

/** A chain ends with its first certificate that expires. A list of authorities, which may keep old ones, with its last. */
export function certificateEnds(http: Pems = {}, links: Pems = {}): readonly CertificateEnd[] {
  return [
    byEnd('http.cert_file', http.cert).at(0),
    byEnd('http.client_ca_file', http.ca).at(-1),
    byEnd('tls.cert_file', links.cert).at(0),
    byEnd('tls.ca_file', links.ca).at(-1),
  ].filter((end) => end !== undefined);
}

// biome-ignore lint/style/noRestrictedGlobals: this reads no clock
const msOf = Date.parse;

function byEnd(key: string, given: unknown): CertificateEnd[] {
  return (given === undefined ? [] : pems(key, given))
    .flatMap((pem) => readCertificates(key, pem))
    .map(({ validFrom, validTo }) => ({ key, from: msOf(validFrom), to: msOf(validTo), validTo }))
    .sort((a, b) => a.to - b.to);
}
