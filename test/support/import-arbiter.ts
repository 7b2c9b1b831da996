import type { ArbiterOptions } from '../../src/index.js';

/** Loads the text of a module that exports an arbiter. Its imports of built-in arbiters go to the sources. */
export async function importArbiter(source: string): Promise<ArbiterOptions> {
  const linked = source.replace(/'disgover\/(arbiters\/.+)'/g, (_, path) =>
    JSON.stringify(new URL(`../../${path}.ts`, import.meta.url)),
  );
  const exported = await import(`data:text/javascript,${encodeURIComponent(linked)}`);
  return { ...(exported.default ?? exported) };
}
