// Finds the line of each value in a TOML text. `smol-toml`, which reads the values, does not report lines.

import { type AST, ParseError, parseTOML } from 'toml-eslint-parser';

/** Line numbers by path: `http.listen`, `seeds[1]`, `tags.zone`. Empty if this parser refuses the text. */
export function linesOfToml(toml: string): ReadonlyMap<string, number> {
  const lines = new Map<string, number>();
  /** Records the line of each new part of a path, and returns the whole path. */
  const extend = (start: string, parts: readonly (string | number)[], { loc }: AST.TOMLNode): string => {
    let path = start;
    for (const part of parts) {
      if (typeof part === 'number') path += `[${part}]`;
      else path += path === '' ? part : `.${part}`;
      if (!lines.has(path)) lines.set(path, loc.start.line);
    }
    return path;
  };
  const visit = (node: AST.TOMLNode, path: string): void => {
    if (node.type === 'TOMLKeyValue') {
      const parts = node.key.keys.map((key) => (key.type === 'TOMLBare' ? key.name : key.value));
      visit(node.value, extend(path, parts, node));
    } else if (node.type === 'TOMLArray') {
      for (const [index, item] of node.elements.entries()) visit(item, extend(path, [index], item));
    } else if ('body' in node) {
      const table = node.type === 'TOMLTable' ? extend('', node.resolvedKey, node) : path;
      for (const child of node.body) visit(child, table);
    }
  };
  try {
    visit(parseTOML(toml, { tomlVersion: '1.1' }), '');
  } catch (error) {
    if (!(error instanceof ParseError)) throw error;
  }
  return lines;
}
