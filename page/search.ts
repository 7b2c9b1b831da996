// Finds the items that contain all words of a search; if there are none, items with similar names.

export interface Searchable {
  /** The displayed name, in lower case. */
  readonly title: string;
  /** All other searchable text, in lower case. */
  readonly text: string;
}

export interface Findings<Item> {
  readonly items: readonly Item[];
  /** Whether the items are only similar, because none contains the words. */
  readonly isAlike: boolean;
}

export const folded = (text: string) => text.normalize('NFC').toLowerCase();

/** The best matches come first. Equal matches keep their order. */
export function search<Item extends Searchable>(items: readonly Item[], query: string): Findings<Item> {
  const words = folded(query).split(/\s+/).filter(Boolean);
  if (words.length === 0) return { items, isAlike: false };
  const found = ranked(items, (item) => sum(words, (word) => rankOf(item, word)));
  if (found.length > 0) return { items: found, isAlike: false };
  const patterns = words.map((word) => ({ word, max: maxErrorsIn(word), places: placesIn(word) }));
  const alike = ranked(items, ({ title }) =>
    sum(patterns, ({ word, max, places }) => {
      const errors = errorsIn(word, title, places);
      return errors <= max ? errors : Number.POSITIVE_INFINITY;
    }),
  );
  return { items: alike, isAlike: true };
}

function ranked<Item>(items: readonly Item[], rank: (item: Item) => number): Item[] {
  return items
    .map((item) => ({ item, rank: rank(item) }))
    .filter(({ rank }) => rank < Number.POSITIVE_INFINITY)
    .sort((a, b) => a.rank - b.rank)
    .map(({ item }) => item);
}

function sum<Part>(parts: readonly Part[], value: (part: Part) => number): number {
  let total = 0;
  for (const part of parts) total += value(part);
  return total;
}

function rankOf({ title, text }: Searchable, word: string): number {
  const at = title.indexOf(word);
  if (at === 0) return title.length === word.length ? 0 : 1;
  if (at > 0) return /[\p{L}\p{N}]/u.test(title[at - 1] as string) ? 3 : 2;
  return text.includes(word) ? 4 : Number.POSITIVE_INFINITY;
}

/** Longest word for the similarity search: one bit of a number per character. */
const LONGEST = 32;

/** Number of errors that a word may have. Negative for words that are too long. */
const maxErrorsIn = (word: string) => (word.length > LONGEST ? -1 : Math.floor(word.length / 3));

/**
 * The smallest edit distance between a word of at most 32 characters and any part of the text. Insertions,
 * deletions, substitutions and transpositions count as one error each. Bit-parallel algorithm of Myers (1999)
 * with the transpositions of Hyyrö (2003): two numbers hold a column of the distance table, so 10,000 titles
 * take a few milliseconds.
 */
export function errorsIn(word: string, text: string, places = placesIn(word)): number {
  const last = 1 << (word.length - 1);
  let [up, down, same, before] = [-1, 0, 0, 0];
  let errors = word.length;
  let fewest = errors;
  for (let i = 0; i < text.length; i++) {
    const here = places[text.charCodeAt(i)] as number;
    same = (((here & up) + up) ^ up) | here | down | (((~same & here) << 1) & before);
    const right = down | ~(same | up);
    const left = same & up;
    if (right & last) errors++;
    else if (left & last) errors--;
    up = (left << 1) | ~(same | (right << 1));
    down = (right << 1) & same;
    before = here;
    if (errors < fewest) fewest = errors;
  }
  return fewest;
}

/** Character code → the positions of that character in the word, one bit each. */
function placesIn(word: string): Int32Array {
  const places = new Int32Array(0x10000);
  for (let i = 0; i < word.length; i++) {
    const code = word.charCodeAt(i);
    places[code] = (places[code] as number) | (1 << i);
  }
  return places;
}
