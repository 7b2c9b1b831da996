// Compares what the application wrote with a registration, to which the node and the arbiter have added.

import { isSameJson } from '../../../base/wire/json.js';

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

/** Compares two JSON values. An absent one equals `null`. */
export function isSame(a: unknown, b: unknown): boolean {
  return isSameJson(a ?? null, b ?? null);
}

function isObject(value: unknown): value is Fields {
  return typeof value === 'object' && value !== null && !Array.isArray(value);
}
