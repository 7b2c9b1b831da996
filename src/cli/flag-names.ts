// Replaces the names of the library's options in messages by the flags of the command line.

/** Pattern of an option in messages → its flag. Longer patterns come first. */
const flagOf: readonly (readonly [option: RegExp, flag: string])[] = [
  [/(?:\b(?:tcp|ws|transport): )?\btls\.cert\b/g, '--tls-cert'],
  [/(?:\b(?:tcp|ws|transport): )?\btls\.key\b/g, '--tls-key'],
  [/(?:\b(?:tcp|ws|transport): )?\btls\.ca\b/g, '--tls-ca'],
  [/(?:\b(?:tcp|ws|transport): )?\btls\.requestCert\b/g, '--tls-request-cert'],
  [/(?:\b(?:tcp|ws|transport): )?\btls\.servername\b/g, '--tls-name'],
  [/\bthe option `secret`/g, '--secret-file'],
  [/\bthe option `group`/g, '--group'],
  [/\bthe option `tls`/g, '--tls-ca'],
  [/\bthe option `advertise`/g, '--advertise'],
  [/\bthe option `readers`/g, '--readers'],
  [/\bask an agent, or\b/g, 'ask an agent with --agent, or'],
  [/\bstart all with the same arbiter\b/g, 'give all the same --arbiter'],
  [/^(BAD_OPTION: )group\b/, '$1--group'],
  [/\bws: origins\b/g, '--origin'],
  [/\b(?:tcp|ws): advertise(?:\.host)?(?![\w.])/g, '--advertise'],
];

export function inFlags(message: string): string {
  return flagOf
    .reduce((text, [option, flag]) => text.replace(option, flag), message)
    .replace(tooLarge, strangerIn);
}

const tooLarge = /\b(FRAME_TOO_LARGE: )(\d+) B > \d+ B before the peer is proved/g;

/** Recognizes another service. Its first four characters are read as a length: `HTTP` as 1,213,486,160 bytes. */
function strangerIn(message: string, code: string, length: string): string {
  const first = Buffer.alloc(4);
  first.writeUInt32BE(Number(length));
  const text = first.toString('latin1');
  return /^[ -~]+$/.test(text) ? `${code}another service answers at this address: "${text}…"` : message;
}
