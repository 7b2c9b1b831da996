// A name resolver for @grpc/grpc-js. The channel balances and repeats calls itself.

import type { Timer } from '../base/contracts/runtime.ts';
import { DisgoverError, shown } from '../base/errors.ts';
import { checkOptionNames } from '../base/option-names.ts';
import { type Endpoint, shareOf } from './endpoint.ts';
import { servingOf } from './endpoints.ts';
import type { Pools } from './pools.ts';

/** The module `@grpc/grpc-js`, from 1.10 on. */
export interface GrpcModule {
  readonly Metadata?: new () => object;
  readonly experimental: { registerResolver(scheme: string, resolver: never): void };
}

export interface GrpcOptions {
  /** Targets are `SCHEME:NAME`. Default `disgover`. */
  readonly scheme?: string;
}

/** The service configuration of a channel. */
type Config = object | null;

/** A function from version 1.14 on. */
type Listener =
  | ((endpoints: object, attributes: object, config: Config, note: string) => void)
  | {
      onSuccessfulResolution(list: object, config: Config, error: null, selector: null, more: object): void;
      onError(status: object): void;
    };

const POLL_MS = 100;
/** After a failed connection, a channel gets the endpoints of all zones for this time. */
const FAR_MS = 10_000;
const UNAVAILABLE = 14;
const DEFAULT_PORT = 443;
/** Entries of the heaviest endpoint in the list of a channel. */
const MAX_COPIES = 20;
const ROUND_ROBIN = { loadBalancingConfig: [{ round_robin: {} }], methodConfig: [] };

export function registerGrpc(pools: Pools, grpc: GrpcModule, options: GrpcOptions): void {
  checkOptionNames('grpc', options, ['scheme']);
  const { scheme = 'disgover' } = options;
  if (typeof grpc?.experimental?.registerResolver !== 'function')
    throw new DisgoverError('BAD_OPTION', 'grpc: expected the module @grpc/grpc-js');
  if (typeof scheme !== 'string' || !/^[a-z][a-z0-9+.-]*$/.test(scheme))
    throw new DisgoverError('BAD_OPTION', `grpc: scheme must be that of a URL, got ${shown(scheme)}`);

  class NameResolver {
    readonly #name: string;
    readonly #listener: Listener;
    readonly #config: Config;
    /** Present from `updateResolution` to `destroy`. An idle channel calls both again and again. */
    #run: { timer?: Timer; last?: string | undefined; farUntil?: number } | undefined;

    constructor({ path }: { path: string }, listener: Listener, channel: Record<string, unknown>) {
      this.#name = path;
      this.#listener = listener;
      // The configuration of a resolver would replace that of the application.
      this.#config = channel['grpc.service_config'] ? null : ROUND_ROBIN;
    }

    static getDefaultAuthority({ path }: { path: string }): string {
      return path;
    }

    /** The channel asks again when a connection has failed. It waits for an answer, also if nothing has changed. */
    updateResolution(): void {
      if (this.#run === undefined) void this.#poll();
      else Object.assign(this.#run, { last: undefined, farUntil: pools.runtime.now() + FAR_MS });
    }

    destroy(): void {
      this.#run?.timer?.cancel();
      this.#run = undefined;
    }

    async #poll(): Promise<void> {
      this.#run ??= {};
      const run = this.#run;
      const isFar = pools.runtime.now() < (run.farUntil ?? 0);
      const found = await pools
        .get(this.#name)
        .then((pool) => listOf(isFar ? servingOf(pool.endpoints) : pool.nearest), String);
      const text = JSON.stringify(found);
      const why = found.length === 0 && text !== run.last ? pools.whyEmpty(this.#name) : undefined;
      if (run !== this.#run) return;
      // The pools do not keep a name without endpoints, so each poll may be several requests to an agent.
      const pauseMs = typeof found === 'string' || found.length === 0 ? 5 * POLL_MS : POLL_MS;
      if (pools.isClosed) this.#run = undefined;
      else run.timer = pools.runtime.setTimer(pauseMs, () => void this.#poll());
      if (text === run.last) return;
      run.last = text;
      this.#report(found);
      // With an empty list alone, the channel lets calls wait without a limit.
      if (why !== undefined) this.#report(String(why));
    }

    /** A text is the message of an error. */
    #report(found: object | string): void {
      const listener = this.#listener;
      const metadata = grpc.Metadata && new grpc.Metadata();
      const error = typeof found === 'string' && { code: UNAVAILABLE, details: found, metadata };
      const config = this.#config;
      if (typeof listener === 'function') {
        const result = error ? { ok: false, error } : { ok: true, value: found };
        listener(result, {}, config && { ok: true, value: config }, `disgover name ${this.#name}`);
      } else if (error) listener.onError(error);
      else listener.onSuccessfulResolution(found as object, config, null, null, {});
    }
  }

  grpc.experimental.registerResolver(scheme, NameResolver as never);
}

/** `round_robin` knows no weights, so an endpoint is listed several times. Its entries share one connection. */
function listOf(endpoints: readonly Endpoint[]): object[] {
  const weights = endpoints.map(shareOf);
  const unit = Math.max(weights.reduce(gcd, 0), weights.reduce((a, b) => Math.max(a, b), 0) / MAX_COPIES);
  return endpoints.flatMap(({ host, port = DEFAULT_PORT, weight }) =>
    Array.from({ length: Math.round(weight / unit) || 1 }, () => ({ addresses: [{ host, port }] })),
  );
}

const gcd = (a: number, b: number): number => (b === 0 ? a : gcd(b, a % b));
