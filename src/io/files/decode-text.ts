// Text as editors, shells and spreadsheets save it: UTF-8 or UTF-16, with or without a byte-order mark, with any line ends.

export interface SavedText {
  /** Without a byte-order mark; each line ends with `\n`. U+FFFD stands for what cannot be read. */
  readonly text: string;
  /** Names the first line that cannot be read, and the fix. Absent: all of the text is readable. */
  readonly fault?: string;
}

const UNREADABLE = '\uFFFD';

/** `saved`: the bytes of a file, or a string that was made of them. */
export function decodeText(saved: string | Uint8Array): SavedText {
  const { decoded, isExact } =
    typeof saved === 'string' ? { decoded: saved, isExact: true } : decode(saved, encodingOf(saved));
  const hasZeros = decoded.includes('\0');
  const text = decoded
    .replaceAll('\0', UNREADABLE)
    .replace(/\r\n?/g, '\n')
    // Files that were joined have a mark in the middle.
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

/** By the mark. Without one, zeros tell: UTF-16 has one beside each ASCII character, UTF-8 has none. */
function encodingOf(bytes: Uint8Array): string {
  const [first, second] = bytes;
  if (first === 0xff && second === 0xfe) return 'utf-16le';
  if (first === 0xfe && second === 0xff) return 'utf-16be';
  const isZeroAt = (parity: number) => bytes.some((byte, i) => byte === 0 && i % 2 === parity);
  if (second === 0 && !isZeroAt(0)) return 'utf-16le';
  if (first === 0 && !isZeroAt(1)) return 'utf-16be';
  return 'utf-8';
}
