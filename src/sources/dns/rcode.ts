import type { DecodedPacket } from 'dns-packet';

/** The response code, such as `NXDOMAIN`. The types of `dns-packet` lack the field. */
export function rcodeOf(answer: DecodedPacket): string {
  return (answer as DecodedPacket & { readonly rcode: string }).rcode;
}
