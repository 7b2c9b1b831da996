// Reads the configuration file, in any Unicode encoding and with any line ends.

import { dirname, resolve } from 'node:path';
import { DisgoverError, detailOf, quote } from '../../base/errors.js';
import { decodeText } from '../../io/files/decode-text.js';
import { readFileBytes } from '../../io/files/read-file.js';
import type { ConfigFile } from './settings.js';

const MAX_BYTES = 4_194_304;

/** By the error code of the system. */
const codes = {
  ENOENT: 'CONFIG_NOT_FOUND',
  ENOTDIR: 'CONFIG_NOT_FOUND',
  EISDIR: 'CONFIG_IS_DIRECTORY',
} as const;

/** @throws DisgoverError `ERR_CONFIG_…` or `ERR_BAD_ENCODING`. */
export async function readConfigFile(path: string): Promise<ConfigFile> {
  const bytes = await readFileBytes(path, 'CONFIG_UNREADABLE', MAX_BYTES).catch(refuse);
  const { text, fault } = decodeText(bytes);
  if (text.trim() === '') throw new DisgoverError('CONFIG_EMPTY', quote(path));
  if (fault !== undefined) throw new DisgoverError('BAD_ENCODING', `${quote(path)}: ${fault}`);
  return { path, folder: dirname(resolve(path)), text };
}

function refuse(fault: DisgoverError): never {
  const { cause } = fault;
  const { code = '' } = Object(cause) as NodeJS.ErrnoException;
  if (!Object.hasOwn(codes, code)) throw fault;
  throw new DisgoverError(codes[code as keyof typeof codes], detailOf(fault), { cause });
}
