// The events of a host of actors, and their counts.

import { DisgoverError, quote, quoteThrown } from '../base/errors.js';
import { unknownName } from '../base/option-names.js';
import { catchRejection } from '../base/runtime/catch-rejection.js';
import { badOption } from './options.js';
import type { ActorEvents } from './types.js';

type EventName = keyof ActorEvents;
type Listener<Name extends EventName> = (event: ActorEvents[Name]) => void;

export class Reports {
  readonly counts = { activated: 0, deactivated: 0, failed: 0, forwarded: 0 };
  // Bounded by the application.
  readonly #listeners: { readonly [Name in EventName]: Set<Listener<Name>> } = {
    activated: new Set(),
    deactivated: new Set(),
    failed: new Set(),
  };

  /** @throws DisgoverError `ERR_BAD_OPTION`. */
  on<Name extends EventName>(name: Name, listener: Listener<Name>): () => void {
    const known = Object.keys(this.#listeners);
    if (!known.includes(name))
      throw new DisgoverError('BAD_OPTION', unknownName('event', String(name), known));
    if (typeof listener !== 'function') throw badOption('a listener', 'a function', listener);
    this.#listeners[name].add(listener);
    return () => void this.#listeners[name].delete(listener);
  }

  emit<Name extends EventName>(name: Name, event: ActorEvents[Name]): void {
    this.counts[name]++;
    const onThrow = (error: unknown) => warn(`a listener of ${quote(name)} has thrown`, error);
    for (const listener of [...this.#listeners[name]]) {
      try {
        catchRejection(listener(event), onThrow);
      } catch (error) {
        onThrow(error);
      }
    }
  }

  fail(name: string, during: ActorEvents['failed']['during'], error: unknown): void {
    if (this.#listeners.failed.size === 0)
      warn(`${during} has failed${name === '' ? '' : ` for the actor ${quoteThrown(name)}`}`, error);
    this.emit('failed', { name, during, error });
  }
}

function warn(text: string, error: unknown): void {
  const detail = error instanceof DisgoverError ? error.message : (error as Error | undefined)?.stack;
  process.emitWarning(text, { type: 'DisgoverWarning', detail: detail ?? quoteThrown(error) });
}
