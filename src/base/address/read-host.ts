// A host as people write it. What they mean comes out in one spelling, or they are told how to write it.

import { DisgoverError, quote, typeName } from '../errors.js';
import { canonicalIp } from './ip.js';

const NAME_CHARACTERS = 253;
const label = /^(?!-)[a-z0-9_-]+(?<!-)$/i;
const longLabel = /[^.]{64}/;
/** The system's resolver reads a name whose last label is a number as an IPv4 address: `127.1`, `0x7f.1`, `2130706433`. */
const endsInNumber = /(?:^|\.)(?:\d+|0x[\da-f]*)$/i;

/** What is often given in the place of a host, and what to write instead. */
const mistakes: readonly (readonly [mistake: RegExp, advice: string])[] = [
  [/^\*$/, 'all addresses are 0.0.0.0, with those of IPv6 ::'],
  [/[/\\]/, 'give the host alone, without a scheme or a path'],
  [/%/, 'an address with a zone holds on one machine only: give one without'],
  [/^(?:\[.*\]|[^:]*):\d*$/, 'give the port by itself, and not with the host'],
  [/^\d+(?:\.\d+){3}$/, 'an IPv4 address is four numbers from 0 to 255, without leading zeros'],
  [/:/, 'no IPv6 address'],
  [endsInNumber, 'an IPv4 address is four decimal numbers, as 127.0.0.1'],
];

/**
 * An IP address in the spelling of RFC 5952, an IPv4 address mapped into IPv6 as IPv4, or a host name without the dot at its end.
 * Blanks and brackets around it are left out. @throws DisgoverError `ERR_BAD_HOST`, with the right spelling where it is known.
 */
export function readHost(written: unknown): string {
  if (typeof written !== 'string') throw badHost(`string, got ${typeName(written)}`);
  const host = written.trim();
  const address = canonicalIp(/^\[(.*)\]$/.exec(host)?.[1] ?? host);
  if (address !== undefined) return address;
  const name = host.replace(/\.$/, '');
  const [, advice] = mistakes.find(([mistake]) => mistake.test(name)) ?? [];
  if (advice !== undefined) throw badHost(`${advice}, got ${quote(written)}`);
  if (name.length > NAME_CHARACTERS || longLabel.test(name))
    throw badHost(`name too long: ${quote(written)}`);
  if (name.split('.').every((part) => label.test(part))) return name;
  throw badHost(`not a host name: ${quote(written)}${inAscii(name)}`);
}

/** Names with other letters are looked up by their Punycode (RFC 3492). */
function inAscii(name: string): string {
  const url = `http://${name}/`;
  const isForeign = /^[\p{L}\p{M}\p{N}._-]+$/u.test(name) && URL.canParse(url);
  return isForeign ? `, write ${new URL(url).hostname}` : '';
}

function badHost(detail: string): DisgoverError {
  return new DisgoverError('BAD_HOST', detail);
}
