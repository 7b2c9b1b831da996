import type { DecodedPacket } from 'dns-packet';

/** `NOERROR`, `NXDOMAIN`: the types of the package do not have it. */
export function rcodeOf(answer: DecodedPacket): string {
  return (answer as DecodedPacket & { readonly rcode: string }).rcode;
}
