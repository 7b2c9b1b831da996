// Byte helpers that work without Buffer.

const encoder = new TextEncoder();
const decoder = new TextDecoder('utf-8', { fatal: true, ignoreBOM: true });

export function utf8(text: string): Uint8Array {
  return encoder.encode(text);
}

/** Writes the text at offset `at`. Returns the end offset, or `undefined` if the text does not fit. */
export function utf8Into(text: string, bytes: Uint8Array, at: number): number | undefined {
  const { read, written } = encoder.encodeInto(text, at === 0 ? bytes : bytes.subarray(at));
  return read === text.length ? at + written : undefined;
}

/** @throws TypeError when the bytes are not UTF-8. */
export function textOf(bytes: Uint8Array): string {
  return decoder.decode(bytes);
}

/** One character per byte. For a few bytes, a string takes far less memory than a Uint8Array. */
export function binaryText(bytes: Uint8Array): string {
  // Spreading the bytes takes twice as long.
  return Reflect.apply(String.fromCharCode, undefined, bytes);
}

export function bytesOfBinaryText(text: string): Uint8Array {
  const bytes = new Uint8Array(text.length);
  for (let i = 0; i < text.length; i++) bytes[i] = text.charCodeAt(i);
  return bytes;
}

/** Big-endian. */
export function bytesOfU32(value: number): Uint8Array {
  return Uint8Array.of(value >>> 24, value >>> 16, value >>> 8, value);
}

export function joinBytes(parts: readonly Uint8Array[]): Uint8Array {
  const bytes = new Uint8Array(parts.reduce((sum, { length }) => sum + length, 0));
  let at = 0;
  for (const part of parts) {
    bytes.set(part, at);
    at += part.length;
  }
  return bytes;
}

export function equalBytes(a: Uint8Array, b: Uint8Array): boolean {
  if (a === b) return true;
  if (a.length !== b.length) return false;
  for (let i = 0; i < a.length; i++) if (a[i] !== b[i]) return false;
  return true;
}
