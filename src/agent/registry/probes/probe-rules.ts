// Where a probe may connect. The agent's public types include these, so they use no types of Node.js.

export interface ProbeRules {
  /** Resolves a name to all its addresses. */
  readonly lookup: (
    name: string,
  ) => Promise<readonly { readonly address: string; readonly family: number }[]>;
  /** Why the probe must not connect to an IP address, if it must not. */
  readonly refusalOf: (address: string) => string | undefined;
}
