// Reads an arbiter as the manual writes it: an expression, a module that exports one, or a program that starts a node with one.
// The page's policy allows no modules from text, so `import` and `export` at the start of a line are rewritten.

import type { ArbiterOptions } from 'disgover';
import * as main from 'disgover';
import * as byPrefix from 'disgover/arbiters/by-prefix';
import * as compose from 'disgover/arbiters/compose';
import * as gSet from 'disgover/arbiters/g-set';
import * as lastWriteWins from 'disgover/arbiters/last-write-wins';
import * as signed from 'disgover/arbiters/signed';
import * as union from 'disgover/arbiters/union';
import * as vectorClock from 'disgover/arbiters/vector-clock';
import * as plugin from 'disgover/plugin';

/** Ends a program where it would start its first node. The explorer needs only that node's options. */
class Started {
  readonly options: unknown;

  constructor(options: unknown) {
    this.options = options;
  }
}

const modules: Record<string, object> = {
  disgover: { ...main, Disgover: { start: (options: unknown) => Promise.reject(new Started(options)) } },
  'disgover/arbiters/by-prefix': byPrefix,
  'disgover/arbiters/compose': compose,
  'disgover/arbiters/g-set': gSet,
  'disgover/arbiters/last-write-wins': lastWriteWins,
  'disgover/arbiters/signed': signed,
  'disgover/arbiters/union': union,
  'disgover/arbiters/vector-clock': vectorClock,
  'disgover/plugin': plugin,
  // The explorer's nodes have their own keys and transport.
  'disgover/key-file': { openIdentity() {} },
  'disgover/transports/tcp': { tcp() {} },
};

/** The lines that `new Function` adds. */
const LINES_BEFORE_BODY = 2;
const PARTS = ['arbiter', 'arbiterDefaults', 'arbiterAdmission', 'arbiterParts'];
/** An expression needs no imports. */
const scope = Object.assign(
  { process: { argv: [], env: {} }, require: moduleNamed },
  ...Object.values(modules),
);

function moduleNamed(name: string): object {
  const found = modules[name];
  if (found) return found;
  throw new Error(`the explorer cannot import ${name}. Paste the arbiter itself.`);
}

/** Each call runs the text again, because an arbiter such as `signed()` must not be shared between nodes. */
export async function readPasted(source: string): Promise<ArbiterOptions> {
  const value = await compile(source)().catch((thrown) => {
    if (thrown instanceof Started) return thrown.options;
    throw new Error(`The arbiter does not load: ${thrown}`);
  });
  const exported = typeof value === 'function' ? { arbiter: value } : Object(value);
  const options = typeof exported.arbiter === 'object' ? Object(exported.arbiter) : exported;
  if (typeof options.arbiter !== 'function')
    throw new Error(
      'The arbiter must be a function, (incumbent, candidate) => …, or a module that exports one.',
    );
  return { ...Object.fromEntries(PARTS.map((name) => [name, options[name]])), arbiter: options.arbiter };
}

function compile(source: string): () => Promise<unknown> {
  const withBody = (body: string) =>
    new Function('module', ...Object.keys(scope), `'use strict'; return async () => {${body}\n}`)(
      {},
      ...Object.values(scope),
    );
  try {
    return withBody(`return (${source.replace(/^\s*(?:export\s+)?(?:const\s+\w+\s*=)?|;\s*$/g, '')}\n)`);
  } catch {
    // It is more than one expression.
  }
  try {
    return withBody(bodyOfModule(source));
  } catch (error) {
    throw new Error(`The arbiter does not compile: ${error}${lineOf(error, source)}`);
  }
}

/** A syntax error has no line of its own in all browsers, but the event that reports it has. */
function lineOf(error: unknown, source: string): string {
  let line = 0;
  const read = (event: ErrorEvent) => {
    event.preventDefault();
    line = event.lineno - LINES_BEFORE_BODY;
  };
  addEventListener('error', read, { once: true });
  reportError(error);
  // A missing brace is noticed only after the text.
  return line > 0 ? `, in line ${Math.min(line, source.trimEnd().split('\n').length)}` : '';
}

function bodyOfModule(source: string): string {
  const statements = source
    .replace(
      /^[ \t]*import\s*(?:\*\s*as\s)?([\w\s,{}$]+?)\s*from\s*(['"].+?['"])/gm,
      (_, names: string, path) => `const ${names.replace(/\sas\s/g, ': ')} = require(${path});`,
    )
    .replace(/^[ \t]*export\s+default\b/m, ';module.exports =')
    .replace(
      /^[ \t]*export\s*(\{[^}]*\})/gm,
      (_, names: string) =>
        `;module.named = { ...module.named, ...${names.replace(/(\w+)\s+as\s+(\w+)/g, '$2: $1')} };`,
    )
    .replace(/^[ \t]*export\s/gm, ';');
  const declared = PARTS.map((name) => `${name}: typeof ${name} === 'undefined' ? undefined : ${name}`);
  return `${statements}\n;return module.exports ?? { ${declared}, ...module.named };`;
}
