import { DisgoverError } from '../../base/errors.js';
import { controlLimits } from '../limits.js';
import type { Commit } from './backend.js';

/** Checks the rules that apply to all stores. @throws DisgoverError `ERR_BAD_OPTION`. */
export function checkCommit({ puts = [], deletes = [] }: Commit): void {
  const keys = [...puts.map(({ key }) => key), ...deletes];
  if (keys.length > controlLimits.changeKeys)
    throw new DisgoverError(
      'BAD_OPTION',
      `commit: at most ${controlLimits.changeKeys} keys at once, got ${keys.length}`,
    );
  if (new Set(keys).size < keys.length)
    throw new DisgoverError('BAD_OPTION', 'commit: a key is written or deleted twice');
  // SQLite would cut the text at U+0000.
  if ([...keys, ...puts.map(({ value }) => value)].some((text) => text.includes('\0')))
    throw new DisgoverError('BAD_OPTION', 'commit: keys and values are texts without U+0000');
}
