// `fetch` by name, and the interceptor for undici. Both decide which hosts are names.

import { isIP } from 'node:net';
import { DisgoverError, quote, typeName } from '../base/errors.js';
import { checkOptionNames } from '../base/option-names.js';
import { Attempts } from './attempts.js';
import { type Dispatch, dispatchByName, ENDPOINT, type HttpRequest } from './dispatch.js';
import type { Pools } from './pools.js';
import { type Handler, isOfUndici8 } from './watcher.js';

export interface InterceptorOptions {
  /** Which hosts are looked up. Default: those without a dot. Other requests go on unchanged. */
  readonly isName?: (host: string) => boolean;
  /** Requests with the same key go to the same instance. */
  readonly key?: (request: HttpRequest) => string | undefined;
}

/** For `dispatcher.compose` of undici 6, 7 and 8. */
export type Interceptor = <Send extends (request: never, handler: never) => boolean>(dispatch: Send) => Send;

/** The global `fetch` with the option `key`. */
export type FetchByName = (
  input: Parameters<typeof fetch>[0],
  init?: RequestInit & { readonly key?: string },
) => Promise<Response>;

// All copies of undici keep the global dispatcher under these symbols.
const DISPATCHER = Symbol.for('undici.globalDispatcher.1');
const DISPATCHER_8 = Symbol.for('undici.globalDispatcher.2');

const hasNoDot = (host: string) => !host.includes('.');

export function interceptor(pools: Pools, options: InterceptorOptions): Interceptor {
  checkOptionNames('interceptor', options, ['isName', 'key']);
  for (const [name, value] of Object.entries(options))
    if (value !== undefined && typeof value !== 'function')
      throw new DisgoverError(
        'BAD_OPTION',
        `interceptor: ${name} must be a function, got ${typeName(value)}`,
      );
  return ((dispatch: Dispatch) => intercept(pools, dispatch, options)) as unknown as Interceptor;
}

export async function fetchByName(
  pools: Pools,
  input: Parameters<FetchByName>[0],
  init: Parameters<FetchByName>[1],
): Promise<Response> {
  const given = init?.dispatcher as unknown as { dispatch: Dispatch } | undefined;
  const send: Dispatch = (request, handler) =>
    (given ?? globalDispatcher(handler)).dispatch(request, handler);
  const url = urlOf(typeof input === 'object' && 'url' in input ? input.url : input);
  const dispatcher = {
    dispatch: intercept(pools, send, { key: () => init?.key, signal: init?.signal }, url),
  };
  try {
    return await fetch(input, { ...init, dispatcher } as unknown as RequestInit);
  } catch (error) {
    const { cause } = Object(error);
    throw error instanceof TypeError && cause instanceof DisgoverError ? cause : error;
  }
}

/** `required`: a URL whose host must have endpoints. A redirect may lead to other hosts. */
function intercept(
  pools: Pools,
  dispatch: Dispatch,
  options: InterceptorOptions & { readonly signal?: unknown },
  required?: URL,
): Dispatch {
  const { isName = hasNoDot, key } = options;
  return (request, handler) => {
    if (Reflect.get(request, ENDPOINT) === request.origin) return dispatch(request, handler);
    const url = required && request.origin === required.origin ? required : new URL(String(request.origin));
    const host = url.hostname;
    const isStrict = host === required?.hostname;
    const isAddress = host === 'localhost' || host.startsWith('[') || isIP(host) !== 0;
    if (isAddress || !(isStrict || (host !== pools.source.host && !pools.isClosed && isName(host))))
      return dispatch(request, handler);
    const attempts = new Attempts(pools, host, key?.(request), !isStrict);
    void dispatchByName({
      url,
      request,
      handler,
      dispatch,
      attempts,
      isStrict,
      signal: options.signal ?? request.signal,
    });
    return true;
  };
}

function urlOf(input: string | URL): URL {
  try {
    return new URL(input);
  } catch {
    throw new DisgoverError('BAD_URL', `expected http://NAME/PATH, got ${quote(String(input))}`);
  }
}

function globalDispatcher(handler: Handler): { dispatch: Dispatch } {
  return (isOfUndici8(handler) && Reflect.get(global, DISPATCHER_8)) || Reflect.get(global, DISPATCHER);
}
