// The package path `disgover/agent`.
//
// The comments of this folder use the terms of the glossary in docs/start/concepts.md, and those of the cluster,
// which ../cluster/index.ts lists. For records, see registry/record.ts.

export { startAgent } from './agent.js';
export type { DnsAddress, DnsOptions } from './dns/options.js';
export { parseTokens, type Scope, type Token } from './http/guards/tokens.js';
export type { HttpLimits, HttpOptions } from './http/options.js';
export type { Agent, AgentOptions } from './interface.js';
export type { DeclaredService } from './registry/declared.js';
