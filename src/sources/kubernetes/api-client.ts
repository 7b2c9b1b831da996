// A client of the Kubernetes API server. It reads documents and watch streams over one connection.

import type { Agent, IncomingMessage } from 'node:http';
import { DisgoverError, type FaultCode, quote } from '../../base/errors.js';
import { abortable, withTimeout } from '../../base/runtime/abort.js';
import { tryJson } from '../../io/files/parse-json.js';
import { agentFor } from '../http/agent.js';
import { get, type HttpContext, type HttpOptions, parseJson, readText } from '../http/request.js';
import type { Access } from './access.js';

/** Enough for about 1,000 slices of 100 endpoints. */
const MAX_LIST_BYTES = 32 * 1_024 * 1_024;
/** One slice has at most 1,000 endpoints. */
const MAX_EVENT_BYTES = 4 * 1_024 * 1_024;
const MAX_STATUS_BYTES = 65_536;
/** Credential plugins call a cloud service, and some wait for a login. */
const CREDENTIALS_MS = 30_000;
/** Long enough for a 403 message, which names the account, the verb and the namespace. */
const MAX_MESSAGE_CHARACTERS = 300;
const ROLE_ADVICE = 'bind a Role with get, list and watch on endpointslices of discovery.k8s.io';

export interface WatchEvent {
  readonly type?: unknown;
  readonly object?: unknown;
}

export class ApiClient {
  readonly #access: Access;
  readonly #context: HttpContext;
  readonly #agent: Agent;

  constructor(access: Access, context: HttpContext) {
    this.#access = access;
    this.#context = context;
    this.#agent = agentFor(access.server, access);
  }

  /** @throws DisgoverError `ERR_SOURCE_*`, `ERR_TLS_FAILED`; `Gone` */
  async get(path: string): Promise<unknown> {
    const url = this.#url(path);
    return parseJson(url, await readText(url, await this.#open(url), MAX_LIST_BYTES, this.#context));
  }

  /** Yields the events of a watch until it ends, breaks or falls silent. @throws as `get`. */
  async *watch(path: string, silenceMs: number): AsyncGenerator<WatchEvent> {
    const { runtime, signal } = this.#context;
    const url = this.#url(path);
    const response = await this.#open(url);
    const listen = () => runtime.setTimer(silenceMs, () => response.destroy());
    let timer = listen();
    try {
      // Bounded by MAX_EVENT_BYTES.
      let line = '';
      response.setEncoding('utf8');
      for await (const text of response) {
        timer.cancel();
        const lines = (line + text).split('\n');
        line = lines.pop() ?? '';
        if (line.length > MAX_EVENT_BYTES) throw tooLong(url);
        for (const one of lines) if (one !== '') yield parseJson(url, one) as WatchEvent;
        timer = listen();
      }
    } catch (error) {
      // A broken connection only ends the watch.
      if (error instanceof DisgoverError || signal.aborted) throw error;
    } finally {
      timer.cancel();
      response.destroy();
    }
  }

  close(): void {
    this.#agent.destroy();
  }

  #url(path: string): URL {
    const { server } = this.#access;
    return new URL(`${server.pathname.replace(/\/$/, '')}${path}`, server);
  }

  async #open(url: URL): Promise<IncomingMessage> {
    const { headers, agent = this.#agent, ...credentials } = await this.#credentials();
    const options = { ...credentials, headers: { ...headers, accept: 'application/json' }, agent };
    const response = await get(url, options, this.#context);
    if (response.statusCode === 200) return response;
    throw await this.#refusal(url, response);
  }

  #credentials(): Promise<HttpOptions> {
    const { runtime, signal } = this.#context;
    const why = `no credentials within ${CREDENTIALS_MS} ms: does the plugin of the kubeconfig wait for a login?`;
    const reason = () => new DisgoverError('SOURCE_DENIED', why);
    return withTimeout({ timers: runtime, ms: CREDENTIALS_MS, signal, reason }, (scope) =>
      abortable(this.#access.credentials(), scope),
    );
  }

  async #refusal(url: URL, response: IncomingMessage): Promise<unknown> {
    const { statusCode = 0 } = response;
    const text = await readText(url, response, MAX_STATUS_BYTES, this.#context).catch(() => '');
    if (statusCode === 410) return new Gone();
    // The body is usually a `Status` object.
    const { message } = Object(tryJson(text)) as { readonly message?: unknown };
    const said = quote(typeof message === 'string' ? message : text, MAX_MESSAGE_CHARACTERS);
    const refusal = (code: FaultCode, why: string) => new DisgoverError(code, `${url.host} ${why}`);
    if (statusCode === 401)
      return refusal('SOURCE_DENIED', `does not accept the token or certificate (401): ${said}`);
    if (statusCode === 403) return refusal('SOURCE_DENIED', `forbids it (403), ${said}: ${ROLE_ADVICE}`);
    if (statusCode === 404) return refusal('K8S_UNSUPPORTED', `has no ${url.pathname} (404)`);
    if (statusCode === 429 || statusCode >= 500)
      return refusal('SOURCE_UNREACHABLE', `is overloaded or failing (${statusCode}): ${said}`);
    return refusal('SOURCE_BAD_ANSWER', `responded with ${statusCode}: ${said}`);
  }
}

/** HTTP 410: the resource version has expired, and the client must list again. */
export class Gone {}

function tooLong(url: URL): DisgoverError {
  return new DisgoverError(
    'SOURCE_BAD_ANSWER',
    `${url.host}: an event of more than ${MAX_EVENT_BYTES} characters`,
  );
}
