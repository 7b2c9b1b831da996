// Browsers cannot detect a Proxy.

export function mayHoldProxy(_object: object): boolean {
  return true;
}
