// A process with one node that speaks TCP, for tests that kill a host.

import { type Contact, Disgover, type DisgoverOptions } from '../../../src/index.ts';
import { tcp } from '../../../transports/tcp/index.ts';
import { serveCalls } from './child.ts';

let node: Disgover;

const calls = {
  async start(options: Pick<DisgoverOptions, 'id' | 'seeds' | 'replicas'>): Promise<void> {
    node = await Disgover.start({ transport: tcp(), ...options });
  },
  register: (contact: { readonly name: string; readonly data: string }): Promise<Contact> =>
    node.register(contact),
};

export type HostCalls = typeof calls;

serveCalls(calls);
