// The demo's chapter on names: a caller reaches a server by its name, before and after a move.

import { createServer } from 'node:http';
import { tcp } from '../../../../transports/tcp/index.ts';
import { Disgover } from '../../../index.ts';
import { resolver } from '../../../resolve/index.ts';
import { listen } from '../demo-server.ts';
import type { Stage } from '../stage.ts';

const NAME = 'billing';

export async function showNames(stage: Stage): Promise<void> {
  stage.chapter(
    'Names: call a server without knowing its address',
    `The caller fetches http://${NAME}/. The server moves, and the same call reaches the new one.`,
  );
  const caller = await Disgover.start({ transport: tcp() });
  const join = () => Disgover.start({ transport: tcp(), seeds: [caller.contact] });
  const [blue, green] = [await join(), await join()];
  try {
    const names = resolver(caller);
    for (const [who, node] of Object.entries({ blue, green })) {
      const greeting = `hello from ${who}`;
      const server = createServer((_request, response) =>
        response.setHeader('connection', 'close').end(greeting),
      );
      await stage.step({ who, does: 'registers', what: NAME }, async () => {
        const url = await listen(server);
        await node.register({ name: NAME, data: { url } });
        return { result: `is ${url}` };
      });
      await stage.step({ who: 'caller', does: 'fetches', what: NAME }, async () => {
        const text = await (await names.fetch(`http://${NAME}/`)).text();
        if (text !== greeting) throw new Error(`got ${text}`);
        return { result: `"${text}"` };
      });
      server.close();
    }
    names.close();
    stage.explain('It works with TCP and gRPC, too. See docs/names/guide.md.');
  } finally {
    await Promise.all([caller, blue, green].map((node) => node.close()));
  }
}
