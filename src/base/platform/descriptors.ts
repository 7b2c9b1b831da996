// How many file descriptors the process uses, and may use.
//
// A new file or socket gets the lowest free descriptor. So its number is a lower bound of the descriptors in use, and is
// exact whenever their count reaches a new peak. Unlike a listing of /proc/self/fd, it takes constant time to read.
import { closeSync, openSync, readFileSync } from 'node:fs';
import { devNull } from 'node:os';

/** Where the limit cannot be read. macOS allows at least 10,240. */
const ASSUMED_LIMIT = 8_192;

let limit: number | undefined;

/** How many files the process may open; `undefined` where the system does not report it. */
export function maxOpenFiles(): number | undefined {
  try {
    return (
      Number(/^Max open files +(\d+)/m.exec(readFileSync('/proc/self/limits', 'utf8'))?.[1]) || undefined
    );
  } catch {
    return undefined;
  }
}

/** 0 while no descriptor is left even to read it. */
export function descriptorLimit(): number {
  limit ??= maxOpenFiles() ?? (isOutOfDescriptors() ? undefined : ASSUMED_LIMIT);
  return limit ?? 0;
}

/** At most 0 if it is unknown: Node.js does not document this field, and sockets on Windows have none. */
export function descriptorOf(socket: object): number {
  return Reflect.get(socket, '_handle')?.fd ?? 0;
}

/** Infinity if none is free, and 0 if it is unknown. */
export function lowestFreeDescriptor(): number {
  try {
    const descriptor = openSync(devNull, 'r');
    closeSync(descriptor);
    return descriptor;
  } catch (error) {
    return isExhausted(error) ? Number.POSITIVE_INFINITY : 0;
  }
}

export function isOutOfDescriptors(): boolean {
  return lowestFreeDescriptor() === Number.POSITIVE_INFINITY;
}

function isExhausted(error: unknown): boolean {
  const { code } = error as NodeJS.ErrnoException;
  return code === 'EMFILE' || code === 'ENFILE';
}
