// Translates errors of the transports, which name the transports' options, into errors about configuration keys.

import { type DisgoverError, detailOf, type FaultCode } from '../../base/errors.js';
import type { KeyName } from './keys.js';

const keyOfOption: readonly (readonly [option: RegExp, key: KeyName])[] = [
  [/\btls\.cert\b/g, 'tls.cert_file'],
  [/\btls\.key\b/g, 'tls.key_file'],
  [/\btls\.ca\b/g, 'tls.ca_file'],
  [/\btls\.requestCert\b/g, 'tls.request_cert'],
  [/\btls\.servername\b/g, 'tls.name'],
  [/\btls\b(?!\.)/g, 'tls.cert_file'],
  [/\badvertise\.host\b/g, 'advertise'],
  [/\borigins\b/g, 'origins'],
];

export interface TransportError {
  readonly key: KeyName;
  readonly code: FaultCode;
  readonly detail: string;
}

/** `nameOf`: the name under which the user gave the key. */
export function transportErrorOf(error: DisgoverError, nameOf: (key: KeyName) => string): TransportError {
  const text = detailOf(error).replace(/^(?:tcp|ws): /, '');
  const [found] = keyOfOption
    .map(([option, key]) => ({ at: text.search(option), key }))
    .filter(({ at }) => at !== -1)
    .sort((a, b) => a.at - b.at);
  const named = (['advertise', 'origins'] as const).find((key) => text.startsWith(`${nameOf(key)} `));
  const key = named ?? found?.key ?? 'listen';
  return {
    key,
    code:
      named === undefined && key === 'advertise'
        ? 'BAD_ADVERTISE'
        : error.fault === 'DUPLICATE_FLAG'
          ? 'BAD_OPTION'
          : error.fault,
    detail: keyOfOption.reduce((detail, [option, key]) => detail.replace(option, nameOf(key)), text),
  };
}
