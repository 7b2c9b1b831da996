// A name is a key with the lease of its process, and readers have a watch. It uses etcd's JSON gateway.

import { createInterface } from 'node:readline';
import { Readable } from 'node:stream';
import { type Registry, request } from './registry.ts';

interface Watched {
  readonly result: { readonly events?: readonly { readonly kv: { key: string; value?: string } }[] };
}

export function etcdRegistry(url: string, leaseSeconds: number): Registry {
  const folder = `lease-${leaseSeconds}`;
  const keyOf = (name: string) => btoa(`${folder}/${name}`);
  const post = (path: string, body: object) => request('POST', `${url}/v3/${path}`, body);
  const call = async (path: string, body: object) => (await post(path, body)).json();
  /** It is renewed after a third of its time, as by etcd's own client. */
  async function grant(): Promise<string> {
    const { ID } = (await call('lease/grant', { TTL: leaseSeconds })) as { ID: string };
    setInterval(() => call('lease/keepalive', { ID }), (1_000 * leaseSeconds) / 3);
    return ID;
  }
  let lease: string | undefined;
  return {
    async set(name, value) {
      lease ??= await grant();
      await call('kv/put', { key: keyOf(name), value: btoa(value), lease });
    },
    delete: (name) => call('kv/deleterange', { key: keyOf(name) }),
    async read(onValue) {
      // The character after the slash is 0.
      const { body } = await post('watch', {
        create_request: { key: keyOf(''), range_end: btoa(`${folder}0`) },
      });
      for await (const line of createInterface({ input: Readable.from(body ?? []) }))
        for (const { kv } of (JSON.parse(line) as Watched).result.events ?? [])
          onValue(atob(kv.key).slice(folder.length + 1), kv.value && atob(kv.value));
    },
  };
}
