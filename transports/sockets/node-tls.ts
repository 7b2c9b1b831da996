// Loads `node:tls` at its first use, so that a process without TLS starts sooner (bench: `start`).

export const nodeTls = (): typeof import('node:tls') => process.getBuiltinModule('node:tls');
