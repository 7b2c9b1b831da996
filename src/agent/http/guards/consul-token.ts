// Consul's clients may send their token in the query of the URL.

import type { IncomingMessage } from 'node:http';

/** The paths of Consul's API, also those that the agent only refuses. `/v1/health` itself is the agent's. */
export const CONSUL_PATH =
  /^\/v1\/(?:(?:agent|catalog|health|status)\/|(?:acl|config|connect|coordinate|discovery-chain|event|kv|operator|query|session|snapshot|txn)(?:[/?]|$))/;

/**
 * Moves `?token=` from a URL of Consul's API to the headers, so that no route can show it. As in Consul, it
 * overrides a token in the headers, and an empty one counts as none.
 */
export function moveConsulToken(incoming: IncomingMessage): void {
  const { url = '', headers } = incoming;
  const at = url.indexOf('?');
  if (at < 0 || !url.includes('token', at) || !CONSUL_PATH.test(url)) return;
  const query = new URLSearchParams(url.slice(at + 1));
  const token = query.get('token');
  if (token === null) return;
  query.delete('token');
  incoming.url = `${url.slice(0, at)}?${query}`;
  if (token === '') return;
  headers.authorization = undefined;
  // Tokens have no blanks, so a blank comes from an unencoded `+`.
  headers['x-consul-token'] = token.replaceAll(' ', '+');
}
