// Checks the options of the client's calls.

import { badOption } from '../base/option-checks.js';
import { checkOptionNames } from '../base/option-names.js';

const CALL = ['signal', 'timeoutMs'];

/** `own`: the options of the method, besides those of every call. @throws DisgoverError `ERR_BAD_OPTION`. */
export function checkCallOptions<Options>(
  method: string,
  options: Options,
  ...own: (keyof Options & string)[]
): void {
  const where = `AgentClient.${method}`;
  const known = [...own, ...CALL];
  if (method === 'put' && (Object(options).ttlMs ?? Object(options).ttl) !== undefined)
    throw badOption(
      `${where} has no option for a lifetime: give the contact a ttl in seconds, or call register`,
    );
  checkOptionNames(where, options, known);
}
