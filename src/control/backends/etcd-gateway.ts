// Calls etcd with JSON over HTTP, at its client port. If a server does not answer within half a second, the next one is asked as well, and the first
// answer counts.

import type { Runtime } from '../../contracts/runtime.js';
import { DisgoverError, quote, quoteThrown } from '../../errors.js';
import { type Abortable, AbortScope, abortable, onAbort } from '../../runtime/abort.js';
import { sleep } from '../../runtime/sleep.js';

/** Time until the next server is asked. When etcd's leader dies, it has a new one within 1 to 2 s. */
const NEXT_MS = 500;
const GIVE_UP_MS = 3_000;
/** Pause after all servers have failed. */
const PAUSE_MS = 100;
/** Time limit for the answer of a single server, or for the start of a stream. */
const ANSWER_MS = 1_000;

/** gRPC codes in etcd's answers. */
export const NOT_FOUND = 5;
const INVALID = 3;
const DENIED = 7;
const UNAUTHENTICATED = 16;

/** A server has answered with an error. */
export class EtcdRefusal extends Error {
  readonly code: number;

  constructor(code: number, message: string) {
    super(message);
    this.code = code;
  }
}

export class EtcdGateway {
  readonly #endpoints: readonly string[];
  readonly #runtime: Runtime;
  // One for each pending request.
  readonly #requests = new Set<AbortController>();
  #isClosed = false;
  /** Index of the server to ask next: the last one that has answered, or the one after the last failure. */
  #at = 0;

  /** `endpoints`: at least one URL, such as `http://10.0.0.1:2379`. */
  constructor(endpoints: readonly string[], runtime: Runtime) {
    this.#endpoints = endpoints;
    this.#runtime = runtime;
  }

  get endpoints(): readonly string[] {
    return this.#endpoints;
  }

  /** The server to ask next. */
  get endpoint(): string {
    return this.#endpoints[this.#at] as string;
  }

  get isClosed(): boolean {
    return this.#isClosed;
  }

  /**
   * Asks the servers in turn until one answers. `bodyOf` makes the body of each attempt, numbered from 1. Earlier attempts may still take effect.
   * @throws EtcdRefusal, or DisgoverError `ERR_CONTROL_UNAVAILABLE`, `ERR_CONTROL_DENIED`, `ERR_CLOSED`.
   */
  async call<Answer>(path: string, bodyOf: (attempt: number) => object): Promise<Answer> {
    const giveUpAt = this.#runtime.now() + GIVE_UP_MS;
    const stop = new AbortScope();
    // Bounded by the time limit and the pauses.
    const attempts = new Set<Promise<Outcome<Answer>>>();
    let fault: unknown = new Error(`no answer within ${GIVE_UP_MS} ms`);
    try {
      for (let count = 1; this.#runtime.now() < giveUpAt && !this.#isClosed; count++) {
        const { endpoint } = this;
        const attempt = this.#attempt<Answer>(endpoint, path, bodyOf(count), stop);
        attempts.add(attempt);
        const outcome = await this.#firstOf(attempts, Math.min(NEXT_MS, giveUpAt - this.#runtime.now()));
        if (outcome?.answer !== undefined) return outcome.answer;
        if (outcome !== undefined) ({ fault } = outcome);
        this.pass(endpoint);
        if (outcome !== undefined && count % this.#endpoints.length === 0)
          await sleep(this.#runtime, PAUSE_MS);
      }
    } finally {
      stop.abort(undefined);
    }
    if (this.#isClosed) throw new DisgoverError('CLOSED', 'the back end of the control plane is closed');
    throw new DisgoverError('CONTROL_UNAVAILABLE', `${this.#endpoints.join()}: ${reasonOf(fault)}`, {
      cause: fault,
    });
  }

  /** Switches to the next server if this one is in use. */
  pass(endpoint: string): void {
    if (this.endpoint === endpoint) this.#at = (this.#at + 1) % this.#endpoints.length;
  }

  /** Asks one server, once. */
  async ask<Answer>(endpoint: string, path: string, body: object): Promise<Answer> {
    const stop = new AbortScope();
    const timer = this.#runtime.setTimer(ANSWER_MS, () => stop.abort(undefined));
    try {
      return await this.#ask<Answer>(endpoint, path, body, stop);
    } finally {
      timer.cancel();
    }
  }

  /** Yields the values of a streamed answer until the signal aborts. */
  async *stream<Value>(
    endpoint: string,
    path: string,
    body: object,
    signal: Abortable,
  ): AsyncGenerator<Value, void, undefined> {
    const request = this.#open(signal);
    const timer = this.#runtime.setTimer(ANSWER_MS, request.abort);
    let reader: ReadableStreamDefaultReader<Uint8Array> | undefined;
    // If a fetch is aborted after its response object was garbage-collected, the body's reader is not notified. So it is cancelled here.
    const onEnd = () => reader?.cancel().catch(() => {});
    request.signal.addEventListener('abort', onEnd);
    try {
      const { body: bytes } = await this.#post(endpoint, path, body, request.signal);
      reader = bytes?.getReader();
      const decoder = new TextDecoder();
      let rest = '';
      while (!request.signal.aborted) {
        const { value } = (await reader?.read()) ?? {};
        if (value === undefined) return;
        timer.cancel();
        const lines = (rest + decoder.decode(value, { stream: true })).split('\n');
        rest = lines.pop() ?? '';
        for (const line of lines) if (line !== '') yield JSON.parse(line);
      }
    } finally {
      timer.cancel();
      request.abort();
    }
  }

  close(): void {
    this.#isClosed = true;
    for (const request of this.#requests) request.abort();
  }

  /** One attempt at one server. Never rejects, so that it can be abandoned. */
  async #attempt<Answer>(
    endpoint: string,
    path: string,
    body: object,
    stop: Abortable,
  ): Promise<Outcome<Answer>> {
    try {
      return { answer: await this.#ask<Answer>(endpoint, path, body, stop) };
    } catch (fault) {
      return { fault };
    }
  }

  /** The outcome of the first attempt that ends; undefined if none ends in time. @throws errors that another attempt cannot change. */
  async #firstOf<Answer>(
    attempts: Set<Promise<Outcome<Answer>>>,
    ms: number,
  ): Promise<Outcome<Answer> | undefined> {
    const isOver = new AbortScope();
    const first = await Promise.race([
      sleep(this.#runtime, ms, isOver).then(() => undefined),
      ...Array.from(attempts, async (attempt) => ({ attempt, outcome: await attempt })),
    ]);
    isOver.abort(undefined);
    if (first === undefined) return undefined;
    attempts.delete(first.attempt);
    const { fault } = first.outcome;
    if (fault instanceof EtcdRefusal) throwWhereFinal(fault);
    return first.outcome;
  }

  async #ask<Answer>(endpoint: string, path: string, body: object, stop: Abortable): Promise<Answer> {
    const request = this.#open(stop);
    try {
      const response = await this.#post(endpoint, path, body, request.signal);
      return answerIn(await abortable(response.text(), stop), response.ok) as Answer;
    } finally {
      request.abort();
    }
  }

  #post(endpoint: string, path: string, body: object, signal: AbortSignal): Promise<Response> {
    // With `redirect: 'error'`, Node.js 20 forgets the signal at the next garbage collection.
    const options = { method: 'POST', body: JSON.stringify(body), redirect: 'manual', signal } as const;
    return fetch(`${endpoint}/v3/${path}`, options);
  }

  /** Creates a request that is aborted by `stop` and by `close`. */
  #open(stop: Abortable): { readonly signal: AbortSignal; readonly abort: () => void } {
    const request = new AbortController();
    this.#requests.add(request);
    const abort = () => {
      removeAbort();
      this.#requests.delete(request);
      request.abort();
    };
    let removeAbort = () => {};
    removeAbort = onAbort(stop, abort);
    if (this.#isClosed) abort();
    return { signal: request.signal, abort };
  }
}

interface Outcome<Answer> {
  readonly answer?: Answer;
  readonly fault?: unknown;
}

function answerIn(text: string, isOk: boolean): unknown {
  let answer: unknown;
  try {
    // Streamed answers have one JSON value per line. This answer has only one.
    answer = JSON.parse(text);
  } catch {
    throw new Error(`this is no etcd: it answers ${quote(text)}`);
  }
  const { error, code, message } = answer as { error?: unknown; code?: number; message?: string };
  if (isOk && error === undefined) return answer;
  throw new EtcdRefusal(Number(code), quote(message ?? String(error), 200));
}

/** @throws errors that another server or a later attempt would answer in the same way. */
function throwWhereFinal(refusal: EtcdRefusal): void {
  const { code, message } = refusal;
  if (code === DENIED || code === UNAUTHENTICATED)
    throw new DisgoverError('CONTROL_DENIED', message, { cause: refusal });
  if (code === NOT_FOUND || code === INVALID) throw refusal;
}

/** The reason of a failed `fetch` is in the error's `cause`. */
function reasonOf(fault: unknown): string {
  const { cause, message } = fault as Error;
  return cause instanceof Error
    ? cause.message || String((cause as { code?: unknown }).code)
    : (message ?? quoteThrown(fault));
}
