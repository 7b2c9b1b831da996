// Two secrets for groups.

const secretOf = (byte: number) => new Uint8Array(32).fill(byte);
export const A = secretOf(0xa);
export const B = secretOf(0xb);
