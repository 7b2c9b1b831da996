// Parts of the build that the package does not export. tools/internals.ts lists them.

export * from '../../../dist/tools/internals.js';
