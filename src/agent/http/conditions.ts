// Conditional requests: `If-Match` and `If-None-Match` against the `ETag` of a contact (RFC 9110 §13).

import { DisgoverError } from '../../base/errors.js';
import type { Contact } from '../../index.js';
import { etagOf } from '../registry/etag.js';
import type { Call } from './call.js';

type Headers = Pick<Call, 'header'>;

/** Call it in the same event loop turn as the change. @throws DisgoverError `ERR_REVISION_CONFLICT`. */
export function checkConditions(call: Headers, current: Contact | undefined): void {
  const [match, noneMatch] = [call.header('if-match'), call.header('if-none-match')];
  if (match === undefined && noneMatch === undefined) return;
  const have = current && etagOf(current);
  const isMet =
    (match === undefined || names(match, have)) && (noneMatch === undefined || !names(noneMatch, have));
  if (!isMet)
    throw new DisgoverError('REVISION_CONFLICT', `have ${have ?? 'none'}, sent ${match ?? noneMatch}`);
}

/** Whether the client has this version already. */
export function isKnown(call: Headers, etag: string): boolean {
  const noneMatch = call.header('if-none-match');
  return noneMatch !== undefined && names(noneMatch, etag);
}

/** `*` matches any version. `W/` is ignored, because compressing proxies turn strong ETags into weak ones. */
function names(list: string, etag: string | undefined): boolean {
  if (etag === undefined) return false;
  return list.trim() === '*' || list.split(',').some((one) => one.trim().replace(/^W\//, '') === etag);
}
