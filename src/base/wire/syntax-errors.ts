// Locates the error in invalid UTF-8 or JSON, with the same result on every version of Node. The position is
// used only in error messages and never decides what is accepted.

/** Finds the end of the longest valid prefix by binary search. */
export function describeUtf8Error(bytes: Uint8Array): string {
  let low = 0;
  let high = bytes.length;
  while (low < high) {
    const middle = (low + high + 1) >>> 1;
    try {
      // With `stream`, a sequence that is cut at `middle` is not an error.
      new TextDecoder('utf-8', { fatal: true }).decode(bytes.subarray(0, middle), { stream: true });
      low = middle;
    } catch {
      high = middle - 1;
    }
  }
  return `invalid UTF-8 at byte ${low}`;
}

const WHITE_SPACE = /[\t\n\r ]*/y;
// biome-ignore lint/suspicious/noControlCharactersInRegex: JSON wants them escaped
const STRING = /"(?:[^"\\\u0000-\u001f]|\\(?:["\\/bfnrt]|u[\dA-Fa-f]{4}))*"/;
const SCALAR = /-?(?:0|[1-9]\d*)(?:\.\d+)?(?:[Ee][+-]?\d+)?|true|false|null/;
const TOKEN = new RegExp(`(${STRING.source})|(${SCALAR.source})|[[\\]{}:,]`, 'y');

/** The expected token: a value; an item or `]`; a key; a key or `}`; `:`; `,` or a closing bracket. */
type Wanted = 'value' | 'item' | 'key' | 'property' | 'colon' | 'next';

/** The offset of the first token that violates RFC 8259, or the end of the text. */
export function jsonErrorPosition(text: string): number {
  return jsonError(text).position;
}

/** The position and the cause of the error. It quotes nothing, because the text may hold secrets. */
export function explainJsonError(text: string): string {
  const error = jsonError(text);
  return `position ${error.position}: ${causeOf(text.slice(error.position), error)}`;
}

interface JsonError {
  readonly position: number;
  readonly wanted: Wanted;
  /** The innermost open bracket. */
  readonly container: string | undefined;
}

/** `rest`: the text from the error on. */
function causeOf(rest: string, { wanted, container }: JsonError): string {
  if (rest === '') return 'unexpected end of input';
  if (/^\/[/*]|^#/.test(rest)) return 'JSON has no comments';
  const closing = container === '[' ? ']' : '}';
  if (wanted === 'colon') return 'expected ":" after the key';
  if (wanted === 'next')
    return container === undefined ? 'more text follows the value' : `expected "," or "${closing}"`;
  if (rest[0] === '"') return 'a string is unterminated, or has a bad escape or a control character';
  const isAfterComma = wanted === 'key' || (wanted === 'value' && container === '[');
  if (isAfterComma && rest[0] === closing) return `remove the comma before "${closing}"`;
  if (wanted === 'key' || wanted === 'property') return 'expected a key in double quotes';
  return /^[\p{L}'‘’“”„«»]/u.test(rest)
    ? 'expected a value (strings need double quotes)'
    : 'expected a value';
}

function jsonError(text: string): JsonError {
  // The open brackets. Bounded by the length of the text.
  const open: string[] = [];
  let wanted: Wanted = 'value';
  for (let position = 0; ;) {
    WHITE_SPACE.lastIndex = position;
    position += WHITE_SPACE.exec(text)?.[0].length ?? 0;
    TOKEN.lastIndex = position;
    const token = TOKEN.exec(text);
    const next: Wanted | undefined = token === null ? undefined : after(wanted, token, open);
    if (next === undefined) return { position, wanted, container: open.at(-1) };
    wanted = next;
    position = TOKEN.lastIndex;
  }
}

function after(wanted: Wanted, [token, string, scalar]: RegExpExecArray, open: string[]): Wanted | undefined {
  const container = open.at(-1);
  const closes = (token === ']' && container === '[') || (token === '}' && container === '{');
  if (closes && (wanted === 'next' || wanted === 'item' || wanted === 'property')) {
    open.pop();
    return 'next';
  }
  switch (wanted) {
    case 'colon':
      return token === ':' ? 'value' : undefined;
    case 'next':
      if (token !== ',' || container === undefined) return undefined;
      return container === '[' ? 'value' : 'key';
    case 'key':
    case 'property':
      return string === undefined ? undefined : 'colon';
    default:
      if (string !== undefined || scalar !== undefined) return 'next';
      if (token !== '[' && token !== '{') return undefined;
      open.push(token);
      return token === '[' ? 'item' : 'property';
  }
}
