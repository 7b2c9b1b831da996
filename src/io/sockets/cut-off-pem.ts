// Finds a PEM in TLS options that is cut off, as a file is while it is being written.

import type { DisgoverError } from '../../base/errors.js';
import { warnOnce } from '../../base/process-warnings.js';
import { hasIncompleteBlock } from '../files/pem.js';

type Pem = string | Uint8Array;
type Field = 'cert' | 'key' | 'ca';

/** Warns of the first field that is cut off, and returns the error that `errorFor` made for it. */
export function warnOfCutOffPem(
  tls: { readonly [name in Field]?: Pem | readonly Pem[] | undefined },
  errorFor: (field: Field) => DisgoverError,
): DisgoverError | undefined {
  const field = (['cert', 'key', 'ca'] as const).find((name) =>
    [tls[name] ?? []].flat().some(hasIncompleteBlock),
  );
  const error = field && errorFor(field);
  if (error !== undefined) warnOnce(error);
  return error;
}
