// Compares what the application wrote with a registration, to which the node and the arbiter have added.

import { read } from '../../../base/arbiter/unions.ts';
import type { Contact } from '../../../base/contracts/contact.ts';
import { quote } from '../../../base/errors.ts';
import { isSameJson } from '../../../base/wire/json.ts';

type Fields = Readonly<Record<string, unknown>>;

/**
 * Whether `registered` differs from `written` only in what the node fills in, such as a version.
 * @param filled `written`, after the node has completed it.
 */
export function differsOnlyInDefaults(written: unknown, filled: unknown, registered: unknown): boolean {
  if (written === undefined && filled !== undefined) return true;
  if (!isObject(written) || !isObject(filled) || !isObject(registered)) return isSame(filled, registered);
  return Object.keys({ ...filled, ...registered }).every((key) =>
    differsOnlyInDefaults(written[key], filled[key], registered[key]),
  );
}

/** Whether `whole` has all properties and array elements of `part`, at any depth. */
export function contains(whole: unknown, part: unknown): boolean {
  if (Array.isArray(whole) && Array.isArray(part))
    return part.every((element) => whole.some((other) => isSameJson(other, element)));
  if (isObject(whole) && isObject(part))
    return Object.keys(part).every((key) => contains(whole[key], part[key]));
  return isSame(whole, part);
}

/**
 * Names an element of `part` that a set has ignored: the merge lacks it, and has changed nothing in its place.
 * @param paths The dotted paths of the collections.
 * @param isAtomic Whether a key's value is taken or left as a whole. Otherwise the set may have merged more into it.
 */
export function ignoredElementOf(
  part: Contact,
  [set, merged]: readonly [Contact, Contact],
  paths: readonly string[],
  isAtomic: boolean,
): string | undefined {
  const has = isAtomic ? isSame : contains;
  for (const path of paths) {
    const [given, before, after] = [part, set, merged].map((contact) => read(contact, path.split('.')));
    if (Array.isArray(given) && isSame(before, after) && !contains(Array.isArray(after) ? after : [], given))
      return `an item of ${path}`;
    // Without a path, other fields cannot be told from elements.
    if (!isObject(given) || (path === 'data' && !isSame(before, after))) continue;
    const [had, kept] = [Object(before), Object(after)];
    const key = Object.keys(given).find((key) => !has(kept[key], given[key]) && isSame(had[key], kept[key]));
    if (key !== undefined) return `the value of ${quote(key)} in ${path}`;
  }
  return undefined;
}

/** Compares two JSON values. An absent one equals `null`. */
export function isSame(a: unknown, b: unknown): boolean {
  return isSameJson(a ?? null, b ?? null);
}

function isObject(value: unknown): value is Fields {
  return typeof value === 'object' && value !== null && !Array.isArray(value);
}
