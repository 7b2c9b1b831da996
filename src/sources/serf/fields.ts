// Reads the fields of decoded Serf messages, which are not validated yet.

export function fieldOf(value: unknown, key: string): unknown {
  return Object(value)[key];
}

export function textOf(value: unknown, key: string): string | undefined {
  const bytes = fieldOf(value, key);
  return bytes instanceof Uint8Array ? Buffer.from(bytes).toString() : undefined;
}
