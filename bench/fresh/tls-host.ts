// The process of a host in `tls.ts`.

import { type Contact, Disgover, tcp } from '../../test/support/built/disgover.ts';
import { mutualTls } from '../../test/support/certificates.ts';
import { serveCalls } from '../../test/support/processes/child.ts';

const calls = {
  async host({
    seeds,
    listen,
    names,
  }: {
    seeds: readonly Contact[];
    listen: boolean;
    names: readonly string[];
  }) {
    const node = await Disgover.start({ transport: tcp({ tls: mutualTls, listen }), seeds });
    await Promise.all(names.map((name) => node.register({ name })));
  },
};

export type Calls = typeof calls;
serveCalls(calls);
