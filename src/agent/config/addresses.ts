// Checks that the agent can listen at its addresses, and that other nodes can dial the advertised ones.

import { once } from 'node:events';
import { createServer } from 'node:net';
import { endpoint, isLoopback, isWildcard } from '../../base/address/host.js';
import type { DisgoverError } from '../../base/errors.js';
import { listenError } from '../../io/sockets/listen-error.js';
import type { Findings } from './findings.js';
import type { Settings } from './keys.js';
import type { HostAndPort } from './kinds.js';
import { DEFAULT_LISTEN, needsRoot, RUNNING_AS_ROOT } from './transports.js';

interface Listener extends HostAndPort {
  readonly type: 'tcp' | 'ws' | 'http' | 'dns';
}

/** `isRunning`: whether an agent with this configuration is running and holds the addresses. */
export async function checkAddresses(
  { listen = DEFAULT_LISTEN, advertise = [], 'dns.listen': dns = [] }: Settings,
  http: HostAndPort,
  findings: Findings,
  { isRunning }: { readonly isRunning: boolean | 'perhaps' },
): Promise<void> {
  for (const { type, host } of listen) {
    const advertised = advertise.find((one) => one.type === type);
    if (advertised !== undefined && isLoopback(advertised.host) && !isLoopback(host)) {
      const why = `${advertised.host} is a loopback address, but ${type} listens on ${host}`;
      findings.refuse('advertise', 'BAD_ADVERTISE', why);
    }
  }
  const listeners: readonly Listener[] = [
    ...listen,
    { type: 'http', ...http },
    ...dns.map((one) => ({ type: 'dns' as const, ...one })),
  ];
  const conflict = conflictAmong(listeners);
  if (conflict !== undefined)
    findings.refuse(conflict.includes('dns') ? 'dns.listen' : 'listen', 'PORT_CONFLICT', conflict);
  if (listeners.some(needsRoot)) findings.notes.push(RUNNING_AS_ROOT);
  if (isRunning === true || findings.problems.length > 0) return;
  for (const one of listeners) {
    const key = one.type === 'http' || one.type === 'dns' ? (`${one.type}.listen` as const) : 'listen';
    const unlessOwn = (error: DisgoverError) => {
      if (isRunning === false || error.fault !== 'ADDRESS_IN_USE') throw error;
      findings.notes.push(`${urlOf(one)} is in use: by this agent, if it runs`);
    };
    await findings.try(key, () => checkAvailable(one).catch(unlessOwn));
  }
}

const urlOf = ({ type, host, port }: Listener) => `${type}://${endpoint(host, port)}`;

function conflictAmong(listeners: readonly Listener[]): string | undefined {
  for (const [i, one] of listeners.entries())
    for (const other of listeners.slice(i + 1)) {
      const isSameHost = one.host === other.host || [one, other].some(({ host }) => isWildcard(host));
      if (one.port !== 0 && one.port === other.port && isSameHost)
        return `${one.type} and ${other.type} both use ${one.port}`;
    }
  return undefined;
}

/** Binds the address briefly. @throws DisgoverError `ERR_ADDRESS_IN_USE`, `ERR_ADDRESS_NOT_AVAILABLE`. */
async function checkAvailable(listener: Listener): Promise<void> {
  const { host, port } = listener;
  const server = createServer();
  await once(server.listen({ host, port, exclusive: true }), 'listening').catch((cause) => {
    throw ['EMFILE', 'ENFILE'].includes(cause.code) ? cause : listenError(cause, urlOf(listener));
  });
  await once(server.close(), 'close');
}
