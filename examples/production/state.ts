// The saved state of one actor: a JSON value with one change at a time, and with fencing against late writes.
//
// The database keeps a random token beside each value. Loading replaces the token, and so does each write, which
// succeeds only with the previous token. A counter would not do, because it could repeat after a failover or a restore.
//
// Invariant: a write succeeds only if nobody has loaded or written since the value that it builds on. So a late write
// either arrives before the next load, which then sees it, or is refused.

import { randomUUID } from 'node:crypto';

/** Each call must be atomic and have a timeout. It may reach the database late, but must never be sent twice. */
export interface Store {
  /** Replaces the token, and resolves to the value, or to null if there is none yet. */
  take(key: string, token: string): Promise<string | null>;
  hasToken(key: string, token: string): Promise<boolean>;
  /** Replaces the token and the value if the key still has `token`, and resolves to whether it had. */
  write(key: string, token: string, next: Version): Promise<boolean>;
  close(): Promise<void>;
}

/** A store rejects with this if it has got no connection, so that the call cannot reach the database. */
export class NotSentError extends Error {
  readonly code: string | undefined;

  constructor({ code, message }: { readonly code?: string; readonly message: string }) {
    super(message);
    this.code = code;
  }
}

interface Version {
  readonly token: string;
  /** Kept as a string, so that callers never share an object. */
  readonly json: string;
}

export interface State<Value> {
  /** Resolves to a copy that has every acknowledged change. */
  read(): Promise<Value>;
  /** Saves what `update` makes of a copy, and resolves to that. `update` must not wait for this state or another actor. */
  change(update: (value: Value) => Value | Promise<Value>): Promise<Value>;
  /** Waits for the queued calls. Use it in `deactivate`, because a client may leave while its change is queued. */
  settled(): Promise<void>;
}

/** After `OUTCOME_UNKNOWN`, the change may have been saved. After any other code, it is safe to retry. */
export class StateError extends Error {
  readonly code: 'NOT_OWNER' | 'FENCED' | 'BUSY' | 'UNAVAILABLE' | 'OUTCOME_UNKNOWN';

  constructor(code: StateError['code'], message: string, cause?: unknown) {
    super(message, { cause });
    this.code = code;
  }
}

const MAX_QUEUED = 1_000;

/** `key` must be unique among all kinds of actor. `stillOwns` comes from `activate`, or from a job or claim. */
export async function loadState<Value>(
  store: Store,
  key: string,
  { initial, stillOwns }: { initial: Value; stillOwns: () => boolean },
): Promise<State<Value>> {
  const initialJson = toJson(initial);
  let known: Version | undefined;
  let lastFailure: StateError | undefined;
  let queue = Promise.resolve();
  let queued = 0;

  async function ask<Result>(call: () => Promise<Result>, code: StateError['code'] = 'UNAVAILABLE') {
    // Without this, a former owner could take the token back.
    if (!stillOwns()) throw new StateError('NOT_OWNER', `${key} has moved to another host`);
    return call().catch((cause) => {
      lastFailure = new StateError(
        cause instanceof NotSentError ? 'UNAVAILABLE' : code,
        `the database has failed for ${key}`,
        cause,
      );
      throw lastFailure;
    });
  }

  async function take(): Promise<Version> {
    const token = randomUUID();
    known = undefined;
    known = { token, json: (await ask(() => store.take(key, token))) ?? initialJson };
    return known;
  }

  /** Reads ask the database too, so they stay right even if a frozen machine or a misplaced keeper causes a second owner. */
  async function latest(): Promise<Version> {
    const version = known;
    return version && (await ask(() => store.hasToken(key, version.token))) ? version : take();
  }

  async function change(update: (value: Value) => Value | Promise<Value>): Promise<Version> {
    const { token, json } = known ?? (await take());
    const fenced = () => new StateError('FENCED', `the token of ${key} has changed`);
    let next: Version;
    try {
      next = { token: randomUUID(), json: toJson(await update(JSON.parse(json))) };
    } catch (error) {
      // An error such as "the balance is too low" is a read, and must not rest on an old value.
      throw (await latest()).json === json ? error : fenced();
    }
    known = undefined; // if this write fails, it may still arrive, so the next call takes a new token
    if (!(await ask(() => store.write(key, token, next), 'OUTCOME_UNKNOWN'))) throw fenced();
    known = next;
    return next;
  }

  async function inTurn(step: () => Promise<Version>): Promise<Value> {
    if (queued >= MAX_QUEUED) throw new StateError('BUSY', `${MAX_QUEUED} calls wait for ${key}`);
    const earlierFailure = lastFailure;
    const result = queue.then(() => {
      if (lastFailure === earlierFailure) return step();
      // Otherwise each queued call would wait for its own timeout, one after the other.
      throw new StateError('UNAVAILABLE', `an earlier call for ${key} has failed`, lastFailure);
    });
    const leave = () => void queued--;
    queued++;
    queue = result.then(leave, leave);
    return JSON.parse((await result).json);
  }

  await take();
  return {
    read: () => inTurn(latest),
    change: (update) => inTurn(() => change(update)),
    settled: () => queue,
  };
}

function toJson(value: unknown): string {
  const json = JSON.stringify(value);
  if (json === undefined) throw new TypeError(`a state must be a JSON value, got ${typeof value}`);
  return json;
}
