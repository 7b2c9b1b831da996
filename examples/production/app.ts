// The application, which you replace: rooms that count their visits, and a job that runs every minute.

import type { ServerResponse } from 'node:http';
import { setTimeout as sleep } from 'node:timers/promises';
import type { Destination, RequestHead } from 'disgover/actors';
import type { Logger } from 'pino';

export interface Room {
  readonly name: string;
  visits: number;
}

/** Authenticate here, because a request starts its actor before any handler runs. */
export function nameOf({ url = '' }: RequestHead): Destination {
  return /^\/rooms\/([\w-]+)(?:[/?]|$)/.exec(url)?.[1] ?? { status: 404 };
}

/** Load the room from your database here. This one forgets its visits when it stops. */
export function activate(name: string): Room {
  return { name, visits: 0 };
}

export function handle(room: Room, response: ServerResponse): void {
  room.visits++;
  response.setHeader('content-type', 'application/json').end(JSON.stringify(room));
}

/** Runs on one host at a time, and must return when `signal` aborts. If it throws, the process exits. */
export async function runJob(signal: AbortSignal, stillOwns: () => boolean, logger: Logger): Promise<void> {
  while (!signal.aborted && stillOwns()) {
    logger.info('report written');
    await sleep(60_000, undefined, { signal }).catch(() => {}); // rejects only when the signal aborts
  }
}
