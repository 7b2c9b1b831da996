// A name is an instance of one service, with a check. Readers have a blocking query for the passing instances.

import { once } from 'node:events';
import { type AddressInfo, createServer } from 'node:net';
import { type Registry, request } from './registry.ts';

const CHECK_SECONDS = 10;

interface Instance {
  readonly Service: { readonly Meta: { readonly name: string; readonly value: string } };
}

export function consulRegistry(url: string, service: 'tcp' | 'ttl'): Registry {
  const put = async (path: string, body?: object) =>
    (await request('PUT', `${url}/v1/agent/${path}`, body)).text();
  const idOf = (name: string) => `${service}-${name}`;
  const heartbeats = new Map<string, NodeJS.Timeout>();
  let port: number | undefined;
  async function checkOf(name: string): Promise<object> {
    if (service === 'tcp') {
      port ??= await listen();
      return { TCP: `127.0.0.1:${port}`, Interval: `${CHECK_SECONDS}s` };
    }
    const pass = () => put(`check/pass/service:${idOf(name)}`);
    heartbeats.getOrInsertComputed(name, () => setInterval(pass, (1_000 * CHECK_SECONDS) / 3));
    return { TTL: `${CHECK_SECONDS}s` };
  }
  return {
    async set(name, value) {
      const Check = { ...(await checkOf(name)), Status: 'passing' };
      await put('service/register', { ID: idOf(name), Name: service, Meta: { name, value }, Check });
    },
    delete(name) {
      clearInterval(heartbeats.get(name));
      heartbeats.delete(name);
      return put(`service/deregister/${idOf(name)}`);
    },
    async read(onValue) {
      let passing = new Map<string, string>();
      for (let index: string | null = '0'; index !== null;) {
        const response = await request('GET', `${url}/v1/health/service/${service}?passing&index=${index}`);
        const earlier = passing;
        const instances = (await response.json()) as readonly Instance[];
        passing = new Map(instances.map(({ Service: { Meta } }) => [Meta.name, Meta.value]));
        for (const name of [...earlier.keys(), ...passing.keys()]) onValue(name, passing.get(name));
        index = response.headers.get('x-consul-index');
      }
    },
  };
}

async function listen(): Promise<number> {
  const server = createServer((socket) => socket.on('error', () => {}).end());
  await once(server.listen(0, '127.0.0.1'), 'listening');
  return (server.address() as AddressInfo).port;
}
