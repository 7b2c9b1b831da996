// Parses durations such as `500ms`, `10s`, `2m` and `1h`.

import { DisgoverError, quote } from './errors.js';

const UNIT_MS = { ms: 1, s: 1_000, m: 60_000, h: 3_600_000 } as const;
const MAX_MS = 2 ** 31 - 1;
const MIN_BARE_MS = 100;

/**
 * Returns milliseconds. A number without a unit means milliseconds. It is refused below 100, because the
 * user probably meant seconds.
 * @throws DisgoverError `ERR_BAD_DURATION`.
 */
export function parseDuration(text: string): number {
  const [, count, unit = 'ms'] = /^(\d+)(ms|s|m|h)?$/.exec(text) ?? [];
  const ms = Number(count) * UNIT_MS[unit as keyof typeof UNIT_MS];
  if (ms < MIN_BARE_MS && /^[1-9]\d*$/.test(text)) {
    throw new DisgoverError('BAD_DURATION', `give the unit, ${text}s or ${text}ms, got ${quote(text)}`);
  }
  if (ms >= 1 && ms <= MAX_MS) return ms;
  throw new DisgoverError('BAD_DURATION', `1..${MAX_MS} ms, 10000 or "10s", got ${quote(text)}`);
}

/** Like `parseDuration`, but an age may be 0. */
export function parseAge(text: string): number {
  return /^0(ms|s|m|h)?$/.test(text) ? 0 : parseDuration(text);
}
