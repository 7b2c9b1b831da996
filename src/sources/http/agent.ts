// The HTTP agent of a source: one keep-alive connection, through a proxy if Node's global agent uses one.

import http, { Agent, type AgentOptions, type ClientRequestArgs } from 'node:http';
import https, { type RequestOptions, Agent as TlsAgent } from 'node:https';
import type { Socket } from 'node:net';
import { type Attempt, connectAny } from '../../io/sockets/connect-any.js';

type OnSocket = (error: Error | null, socket: Socket) => void;

/** Since Node 24, agents accept the proxy variables. */
type ProxyOptions = AgentOptions & { readonly proxyEnv?: unknown };
/** The types of Node 20 lack `options`. */
type AgentWithOptions = Agent & { readonly options: ProxyOptions };

export interface AgentSettings {
  /** Requests with credentials never use a proxy over `http://`, because the proxy could read them. */
  readonly hasCredentials: boolean;
  /** Whether the server is on the local network and must not be reached through a proxy. Default false. */
  readonly isNear?: boolean;
}

const keptAlive = { keepAlive: true, maxSockets: 1 };

/**
 * Honours `NODE_USE_ENV_PROXY`, `--use-env-proxy`, `HTTP_PROXY`, `HTTPS_PROXY` and `NO_PROXY` exactly as
 * `node:http` does. Node 20 ignores them all.
 */
export function agentFor({ protocol }: URL, { hasCredentials, isNear = false }: AgentSettings): Agent {
  const isTls = protocol === 'https:';
  // Read on each call, because `http.setGlobalProxyFromEnv` replaces the global agent.
  const { proxyEnv } = ((isTls ? https : http).globalAgent as AgentWithOptions).options;
  if (proxyEnv === undefined || isNear || (hasCredentials && !isTls))
    return isTls ? new DirectTlsAgent(keptAlive) : new DirectAgent(keptAlive);
  const options: ProxyOptions = { ...keptAlive, proxyEnv };
  return isTls ? new TlsAgent(options) : new Agent(options);
}

/** Whether the agent's requests may go through a proxy. */
export function mayUseProxy(agent: unknown): boolean {
  return agent instanceof Agent && (agent as AgentWithOptions).options.proxyEnv !== undefined;
}

class DirectAgent extends Agent {
  readonly #attempts = new Attempts();

  override createConnection(options: ClientRequestArgs, onSocket?: OnSocket): undefined {
    this.#attempts.begin(options, (to) => super.createConnection(to) as Socket, onSocket);
  }

  override destroy(): void {
    this.#attempts.giveUp();
    super.destroy();
  }
}

class DirectTlsAgent extends TlsAgent {
  readonly #attempts = new Attempts();

  override createConnection(options: RequestOptions, onSocket?: OnSocket): undefined {
    this.#attempts.begin(options, (to) => super.createConnection(to) as Socket, onSocket);
  }

  override destroy(): void {
    this.#attempts.giveUp();
    super.destroy();
  }
}

/** The connections that an agent is opening. */
class Attempts {
  // Bounded by maxSockets.
  readonly #running = new Set<() => void>();

  begin<Options extends ClientRequestArgs>(
    options: Options,
    open: (to: Options & Attempt) => Socket,
    onSocket: OnSocket = () => {},
  ): void {
    const done = (error: Error | null, socket?: Socket) => {
      this.#running.delete(giveUp);
      onSocket(error, socket as Socket);
    };
    const giveUp = connectAny(options.host ?? 'localhost', (attempt) => open({ ...options, ...attempt }), {
      onConnect: (socket) => done(null, socket),
      onFailure: (error) => done(error ?? new Error('the connection was given up')),
    });
    this.#running.add(giveUp);
  }

  giveUp(): void {
    for (const giveUp of this.#running) giveUp();
    this.#running.clear();
  }
}
