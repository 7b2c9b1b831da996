// `fetch` by name, and the interceptor for undici. Both decide which hosts are names.

import { isIP } from 'node:net';
import { DisgoverError, quote, typeName } from '../errors.js';
import { checkOptionNames } from '../option-names.js';
import { Attempts } from './attempts.js';
import { type Dispatch, dispatchByName, type Handler, type HttpRequest } from './dispatch.js';
import type { Pools } from './pools.js';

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
  const url = String(Object(input).url ?? input);
  if (!URL.canParse(url)) throw new DisgoverError('BAD_URL', `expected http://NAME/PATH, got ${quote(url)}`);
  const name = new URL(url).hostname;
  const dispatcher = { dispatch: intercept(pools, send, { key: () => init?.key }, name) };
  try {
    return await fetch(input, { ...init, dispatcher } as unknown as RequestInit);
  } catch (error) {
    const { cause } = Object(error);
    throw error instanceof TypeError && cause instanceof DisgoverError ? cause : error;
  }
}

/** `required`: a host that must have endpoints. A redirect may lead to other hosts. */
function intercept(
  pools: Pools,
  dispatch: Dispatch,
  options: InterceptorOptions,
  required?: string,
): Dispatch {
  const { isName = hasNoDot, key } = options;
  return (request, handler) => {
    const url = new URL(String(request.origin));
    const host = url.hostname;
    const isStrict = host === required;
    const isAddress = host === 'localhost' || host.startsWith('[') || isIP(host) !== 0;
    if (isAddress || !(isStrict || (host !== pools.source.host && !pools.isClosed && isName(host))))
      return dispatch(request, handler);
    const attempts = new Attempts(pools, host, key?.(request));
    void dispatchByName({ url, request, handler, dispatch, attempts, isStrict });
    return true;
  };
}

/** All copies of undici share these symbols. The second one is for the handlers of undici 8. */
function globalDispatcher(handler: Handler): { dispatch: Dispatch } {
  const of = (version: number) => Reflect.get(global, Symbol.for(`undici.globalDispatcher.${version}`));
  return (handler.onRequestStart && of(2)) ?? of(1);
}
