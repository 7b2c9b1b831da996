// The interfaces on which packets of the group are sent, and the networks on their wires.

import { networkInterfaces } from 'node:os';
import { type Cidr, holds, masked } from '../../base/address/cidr.js';
import { parseIp, printIp } from '../../base/address/ip.js';

export type Family = 'IPv4' | 'IPv6';

export interface Interface {
  readonly name: string;
  /** Its address of the family; of several, the first. */
  readonly address: string;
  /** What tells it apart for sockets: its address, or, of IPv6, its name as a zone. */
  readonly handle: string;
  /** What lies on its wire. */
  readonly blocks: readonly Cidr[];
}

/** A machine with more (one for each of its containers) names the one that it means. */
const MAX_INTERFACES = 16;
/** Smaller networks have no address of broadcast (RFC 3021). */
const MAX_BROADCAST_BITS = 30;

/** Those that are up, or the one of this name or address. Without a network, the machine's own loopback: its processes find each other. */
export function interfacesOf(family: Family, wanted: string | undefined): readonly Interface[] {
  const all = Object.entries(networkInterfaces()).flatMap(([name, addresses = []]) => {
    const ofFamily = addresses.filter((one) => one.family === family);
    const own = ofFamily.find(({ address }) => address === wanted) ?? ofFamily[0];
    if (own === undefined) return [];
    // Windows numbers its zones.
    const zone = process.platform === 'win32' ? `${'scopeid' in own ? own.scopeid : ''}` : name;
    const handle = family === 'IPv4' ? own.address : `::%${zone}`;
    const blocks = ofFamily.flatMap((one) => blockOf(one.address, one.cidr));
    return [{ name, address: own.address, handle, blocks, isInternal: own.internal }];
  });
  if (wanted !== undefined) return all.filter(({ name, address }) => name === wanted || address === wanted);
  const external = all.filter(({ isInternal }) => !isInternal);
  return (external.length > 0 ? external : all).slice(0, MAX_INTERFACES);
}

/** Those in whose network the address means every host: 255.255.255.255 in each, the last address of a network there (RFC 919). */
export function whereBroadcast(address: string, interfaces: readonly Interface[]): readonly Interface[] {
  const bytes = parseIp(address);
  if (bytes === undefined || bytes.every((byte) => byte === 255)) return interfaces;
  const inverted = bytes.map((byte) => 255 - byte);
  const isLastOf = (block: Cidr) =>
    block.bits <= MAX_BROADCAST_BITS &&
    holds(block, bytes) &&
    printIp(masked(inverted, block.bits)) === printIp(inverted);
  return interfaces.filter(({ blocks }) => blocks.some(isLastOf));
}

/** `eth0 10.0.0.7/16`, for messages. */
export function networksOf(interfaces: readonly Interface[]): string {
  return interfaces
    .flatMap(({ name, blocks }) => blocks.map(({ bytes, bits }) => `${name} ${printIp(bytes)}/${bits}`))
    .join(', ');
}

export function interfaceNames(): string {
  return Object.keys(networkInterfaces()).join(', ');
}

/** The addresses of this machine. */
export function ownAddresses(): ReadonlySet<string> {
  return new Set(
    Object.values(networkInterfaces()).flatMap((ones = []) => ones.map(({ address }) => address)),
  );
}

/** The interface on whose wire an address lies; what comes from beyond a router is not listened to. */
export function wireOf<Of extends Interface>(address: string, interfaces: readonly Of[]): Of | undefined {
  const [host = '', zone] = address.split('%');
  const bytes = parseIp(host);
  if (bytes === undefined) return undefined;
  return interfaces.find(
    ({ blocks, handle, name }) =>
      (zone === undefined || zone === name || handle === `::%${zone}`) &&
      blocks.some((block) => holds(block, bytes)),
  );
}

function blockOf(address: string, cidr: string | null): Cidr[] {
  const bytes = parseIp(address);
  const bits = Number(cidr?.split('/')[1]);
  return bytes === undefined || Number.isNaN(bits) ? [] : [{ bytes, bits }];
}
