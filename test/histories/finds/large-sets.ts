// Sets whose merge is larger than a contact may be. To the model, a whole batch of members is one value.

/** The values from here on stand for batches, and smaller ones for single members. */
export const FIRST_BATCH = 10_000;
/** A host's own part has room for one batch. Three pass 3 KiB, and five pass 256 keys. */
const BATCH_SIZE = 52;
/** 780 members in 19 KiB of JSON, so the set is never full. */
export const MAX_BATCHES = 15;

export const isBatch = (value: number) => value >= FIRST_BATCH;

export function membersOf(value: number): Record<string, string> {
  if (!isBatch(value)) return { [value]: '' };
  return Object.fromEntries(
    Array.from({ length: BATCH_SIZE }, (_, i) => [`${value}-${10 + i}`, `127.2.0.${100 + i}`]),
  );
}

/** A batch that lacks some of its members gives its negative value. */
export function valuesIn(members: Readonly<Record<string, unknown>>): number[] {
  const values = new Set(Object.keys(members).map((key) => Number.parseInt(key, 10)));
  const isWhole = (value: number) =>
    Object.entries(membersOf(value)).every(([key, text]) => members[key] === text);
  return [...values].map((value) => (isWhole(value) ? value : -value));
}
