import { createRequire } from 'node:module';

/** Resolved through the package name, because the relative path differs between `src` and `dist`. */
export const version: string = createRequire(import.meta.url)('disgover/package.json').version;
