// Cleans up addresses that were pasted into configuration files or environment variables.

const around = /^[\s\uFEFF"'`“”‘’]+|[\s,;"'`“”‘’]+$/g;
const scheme = /^[a-z][a-z0-9+.-]*(?=:)/i;

/** Strips surrounding spaces, quotes and separators, and lower-cases the scheme. */
export function addressText(written: string): string {
  return written.replace(around, '').replace(scheme, (found) => found.toLowerCase());
}
