// A handle is a token that a put returns. A client sends it with later writes, so that they act only on that
// registration. It has enough fields to detect, even after the record is gone, that another has replaced it.

import { DisgoverError, quote } from '../../base/errors.js';
import type { Terms } from './record.js';

export type Handle = Pick<Terms, 'handle' | 'stamp' | 'isStandby'>;

export function writeHandle({ handle, stamp, isStandby }: Handle): string {
  return `${handle.toString(36)}.${stamp.toString(36)}${isStandby ? '.s' : ''}`;
}

/**
 * Whether the record is an earlier registration than that of the handle. It may come from a restored backup, or from a
 * replaced process that has registered again while its successor's record was gone.
 */
export function precedes(record: Handle, held: Handle): boolean {
  // A client keeps its `handle` when it registers again, so that number orders the clients. A standby replaces no primary.
  if (record.handle < held.handle && (record.isStandby || !held.isStandby)) return true;
  // A put that repeats a contact gets a new handle, and may keep the stamp.
  const lastPut = ({ handle, stamp }: Handle) => Math.max(handle, stamp);
  return record.handle !== held.handle && lastPut(record) < lastPut(held);
}

/** @throws DisgoverError `ERR_BAD_REQUEST`. */
export function readHandle(text: string): Handle {
  const [, handle, stamp, standby] = /^([0-9a-z]{1,11})\.([0-9a-z]{1,11})(\.s)?$/.exec(text) ?? [];
  if (handle === undefined || stamp === undefined)
    throw new DisgoverError(
      'BAD_REQUEST',
      `X-Disgover-Handle must come from an earlier response, got ${quote(text)}`,
    );
  return {
    handle: Number.parseInt(handle, 36),
    stamp: Number.parseInt(stamp, 36),
    isStandby: standby !== undefined,
  };
}
