// From the content of a file to seeds. Pure.

import type { Seed } from '../../base/contracts/bootstrap-source.js';
import { asDisgoverError, DisgoverError } from '../../base/errors.js';
import { parseSeed } from '../../dht/bootstrap/seed.js';
import { decodeText } from '../../io/files/decode-text.js';
import { parseJson } from '../../io/files/parse-json.js';

export interface ReadSeeds {
  readonly seeds: readonly Seed[];
  /** Each names its line, or its place in the array. */
  readonly faults: readonly DisgoverError[];
}

/** How a JSON document begins: an array of texts or objects, which is no IPv6 address in brackets, or an object. */
const documentStart = /^\s*(?:\[\s*(?:["{\]]|$)|\{)/;
/** Blank lines and comments at the beginning, which may precede a document. */
const commentsBefore = /^(?:\s*#[^\n]*(?:\n|$))+/;

/**
 * `type`: of addresses without one. `where`: what is read, for messages.
 * @throws DisgoverError `ERR_BAD_JSON`, `ERR_BAD_ENCODING` for a JSON document that cannot be read as a whole.
 */
export function readSeeds(saved: string | Uint8Array, type: string, where: string): ReadSeeds {
  const seeds: Seed[] = [];
  const faults: DisgoverError[] = [];
  for (const [place, read] of placesOf(saved, where)) {
    try {
      const seed = read();
      parseSeed(seed, type);
      seeds.push(seed);
    } catch (cause) {
      const { fault, message } = asDisgoverError(cause);
      const why = message.slice(`${fault}: `.length);
      faults.push(new DisgoverError(fault, `${place}: ${why}`, { cause }));
    }
  }
  return { seeds, faults };
}

type Place = readonly [where: string, read: () => Seed];

function placesOf(saved: string | Uint8Array, where: string): readonly Place[] {
  const { text: all, fault } = decodeText(saved);
  const text = all.replace(commentsBefore, (comments) => comments.replace(/[^\n]/g, ''));
  if (isDocument(text)) {
    if (fault !== undefined) throw new DisgoverError('BAD_ENCODING', `${where}: ${fault}`);
    return documentOf(parseJson(text, where)).map((seed, i) => [`[${i}]`, () => seed]);
  }
  return text
    .split('\n')
    .map((line, i) => [`line ${i + 1}`, line.trim()] as const)
    .filter(([, line]) => line !== '' && !line.startsWith('#'))
    .map(([place, line]) => [place, () => seedOf(line, fault !== undefined)]);
}

/** Rather than lines, each of which may be a contact as JSON. */
function isDocument(text: string): boolean {
  if (!documentStart.test(text)) return false;
  const [first = '', ...others] = text.trim().split('\n');
  return others.length === 0 || !isJson(first);
}

function isJson(text: string): boolean {
  try {
    JSON.parse(text);
    return true;
  } catch {
    return false;
  }
}

/** The seeds of an array, of a snapshot, of a registry's answer; or a single contact. */
function documentOf(value: unknown): readonly Seed[] {
  if (Array.isArray(value)) return value;
  const { nodes, contacts } = value as { readonly nodes?: unknown; readonly contacts?: unknown };
  const list = nodes ?? contacts;
  return Array.isArray(list) ? list : [value as Seed];
}

/** `hasUnreadable`: whether U+FFFD stands for what could not be read. */
function seedOf(line: string, hasUnreadable: boolean): Seed {
  const isContact = line.startsWith('{');
  const seed = isContact ? line : line.replace(/\s+#.*$/, '');
  if (hasUnreadable && seed.includes('\uFFFD'))
    throw new DisgoverError('BAD_ENCODING', 'not UTF-8: save the file as UTF-8');
  if (!isContact) return seed;
  try {
    return JSON.parse(line);
  } catch {
    throw new DisgoverError('BAD_SEED', 'a contact that is not JSON');
  }
}
