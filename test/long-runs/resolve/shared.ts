// What the instances and their callers agree on.

/** The name in the certificate of the tests. */
export const SECURE_NAME = 'node.disgover.test';
export const GRPC_PATH = '/bench/Call';

export const fixture = (name: string) => new URL(`../../fixtures/tls/${name}`, import.meta.url);
export const encode = (value: string) => Buffer.from(value);
