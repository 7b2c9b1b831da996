// Finds the line of each value in a TOML text. The TOML parser does not report lines.

import { parse } from 'smol-toml';

const blank = /(?:[ \t\n]|#[^\n]*)*/y;
const string = /"""(?:\\[\s\S]|[^\\])*?"{3,5}|'''[\s\S]*?'{3,5}|"(?:\\.|[^"\\\n])*"|'[^'\n]*'/y;
const bare = /[^\s,\]}#=.[{"']+/y;
const bareValue = /[^\n,\]}#]*/y;

/** Line numbers by path: `http.listen`, `seeds[1]`, `tags.zone`. `toml` must be valid, with `\n` ends. */
export function linesOfToml(toml: string): ReadonlyMap<string, number> {
  return new Lines(toml).read();
}

class Lines {
  readonly #toml: string;
  readonly #lines = new Map<string, number>();
  /** The index of the last table of each list of tables. */
  readonly #items = new Map<string, number>();
  #at = 0;
  /** The line at `#countedTo`. */
  #lineNumber = 1;
  #countedTo = 0;

  constructor(toml: string) {
    this.#toml = toml;
  }

  read(): ReadonlyMap<string, number> {
    let table = '';
    this.#take(blank);
    while (this.#at < this.#toml.length) {
      const before = this.#at;
      if (this.#skip('[')) {
        table = this.#key('', this.#skip('['));
        this.#skip(']');
        this.#skip(']');
      } else {
        this.#pair(table);
      }
      this.#take(blank);
      // Invalid TOML. Without this, the loop would not end.
      if (this.#at === before) break;
    }
    return this.#lines;
  }

  #pair(table: string): void {
    const path = this.#key(table);
    this.#skip('=');
    this.#value(path);
  }

  /** Reads `a."b".c` and records the line of each part. `isItem`: it begins the next table of `[[a."b".c]]`. */
  #key(table: string, isItem = false): string {
    let path = table;
    do {
      if (this.#items.has(path)) path = `${path}[${this.#items.get(path)}]`;
      this.#take(blank);
      const line = this.#line();
      const written = this.#take(string) || this.#take(bare);
      const part = /^["']/.test(written) ? String(parse(`key = ${written}`).key) : written;
      path = path === '' ? part : `${path}.${part}`;
      if (!this.#lines.has(path)) this.#lines.set(path, line);
      this.#take(blank);
    } while (this.#skip('.'));
    if (!isItem) return path;
    const index = (this.#items.get(path) ?? -1) + 1;
    this.#items.set(path, index);
    this.#lines.set(`${path}[${index}]`, this.#line());
    return `${path}[${index}]`;
  }

  #value(path: string): void {
    this.#take(blank);
    if (this.#skip('[')) {
      for (let i = 0; !this.#isEnd(']'); i++) {
        this.#lines.set(`${path}[${i}]`, this.#line());
        this.#value(`${path}[${i}]`);
      }
    } else if (this.#skip('{')) {
      while (!this.#isEnd('}')) this.#pair(path);
    } else if (this.#take(string) === '') {
      this.#take(bareValue);
    }
  }

  /** Whether the list or inline table ends here. Skips a comma. */
  #isEnd(closing: string): boolean {
    this.#take(blank);
    this.#skip(',');
    this.#take(blank);
    return this.#skip(closing) || this.#at >= this.#toml.length;
  }

  #line(): number {
    for (; this.#countedTo < this.#at; this.#countedTo++)
      if (this.#toml[this.#countedTo] === '\n') this.#lineNumber++;
    return this.#lineNumber;
  }

  #skip(character: string): boolean {
    const isThere = this.#toml[this.#at] === character;
    if (isThere) this.#at++;
    return isThere;
  }

  #take(token: RegExp): string {
    token.lastIndex = this.#at;
    const [taken = ''] = token.exec(this.#toml) ?? [];
    this.#at += taken.length;
    return taken;
  }
}
