// Parses and prints IP addresses. The canonical spelling is the one that the operating system prints.

const IPV4_BYTES = 4;
const IPV6_GROUPS = 8;

const BYTE = '(25[0-5]|2[0-4]\\d|1\\d\\d|[1-9]?\\d)';
/** Four decimal numbers without leading zeros. */
const IPV4 = new RegExp(`^${BYTE}\\.${BYTE}\\.${BYTE}\\.${BYTE}$`);
/** The longest text has six groups of four digits and a dotted end. */
const IPV6_CHARACTERS = /^[\da-f:.]{2,45}$/i;

/** Parses an address, but only in canonical text (RFC 5952 for IPv6, without a zone). */
export function parseIp(text: string): Uint8Array | undefined {
  if (!text.includes(':')) return parseIPv4(text);
  const bytes = parseIPv6(text);
  return bytes !== undefined && printIp(bytes) === text ? bytes : undefined;
}

/** Parses an address in any spelling, and unwraps an IPv4-mapped one. */
export function readIp(text: string): Uint8Array | undefined {
  const bytes = text.includes(':') ? parseIPv6(text) : parseIPv4(text);
  return bytes && unmappedIp(bytes);
}

/** Canonicalises an address in any spelling, IPv4-mapped ones to IPv4. `undefined` if it is no IP address. */
export function canonicalIp(text: string): string | undefined {
  const bytes = readIp(text);
  return bytes && printIp(bytes);
}

/** The canonical text of an address of 4 or 16 bytes. */
export function printIp(bytes: Uint8Array): string {
  if (bytes.length === IPV4_BYTES) return bytes.join('.');
  // Operating systems print IPv4-mapped and IPv4-compatible addresses with a dotted end.
  if (isMapped(bytes)) return `::ffff:${printIp(bytes.subarray(12))}`;
  if (zeroGroups(bytes) === 6) return `::${printIp(bytes.subarray(12))}`;
  const groups: string[] = [];
  for (let index = 0; index < IPV6_GROUPS; index++) groups.push(groupAt(bytes, index).toString(16));
  return compressed(groups.join(':')) as string;
}

/** Unwraps an IPv4-mapped address (`::ffff:10.0.0.1`). Other addresses are unchanged. */
export function unmappedIp(bytes: Uint8Array): Uint8Array {
  return bytes.length > IPV4_BYTES && isMapped(bytes) ? bytes.subarray(12) : bytes;
}

function parseIPv4(text: string): Uint8Array | undefined {
  const parts = IPV4.exec(text);
  if (parts === null) return undefined;
  return Uint8Array.of(Number(parts[1]), Number(parts[2]), Number(parts[3]), Number(parts[4]));
}

function parseIPv6(text: string): Uint8Array | undefined {
  const halves = IPV6_CHARACTERS.test(text) ? compressed(text)?.split('::') : undefined;
  if (halves === undefined) return undefined;
  const [front = [], back = []] = halves.map((half) => (half === '' ? [] : half.split(':')));
  const zeros = new Array<string>(IPV6_GROUPS - front.length - back.length).fill('0');
  const groups = [...front, ...zeros, ...back].map((group) => Number.parseInt(group, 16));
  return Uint8Array.from(groups.flatMap((group) => [group >> 8, group & 0xff]));
}

/** The URL parser checks an IPv6 address, and prints it as RFC 5952 does, without a dotted end. */
function compressed(text: string): string | undefined {
  try {
    return new URL(`http://[${text}]`).hostname.slice(1, -1);
  } catch {
    return undefined;
  }
}

function isMapped(bytes: Uint8Array): boolean {
  return zeroGroups(bytes) === 5 && groupAt(bytes, 5) === 0xffff;
}

/** The number of zero groups at the start. */
function zeroGroups(bytes: Uint8Array): number {
  let count = 0;
  while (count < IPV6_GROUPS && groupAt(bytes, count) === 0) count++;
  return count;
}

function groupAt(bytes: Uint8Array, index: number): number {
  return ((bytes[2 * index] as number) << 8) | (bytes[2 * index + 1] as number);
}
