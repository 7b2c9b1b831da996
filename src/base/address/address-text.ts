// Addresses as they come out of configuration files, variables and spreadsheets.

const around = /^[\s\uFEFF"'`“”‘’]+|[\s,;"'`“”‘’]+$/g;
const scheme = /^[a-z][a-z0-9+.-]*(?=:)/i;

/** Without blanks, quotes and separators around it, and with its scheme in lower case. */
export function addressText(written: string): string {
  return written.replace(around, '').replace(scheme, (found) => found.toLowerCase());
}
