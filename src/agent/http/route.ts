// The description of one HTTP route: parameters, answers and function. The OpenAPI document is generated from
// the same description.

import type { Call } from './call.js';
import type { HttpParts } from './parts.js';
import type { Parameters } from './query.js';
import type { Reply } from './reply.js';
import type { Schema } from './schemas.js';

export interface Answer {
  readonly description: string;
  /** Schema of the JSON body. Absent: the answer has no body. */
  readonly schema?: Schema;
  /** Headers by name, with their descriptions. */
  readonly headers?: Readonly<Record<string, string>>;
  /** Content types in addition to `application/json`. */
  readonly otherTypes?: readonly string[];
}

export interface Route<Query extends Parameters = Parameters> {
  readonly method: 'GET' | 'POST' | 'PUT' | 'DELETE';
  /** `:name` marks a parameter. */
  readonly path: string;
  /** One sentence. */
  readonly summary: string;
  /** Schema of the parameter in the path. Default: an id for `:id`, otherwise a text. */
  readonly parameter?: Schema;
  readonly query?: Query;
  /** Schema of the JSON body. Absent: the route reads no body. */
  readonly body?: Schema;
  /** By status. Error answers are the same for all routes and not listed. */
  readonly answers: Readonly<Record<number, Answer>>;
  readonly run: (call: Call<Query>, parts: HttpParts) => Reply | Promise<Reply>;
}

/** Infers the types of the query parameters for `run`. */
export function route<Query extends Parameters = Record<never, never>>(definition: Route<Query>): Route {
  return definition as unknown as Route;
}
