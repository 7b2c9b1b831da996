// biome-ignore-all lint/suspicious/noTsIgnore: the imports fail only in projects that lack the types of Node.js

/** @ts-ignore The declarations must also compile in a project for browsers. */
import type * as http from 'node:http';
/** @ts-ignore As above. */
import type * as https from 'node:https';

export type HttpAgent = http.Agent;
export type HttpsAgent = https.Agent;

interface NameOptions {
  /** Which hosts are looked up. Default: those without a dot. Other requests go on unchanged. */
  readonly isName?: (host: string) => boolean;
  /** Requests with the same key go to the same instance. The option `key` is the private key of TLS. */
  readonly keyOf?: (request: http.ClientRequest) => string | undefined;
  /** The time to connect to one endpoint. Default 2000. */
  readonly connectTimeoutMs?: number;
}

/** Also the options of Node's agents. Those of TLS apply to endpoints with a secure scheme, such as `https`. */
export type HttpAgentOptions = HttpsAgentOptions;
export type HttpsAgentOptions = NameOptions & https.AgentOptions;
