// Runs one health check over the network.

import { get } from 'node:http';
import { connect } from 'node:net';
import type { Runtime } from '../../index.js';
import { type Check, placeOf } from './check.js';

export type Probe = typeof probe;

/** Resolves to why the check fails, if it does. A redirect fails, because it may lead to another host. */
export function probe(
  check: Check,
  runtime: Pick<Runtime, 'setTimer'>,
  timeoutMs: number,
): Promise<string | undefined> {
  const { host, port, url } = placeOf(check);
  return new Promise((resolve) => {
    const end = (reason?: string) => {
      timer.cancel();
      request.destroy();
      // The path of a URL may hold a secret, and all members see the reason.
      resolve(reason && `${url?.origin ?? check.tcp}: ${reason}`);
    };
    const request =
      url === undefined
        ? connect({ host, port }, () => end())
        : get(url, { agent: false }, ({ statusCode = 0 }) =>
            end(statusCode >= 200 && statusCode <= 299 ? undefined : `status ${statusCode}`),
          );
    request.on('error', ({ code }: NodeJS.ErrnoException) => end(code ?? 'no connection'));
    const timer = runtime.setTimer(timeoutMs, () => end(`no answer in ${timeoutMs / 1_000} s`));
  });
}
