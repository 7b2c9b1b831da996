// Contacts as plain JSON objects, before they are registered.

export type Fields = Readonly<Record<string, unknown>>;

export function isObject(value: unknown): value is Fields {
  return typeof value === 'object' && value !== null && !Array.isArray(value);
}

/** Returns a copy with the value at the path. Missing objects on the way are created. */
export function withValue(fields: Fields, [key = '', ...rest]: readonly string[], value: unknown): Fields {
  if (rest.length === 0) return { ...fields, [key]: value };
  const inner = fields[key];
  return { ...fields, [key]: withValue(isObject(inner) ? inner : {}, rest, value) };
}

export function valueAt(fields: Fields, path: readonly string[]): unknown {
  return path.reduce<unknown>((outer, key) => (isObject(outer) ? outer[key] : undefined), fields);
}
