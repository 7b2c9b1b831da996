// One request, as its route sees it.

import type { IncomingMessage, ServerResponse } from 'node:http';
import type { Context } from 'hono';
import { DisgoverError } from '../../base/errors.js';
import { type ContactId, contactIdOf } from '../../base/id/contact-id.js';
import type { ContactInput } from '../../index.js';
import { bytesOf, readObject } from './body.js';
import type { HttpBindings } from './dispatch.js';
import { callerOf } from './guards/guard.js';
import type { Caller } from './guards/tokens.js';
import { type Parameters, readQuery, type Values } from './query.js';

/** One reason for all requests, because each new error costs a stack trace. */
const GONE = new DisgoverError('CLOSED', 'the client has disconnected');

export class Call<Query extends Parameters = Parameters> {
  /** @throws DisgoverError `ERR_UNKNOWN_QUERY`, `ERR_BAD_QUERY`. */
  readonly query: Values<Query>;
  readonly #context: Context<{ Bindings: HttpBindings }>;

  constructor(context: Context<{ Bindings: HttpBindings }>, query: Query | undefined) {
    this.#context = context;
    this.query = readQuery(context.env.incoming.url ?? '', query ?? ({} as Query));
  }

  /** The parameter `:name` of the path, decoded. Empty if the path has none. */
  get name(): string {
    return this.#context.req.param('name') ?? '';
  }

  /** The id in the path, or the id of the name in the path. @throws DisgoverError `ERR_BAD_ID`. */
  get id(): ContactId {
    const { name } = this;
    return contactIdOf(name === '' ? this.#context.req.param('id') : { name });
  }

  /** The parameter `:id` of the path, decoded and not checked. */
  get idText(): string {
    return this.#context.req.param('id') ?? '';
  }

  /** `name`: in lower case. */
  header(name: string): string | undefined {
    const value = this.#context.env.incoming.headers[name];
    return Array.isArray(value) ? value.join(', ') : value;
  }

  get method(): string | undefined {
    return this.#context.env.incoming.method;
  }

  get caller(): Caller {
    return callerOf(this.#context.env.incoming);
  }

  /** The address that the request comes from. */
  get client(): string | undefined {
    return this.#context.env.incoming.socket.remoteAddress;
  }

  /** Checks the token's right to register this entity. @throws DisgoverError `ERR_FORBIDDEN`. */
  checkMayRegister(entity: Pick<ContactInput, 'id'> & { readonly service?: unknown }): void {
    const refusal = this.caller.refusalOf(entity);
    if (refusal !== undefined) throw DisgoverError.from(refusal);
  }

  /** @throws DisgoverError `ERR_FORBIDDEN`. */
  checkIsAdmin(): void {
    if (!this.caller.mayDecide) throw new DisgoverError('FORBIDDEN', 'needs admin');
  }

  /** The JSON object of the body. @throws as `readObject`. */
  body(): Readonly<Record<string, unknown>> {
    return readObject(bytesOf(this.#context.env.incoming));
  }

  get incoming(): IncomingMessage {
    return this.#context.env.incoming;
  }

  /** For streams, which are written piece by piece. */
  get outgoing(): ServerResponse {
    return this.#context.env.outgoing;
  }

  /** Aborts when the client disconnects. */
  get signal(): AbortSignal {
    const { outgoing } = this;
    const stop = new AbortController();
    outgoing.once('close', () => stop.abort(GONE));
    return stop.signal;
  }
}
