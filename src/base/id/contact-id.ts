// Contact ids. Each byte string has exactly one text form, which is validated once, on input.

import { DisgoverError, orThrow, quote, Refusal, typeName } from '../errors.ts';
import { limits } from '../limits.ts';
import { base64Of, bytesOfBase64 } from './base64.ts';
import { utf8 } from './bytes.ts';

declare const contactId: unique symbol;
/** Canonical padded base64 of 1 to 255 bytes: equal ids are equal strings. */
export type ContactId = string & { readonly [contactId]: true };

/** An id as an argument: base64 text, bytes, or `{ name }`, which is passed through `idOf`. */
export type IdInput = string | Uint8Array | { readonly name: string };

const ALPHABET = /^[A-Za-z0-9+/]*={0,2}$/;
const maxTextLength = 4 * Math.ceil(limits.idBytes / 3);

/** Validates an id given as text or bytes. Non-canonical base64 is refused and not repaired. */
export function checkContactId(id: unknown): ContactId | Refusal {
  if (isBytes(id)) return checkBytes(id);
  if (typeof id !== 'string' || id === '') {
    return new Refusal(
      'BAD_ID',
      `expected canonical base64 of 1..${limits.idBytes} bytes, got ${describeNoId(id)}`,
    );
  }
  if (id.length > maxTextLength) {
    const padding = id.endsWith('==') ? 2 : id.endsWith('=') ? 1 : 0;
    return new Refusal('BAD_ID', `${Math.floor((id.length * 3) / 4) - padding} > ${limits.idBytes} bytes`);
  }
  if (!ALPHABET.test(id) || id.length % 4 !== 0) {
    return new Refusal('BAD_ID', `not canonical base64 (${suggestion(id)}), got ${quote(id)}`);
  }
  if (!isDecodable(id)) return new Refusal('BAD_ID', 'trailing bits are not zero');
  return id as ContactId;
}

function describeNoId(input: unknown): string {
  if (input === '') return 'an empty string';
  if (Object.hasOwn(Object(input), 'id')) return 'a contact: pass its id';
  const others =
    nameIn(input) === undefined ? [] : Object.keys(input as object).filter((key) => key !== 'name');
  if (others[0] === undefined) return typeName(input);
  return `a name with the field ${quote(others[0])}: pass { name } alone, and any options after it`;
}

/** Like `checkContactId`. @throws DisgoverError `ERR_BAD_ID`. */
export function parseContactId(id: unknown): ContactId {
  return orThrow(checkContactId(id));
}

/** Converts any `IdInput`. @throws DisgoverError `ERR_BAD_ID`. */
export function contactIdOf(input: unknown): ContactId {
  const name = isIdAlone(input) ? nameIn(input) : undefined;
  if (name !== undefined) return idOf(name);
  const given = typeName(input) === 'object' ? Object.getOwnPropertyDescriptor(input, 'name') : undefined;
  if (given !== undefined && typeof given.value !== 'string')
    throw new DisgoverError('BAD_ID', `a name must be a string, got ${typeName(given.value)}`);
  return parseContactId(input);
}

/** Whether the input is an id in any form, as opposed to a contact. */
export function isIdAlone(input: unknown): input is IdInput {
  if (typeof input === 'string' || isBytes(input)) return true;
  return nameIn(input) !== undefined && Object.keys(input as object).length === 1;
}

/** The `name` of an object that has no `id`. It does not run getters. */
export function nameIn(input: unknown): string | undefined {
  if (typeof input !== 'object' || input === null) return undefined;
  const id = Object.getOwnPropertyDescriptor(input, 'id');
  if ((id?.get ?? id?.value ?? undefined) !== undefined) return undefined;
  const name: unknown = Object.getOwnPropertyDescriptor(input, 'name')?.value;
  return typeof name === 'string' ? name : undefined;
}

/** @throws DisgoverError `ERR_BAD_ID`. */
export function contactIdOfBytes(bytes: Uint8Array): ContactId {
  if (!isBytes(bytes)) throw new DisgoverError('BAD_ID', `expected a Uint8Array, got ${typeName(bytes)}`);
  return orThrow(checkBytes(bytes));
}

/**
 * The id of a name: the base64 of its UTF-8 bytes. `idOf('billing')` is `'YmlsbGluZw=='`. The name is
 * normalised to NFC, so `é` gives the same id as one code point or as two.
 *
 * Always pass names through this function or as `{ name }`. A plain string that is valid base64, such as
 * `'mail'`, is read as an id.
 * @throws DisgoverError `ERR_BAD_ID` if the name is empty, has a lone surrogate, or exceeds 255 bytes.
 */
export function idOf(name: string): ContactId {
  if (typeof name !== 'string')
    throw new DisgoverError('BAD_ID', `a name must be a string, got ${typeName(name)}`);
  if (LONE_SURROGATE.test(name))
    throw new DisgoverError(
      'BAD_ID',
      `a name with half of a surrogate pair has no UTF-8, got ${quote(name)}`,
    );
  return contactIdOfBytes(utf8(name.normalize('NFC')));
}

export function bytesOfContactId(id: ContactId): Uint8Array {
  return bytesOfBase64(id);
}

const LONE_SURROGATE = /\p{Surrogate}/u;

/** Whether the value is a Uint8Array of any realm. Some test runners give each file its own realm. */
function isBytes(value: unknown): value is Uint8Array {
  return ArrayBuffer.isView(value) && (value as Uint8Array)[Symbol.toStringTag] === 'Uint8Array';
}

function checkBytes(bytes: Uint8Array): ContactId | Refusal {
  if (bytes.length >= 1 && bytes.length <= limits.idBytes) return base64Of(bytes) as ContactId;
  return new Refusal('BAD_ID', `1..${limits.idBytes} bytes, got ${bytes.length}`);
}

/** A hint for an invalid id: it may be a name, unpadded base64 or base64url. */
function suggestion(text: string): string {
  const bare = text.replace(/\s/g, '').replace(/-/g, '+').replace(/_/g, '/').replace(/=+$/, '');
  const padded = bare + '='.repeat((4 - (bare.length % 4)) % 4);
  const isBase64 = /^[A-Za-z0-9+/]+$/.test(bare) && bare.length % 4 !== 1 && isDecodable(padded);
  if (isBase64 && /[\s=]/.test(text)) return `did you mean ${quote(padded)}`;
  if (text.length > MAX_SHOWN || LONE_SURROGATE.test(text)) return 'idOf(name) makes an id from a name';
  const asName = `did you mean ${quote(idOf(text))}, which is idOf(${quote(text)})`;
  return isBase64 ? `${asName}, or ${quote(padded)}` : asName;
}

/** The longest name whose id is shown in a message. */
const MAX_SHOWN = 48;

/** Whether the text is base64 whose unused trailing bits are zero: true for `Zg==`, false for `Zh==`. */
function isDecodable(padded: string): boolean {
  try {
    bytesOfBase64(padded);
    return true;
  } catch {
    return false;
  }
}
