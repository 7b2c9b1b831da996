// Decodes text files: UTF-8 or UTF-16, with or without a byte-order mark, with any line ends.

export interface SavedText {
  /** Has no byte-order mark and uses `\n`. U+FFFD replaces invalid bytes. */
  readonly text: string;
  /** Names the first invalid line and the fix. Absent if the whole text is valid. */
  readonly fault?: string;
}

const UNREADABLE = '\uFFFD';

/** `saved` is the content of a file, as bytes or as a string. */
export function decodeText(saved: string | Uint8Array): SavedText {
  const { decoded, isExact } =
    typeof saved === 'string' ? { decoded: saved, isExact: true } : decode(saved, encodingOf(saved));
  const hasZeros = decoded.includes('\0');
  const text = decoded
    .replaceAll('\0', UNREADABLE)
    .replace(/\r\n?/g, '\n')
    // Concatenated files have byte-order marks in the middle.
    .replace(/^\uFEFF+/gm, '');
  if (isExact && !hasZeros) return { text };
  const line = text.slice(0, text.indexOf(UNREADABLE)).split('\n').length;
  return { text, fault: `line ${line} is not UTF-8: save it as UTF-8` };
}

function decode(
  bytes: Uint8Array,
  encoding: string,
): { readonly decoded: string; readonly isExact: boolean } {
  try {
    return { decoded: new TextDecoder(encoding, { fatal: true }).decode(bytes), isExact: true };
  } catch {
    return { decoded: new TextDecoder(encoding).decode(bytes), isExact: false };
  }
}

/** Without a byte-order mark, zero bytes reveal UTF-16: it has one beside each ASCII character. */
function encodingOf(bytes: Uint8Array): string {
  const [first, second] = bytes;
  if (first === 0xff && second === 0xfe) return 'utf-16le';
  if (first === 0xfe && second === 0xff) return 'utf-16be';
  const isZeroAt = (parity: number) => bytes.some((byte, i) => byte === 0 && i % 2 === parity);
  if (second === 0 && !isZeroAt(0)) return 'utf-16le';
  if (first === 0 && !isZeroAt(1)) return 'utf-16be';
  return 'utf-8';
}
