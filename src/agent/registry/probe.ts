// Runs one health check over the network.

import { type ClientRequest, get } from 'node:http';
import { connect, type Socket } from 'node:net';
import type { Runtime } from '../../index.js';
import { type Check, type ProbedKind, type Target, targetOf } from './check.js';

export type Probe = typeof probe;

/** Opens a connection, and calls `end` with the reason of a failure, or with none. */
type Open = (target: Target, end: (reason?: string) => void) => Socket | ClientRequest;

const probes: Readonly<Record<ProbedKind, Open>> = {
  tcp: ({ host, port }, end) => connect({ host, port }, () => end()),
  // A redirect fails, because it may lead to another host.
  http: ({ url }, end) =>
    get(url, { agent: false }, ({ statusCode = 0 }) =>
      end(statusCode >= 200 && statusCode <= 299 ? undefined : `status ${statusCode}`),
    ),
};

/** Resolves to the reason why the check fails; `undefined` if it passes. */
export function probe(
  check: Check,
  runtime: Pick<Runtime, 'setTimer'>,
  timeoutMs: number,
): Promise<string | undefined> {
  const target = targetOf(check);
  return new Promise((resolve) => {
    const end = (reason?: string) => {
      timer.cancel();
      request.destroy();
      resolve(reason && `${target.label}: ${reason}`);
    };
    const request = probes[target.kind](target, end);
    request.on('error', ({ code }: NodeJS.ErrnoException) => end(code ?? 'no connection'));
    const timer = runtime.setTimer(timeoutMs, () => end(`no answer in ${timeoutMs / 1_000} s`));
  });
}
