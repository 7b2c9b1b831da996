// The idle connections of all nodes in this thread. They only save dials, so they give way when descriptors get scarce.
//
// Invariant: above the budget, no socket becomes idle, and each new socket closes an idle one. So idle connections never
// make a node run out of descriptors.
import { readFileSync } from 'node:fs';
import type { Socket } from 'node:net';
import type { DetailedPeerCertificate, TLSSocket } from 'node:tls';
import type { IdleLink } from '../../src/plugin.js';
import { msUntil } from './certificates.js';

const BUDGET_SHARE = 2 / 3;
/** Where the limit cannot be read. macOS allows at least 10,240. */
const ASSUMED_LIMIT = 8_192;
/** A machine also has only so many ports to dial from. */
const MAX_BUDGET = 16_384;
const MAX_CHAIN = 10;

// The longest idle first. Bounded by the budget.
const idleLinks = new Map<Socket, IdleLink>();
const chainEnds = new WeakMap<Socket, readonly string[]>();
let limit: number | undefined;

/** Implements `Link.setIdle` for a socket. */
export function setIdle(socket: Socket, idle: IdleLink | undefined): void {
  if (idle === undefined) return void idleLinks.delete(socket);
  if (isOverBudget(socket) || expiresWithin(socket, idle.maxMs)) return idle.close();
  idleLinks.set(socket, idle);
}

/** Closes the longest idle connection if a new socket exceeds the budget. */
export function makeRoomFor(socket: Socket): void {
  if (idleLinks.size > 0 && isOverBudget(socket)) idleLinks.values().next().value?.close();
}

/**
 * A socket gets the lowest free descriptor, so its number counts the open files of the whole process. Node.js does not
 * document that field, and Windows has none. Only idle sockets count then.
 */
function isOverBudget(socket: Socket): boolean {
  limit ??= descriptorLimit();
  if (limit === undefined) return true;
  const descriptor: number = Reflect.get(socket, '_handle')?.fd ?? 0;
  return Math.max(descriptor, idleLinks.size) >= Math.min(BUDGET_SHARE * limit, MAX_BUDGET);
}

/** `undefined` if no descriptor is left even to read it. */
function descriptorLimit(): number | undefined {
  try {
    const [, soft] = /^Max open files +(\d+)/m.exec(readFileSync('/proc/self/limits', 'utf8')) ?? [];
    return Number(soft ?? ASSUMED_LIMIT);
  } catch (error) {
    const { code } = error as NodeJS.ErrnoException;
    return code === 'EMFILE' || code === 'ENFILE' ? undefined : ASSUMED_LIMIT;
  }
}

/** Whether a certificate of the peer expires within that time. Only a new handshake would notice it. */
function expiresWithin(socket: Socket, ms: number): boolean {
  if (!('encrypted' in socket)) return false;
  const ends = chainEnds.get(socket) ?? endsOfChain(socket as TLSSocket);
  chainEnds.set(socket, ends);
  return ends.some((end) => msUntil(end) < ms);
}

function endsOfChain(socket: TLSSocket): string[] {
  const ends = new Set<string>();
  let certificate: DetailedPeerCertificate | undefined = socket.getPeerCertificate(true);
  // A root is its own issuer.
  for (let depth = 0; depth < MAX_CHAIN && certificate?.valid_to; depth++) {
    ends.add(certificate.valid_to);
    certificate = certificate.issuerCertificate;
  }
  return [...ends];
}
