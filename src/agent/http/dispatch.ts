// Runs the route of a request. Hono's own adaptor for Node.js is fast only if it replaces the global `Request`
// and `Response`, and these belong to the program that embeds the agent.

import type { IncomingMessage, ServerResponse } from 'node:http';
import type { Hono } from 'hono';
import type { Logger } from '../../base/contracts/logger.js';
import { failure } from './answer.js';
import { send } from './reply.js';

/** The `env` of a route's context. */
export interface HttpBindings {
  readonly incoming: IncomingMessage;
  readonly outgoing: ServerResponse;
}

/** Returns a promise while the route runs. */
export function dispatch(
  app: Hono,
  incoming: IncomingMessage,
  outgoing: ServerResponse,
  log: Logger,
): Promise<void> | undefined {
  const answer = (response: Response) => send(response, outgoing);
  const fail = (error: unknown) => {
    const response = failure(error, { log });
    if (outgoing.headersSent) outgoing.destroy();
    else answer(response);
  };
  try {
    const response = app.fetch(requestOf(incoming), { incoming, outgoing });
    return (response instanceof Promise ? response.then(answer) : answer(response))?.catch(fail);
  } catch (error) {
    fail(error);
    return undefined;
  }
}

/** The part of a `Request` that Hono reads. The path is not normalized, so routes see what the guard saw. */
function requestOf({ method, url = '', headers }: IncomingMessage): Request {
  const target = url.startsWith('/') ? url : url.replace(/^(?:https?:\/\/[^/?]*)?\/?/i, '/');
  return {
    // Node.js leaves out the body of the answer to HEAD.
    method: method === 'HEAD' ? 'GET' : method,
    url: `http://agent${target}`,
    headers: { get: (name: string) => headers[name.toLowerCase()] ?? null },
  } as Request;
}
