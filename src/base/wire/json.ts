// The JSON part of a contact: validation, canonical encoding and strict parsing.

import { mayHoldProxy } from '#platform';
import { quote, Refusal, typeName } from '../errors.js';
import { equalBytes, textOf, utf8 } from '../id/bytes.js';
import { limits } from '../limits.js';
import { duplicateKey } from './duplicate-key.js';
import { copyOf } from './slab.js';
import { describeUtf8Error, jsonErrorPosition } from './syntax-errors.js';

const LONE_SURROGATE = /[\ud800-\udfff]/u;
const NOTHING: readonly string[] = Object.freeze([]);
/** Strings that need no escaping. */
const AS_IT_IS = /^[ !#-[\]-~]*$/;
/** Caches validated, encoded keys. Contacts use few distinct ones. Bounded by limits.jsonKeysWritten. */
const keysWritten = new Map<string, string>();
const FORBIDDEN: ReadonlySet<string> = new Set(['__proto__', 'constructor', 'prototype']);

/** The state of one call that writes JSON. */
interface Writing {
  /** The objects that contain the current value. */
  readonly above: object[];
  /** The most keys of an object, or items of an array. */
  readonly maxEntries: number;
}

/**
 * The canonical JSON of a value (RFC 8785): sorted keys, no white space, ECMAScript's numbers and strings.
 * Undefined properties are omitted. Other values that JSON would silently drop or change are refused.
 */
export function canonicalJson(value: unknown): string | Refusal {
  return refusalOf(() => write(value, '', 0, { above: [], maxEntries: limits.largeSetEntries }));
}

/** The canonical JSON of an object without the `omitted` keys, such as a contact without its id. */
export function canonicalJsonWithout(
  omitted: readonly string[],
  object: object,
  maxEntries: number = limits.largeSetEntries,
): string | Refusal {
  return refusalOf(() => {
    if (Array.isArray(object)) throw new Refusal('BAD_CONTACT', 'expected object, got array');
    const text = writeObject(object, '', 0, { above: [object], maxEntries }, omitted);
    checkNoProxy(object);
    return text;
  });
}

/** Parses JSON that this process wrote, without validation, and freezes it deeply. */
export function parseCanonicalJson(text: string): unknown {
  return freeze(JSON.parse(text));
}

/** A mutable deep copy of a JSON value. */
export function copyOfJson<Value>(value: Value): Value;
export function copyOfJson(value: unknown): unknown {
  if (typeof value !== 'object' || value === null) return value;
  if (Array.isArray(value)) return value.map(copyOfJson);
  const copy: Record<string, unknown> = {};
  for (const key of Object.keys(value)) copy[key] = copyOfJson((value as Record<string, unknown>)[key]);
  return copy;
}

/** Whether two JSON values have the same content. */
export function isSameJson(a: unknown, b: unknown): boolean {
  if (typeof a !== 'object' || typeof b !== 'object' || a === null || b === null || a === b) return a === b;
  const keys = Object.keys(a) as (keyof object)[];
  if (Array.isArray(a) !== Array.isArray(b) || keys.length !== Object.keys(b).length) return false;
  return keys.every((key) => Object.hasOwn(b, key) && isSameJson(a[key], b[key]));
}

/** A direct-mapped cache of parsed texts. The contacts of one host often differ only in their ids. */
const parsedCache = new Array<{ bytes: Uint8Array; value: unknown } | undefined>(limits.jsonTextsRead);

/** Parses and validates untrusted JSON. Returns the deeply frozen value or a Refusal. */
export function parseJson(bytes: Uint8Array): unknown | Refusal {
  if (bytes.length > limits.contactMetBytes) return readJson(bytes);
  let hash = 0;
  for (let i = 0; i < bytes.length; i++) hash = (Math.imul(hash, 31) + (bytes[i] as number)) | 0;
  const slot = (hash >>> 0) % parsedCache.length;
  const read = parsedCache[slot];
  if (read !== undefined && equalBytes(read.bytes, bytes)) return read.value;
  const value = readJson(bytes);
  parsedCache[slot] = { bytes: copyOf(bytes), value };
  return value;
}

/** A find gets the same large set from several holders in a row. */
let lastLargeSet: { readonly bytes: Uint8Array; readonly value: unknown } | undefined;

/** Like `parseJson`, with the limits of a large set. The bytes must not change afterwards. */
export function parseLargeJson(bytes: Uint8Array): unknown | Refusal {
  if (lastLargeSet === undefined || !equalBytes(lastLargeSet.bytes, bytes))
    lastLargeSet = { bytes, value: readJson(bytes, limits.largeSetEntries) };
  return lastLargeSet.value;
}

/** Whether some object or array in a JSON value has more entries than a host's contact may have. */
export function hasTooManyEntries(value: unknown): boolean {
  if (typeof value !== 'object' || value === null) return false;
  const entries = Object.values(value);
  return entries.length > limits.jsonKeys || entries.some(hasTooManyEntries);
}

function readJson(bytes: Uint8Array, maxEntries: number = limits.jsonKeys): unknown | Refusal {
  let text: string;
  try {
    text = textOf(bytes);
  } catch {
    return new Refusal('BAD_ENCODING', describeUtf8Error(bytes));
  }
  let value: unknown;
  try {
    value = JSON.parse(text);
  } catch {
    return new Refusal('BAD_JSON', `position ${jsonErrorPosition(text)}`);
  }
  // A test that spares most contacts the search for duplicates. Longer text may be too deep for it.
  const isCanonical = text.length <= limits.contactBytes && JSON.stringify(value) === text;
  const duplicate = isCanonical ? undefined : duplicateKey(text);
  if (duplicate !== undefined) return new Refusal('DUPLICATE_KEY', duplicate);
  return refusalOf(() => freezeChecked(value, '', 0, maxEntries)) ?? value;
}

function refusalOf<Result>(run: () => Result): Result | Refusal {
  try {
    return run();
  } catch (error) {
    if (error instanceof Refusal) return error;
    // Reading plain data never throws, so this was a Proxy's trap or a revoked Proxy.
    return new Refusal('NOT_PLAIN', 'a value in it cannot be read: it is a Proxy');
  }
}

function write(value: unknown, path: string, depth: number, writing: Writing): string {
  switch (typeof value) {
    case 'string':
      if (value.length <= limits.jsonStringBytes && AS_IT_IS.test(value)) return `"${value}"`;
      checkString(value, path);
      return JSON.stringify(value);
    case 'number':
      checkNumber(value, path);
      return String(value);
    case 'boolean':
      return value ? 'true' : 'false';
    case 'object':
      if (value === null) return 'null';
      if (writing.above.includes(value)) throw new Refusal('NOT_SERIALIZABLE', `cycle at ${shown(path)}`);
      checkDepth(depth + 1, path);
      writing.above.push(value);
      try {
        return Array.isArray(value)
          ? writeArray(value, path, depth, writing)
          : writeObject(value, path, depth, writing);
      } finally {
        writing.above.pop();
      }
    default:
      throw new Refusal(
        'NOT_SERIALIZABLE',
        `${shown(path)} is ${value === undefined ? '' : 'a '}${typeof value}`,
      );
  }
}

function writeArray(items: readonly unknown[], path: string, depth: number, writing: Writing): string {
  checkCount(items.length, writing.maxEntries, 'items', path);
  // In each realm, `Array.prototype` is itself an array. The prototype of a subclass is not.
  const isPlain = Array.isArray(Object.getPrototypeOf(items)) && Object.keys(items).length === items.length;
  if (!isPlain) throw new Refusal('NOT_PLAIN', `${shown(path)} is not a plain array`);
  let text = '[';
  for (let i = 0; i < items.length; i++) {
    if (i > 0) text += ',';
    text += write(plainValue(items, String(i), path), `${path}[${i}]`, depth + 1, writing);
  }
  return `${text}]`;
}

function writeObject(
  value: object,
  path: string,
  depth: number,
  writing: Writing,
  omitted: readonly string[] = NOTHING,
): string {
  checkPlain(value, path);
  if (Object.getOwnPropertySymbols(value).length > 0) {
    throw new Refusal('NOT_SERIALIZABLE', `a key${at(path)} is a symbol`);
  }
  for (const key of omitted) plainValue(value, key, path);
  const all = Object.keys(value);
  const keys = omitted.length === 0 ? all : all.filter((key) => !omitted.includes(key));
  checkCount(keys.length, writing.maxEntries, 'keys', path);
  let text = '';
  for (const key of keys.sort()) {
    const name = textOfKey(key, path);
    const property = plainValue(value, key, path);
    if (property === undefined) continue;
    text += `${text === '' ? '' : ','}${name}:${write(property, within(path, key), depth + 1, writing)}`;
  }
  return `{${text}}`;
}

function textOfKey(key: string, path: string): string {
  const before = keysWritten.get(key);
  if (before !== undefined) return before;
  checkKey(key, path);
  const text = JSON.stringify(key);
  if (keysWritten.size >= limits.jsonKeysWritten) keysWritten.clear();
  keysWritten.set(key, text);
  return text;
}

function checkPlain(value: object, path: string): void {
  const prototype = Object.getPrototypeOf(value);
  if (prototype === null || prototype === Object.prototype) return;
  // The `Object.prototype` of another realm. Under Jest, `response.json()` returns such objects.
  if (Object.getPrototypeOf(prototype) === null && Object.hasOwn(prototype, 'isPrototypeOf')) return;
  const name = typeName(value);
  const code = ['Date', 'Map', 'Set', 'RegExp', 'Promise', 'WeakMap', 'WeakSet'].includes(name)
    ? 'NOT_SERIALIZABLE'
    : 'NOT_PLAIN';
  throw new Refusal(code, `${path === '' ? 'the contact' : shown(path)} is a ${shown(name)}`);
}

/** Refuses an object that contains a Proxy. The portable test is that a Proxy cannot be cloned. */
function checkNoProxy(object: object): void {
  if (!mayHoldProxy(object)) return;
  try {
    structuredClone(object);
  } catch (cause) {
    throw new Refusal('NOT_PLAIN', `a value in it cannot be cloned (${quote(String(cause))})`);
  }
}

/** The value of an own property, read without running a getter. */
function plainValue(of: object, key: string, path: string): unknown {
  const property = Object.getOwnPropertyDescriptor(of, key);
  if (property !== undefined && !('value' in property)) {
    throw new Refusal('NOT_PLAIN', `${shown(within(path, key))} has a getter`);
  }
  return property?.value;
}

function freeze(value: unknown): unknown {
  if (typeof value !== 'object' || value === null) return value;
  for (const key of Object.keys(value)) freeze((value as Record<string, unknown>)[key]);
  return Object.freeze(value);
}

function freezeChecked(value: unknown, path: string, depth: number, maxEntries: number): void {
  if (typeof value === 'string') return checkString(value, path);
  if (typeof value === 'number') return checkNumber(value, path);
  if (typeof value !== 'object' || value === null) return;
  checkDepth(depth + 1, path);
  if (Array.isArray(value)) {
    checkCount(value.length, maxEntries, 'items', path);
    for (let i = 0; i < value.length; i++) freezeChecked(value[i], `${path}[${i}]`, depth + 1, maxEntries);
  } else {
    const entries = Object.entries(value);
    checkCount(entries.length, maxEntries, 'keys', path);
    for (const [key, item] of entries) {
      checkKey(key, path);
      freezeChecked(item, within(path, key), depth + 1, maxEntries);
    }
  }
  Object.freeze(value);
}

function checkString(text: string, path: string): void {
  // Check the length first: scanning 50 MB would take seconds.
  const isTooLong = text.length > limits.jsonStringBytes;
  if (!isTooLong && LONE_SURROGATE.test(text)) throw new Refusal('BAD_STRING', `lone surrogate${at(path)}`);
  if (isTooLong || (text.length > limits.jsonStringBytes / 3 && utf8(text).length > limits.jsonStringBytes)) {
    throw new Refusal('BAD_STRING', `${shown(path)} is longer than ${limits.jsonStringBytes} B`);
  }
}

function checkNumber(number: number, path: string): void {
  if (!Number.isFinite(number)) throw new Refusal('BAD_NUMBER', `${shown(path)} is ${number}`);
  if (Number.isInteger(number) && !Number.isSafeInteger(number)) {
    throw new Refusal('BAD_NUMBER', `${shown(path)} is beyond 9007199254740991: use a string`);
  }
}

function checkKey(key: string, path: string): void {
  if (FORBIDDEN.has(key)) throw new Refusal('FORBIDDEN_KEY', `"${key}"${at(path)}`);
  if (LONE_SURROGATE.test(key)) throw new Refusal('BAD_STRING', `lone surrogate in a key${at(path)}`);
}

function checkDepth(depth: number, path: string): void {
  if (depth > limits.jsonDepth) throw new Refusal('TOO_DEEP', `${depth} > ${limits.jsonDepth}${at(path)}`);
}

function checkCount(count: number, max: number, what: string, path: string): void {
  if (count > max) throw new Refusal('TOO_MANY_KEYS', `${count} > ${max} ${what}${at(path)}`);
}

/** Appends a key to the path. A peer chooses the keys, so messages must escape the path with `shown`. */
function within(path: string, key: string): string {
  return path === '' ? key : `${path}.${key}`;
}

function shown(path: string): string {
  return path === '' ? 'the value' : quote(path).slice(1, -1);
}

function at(path: string): string {
  return path === '' ? '' : ` at ${shown(path)}`;
}
