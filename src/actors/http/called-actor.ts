// The header with which a request of `fetch` names its actor. `host-key.ts` explains the key.

import type { IncomingMessage } from 'node:http';
import { isSameKey } from '../host-key.js';
import { ACTOR } from './headers.js';

export interface CalledActor {
  readonly name: string;
  readonly isFromDeactivate: boolean;
}

const FROM_DEACTIVATE = 'deactivate';

export function actorHeader(key: string, { name, isFromDeactivate }: CalledActor): string {
  return `${key} ${encodeURIComponent(name)}${isFromDeactivate ? ` ${FROM_DEACTIVATE}` : ''}`;
}

export function namesActor({ headers }: IncomingMessage): boolean {
  return ACTOR in headers;
}

export function isForKey({ headers }: IncomingMessage, key: string): boolean {
  return isSameKey(String(headers[ACTOR]).split(' ', 1)[0] as string, key);
}

/** `undefined` unless the request names an actor, and has this key. */
export function calledActorOf(request: IncomingMessage, key: string): CalledActor | undefined {
  if (!isForKey(request, key)) return undefined;
  const [, name = '', caller] = String(request.headers[ACTOR]).split(' ');
  return { name: decodeURIComponent(name), isFromDeactivate: caller === FROM_DEACTIVATE };
}
