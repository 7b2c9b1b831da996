// How soon a resolver shows the changes of a plain node's name, in virtual time.

import * as grpc from '@grpc/grpc-js';
import { AgentClient } from '../../src/client/index.ts';
import { Attempts } from '../../src/resolve/attempts.ts';
import { registerGrpc } from '../../src/resolve/grpc.ts';
import { Pools } from '../../src/resolve/pools.ts';
import type { Directory } from '../../src/resolve/sources.ts';
import { followOutsideChanges } from '../support/outside-changes.ts';
import { plainNode, type Story, story } from '../support/simulated-agents.ts';

function clientOf({ a }: Story): AgentClient {
  const fetch = async (url: unknown) => {
    const { pathname, search } = new URL(String(url));
    const { json, status, headers } = await a.ask('GET', pathname + search);
    return Response.json(json, { status, headers });
  };
  return new AgentClient({ fetch });
}

/** How to get each directory, and how soon a call shows a change. A channel of gRPC takes up to half a second longer. */
const DIRECTORIES: Record<string, [(story: Story) => Directory | Promise<Directory>, number]> = {
  'a plain node': [({ world, a }) => plainNode(world, a), 200],
  'a cluster': [({ a }) => a.cluster, 700],
  'an agent': [clientOf, 700],
};

for (const [kind, [directoryOf, withinMs]] of Object.entries(DIRECTORIES))
  describe(`the resolver of ${kind} shows a new name, an update, an unregister and a kill`, () => {
    // `fetch`, `connect`, the interceptor and the agents for `node:http` all take their endpoints from `Attempts`.
    for (const mayUseDns of [false, true])
      it(
        `to a call within ${withinMs} ms${mayUseDns ? ', if the name may be one of DNS' : ''}`,
        story(async (scene) => {
          const pools = new Pools(await directoryOf(scene), scene.world.runtime);
          const read = async () => (await new Attempts(pools, 'db', undefined, mayUseDns).next())?.host;
          await followOutsideChanges(scene.world.group, scene.b.node, read, withinMs);
        }),
      );

    it(
      'to a channel of gRPC within a second',
      story(async (scene) => {
        registerGrpc(new Pools(await directoryOf(scene), scene.world.runtime), grpc, { scheme: 'changes' });
        let host: unknown;
        const listener: grpc.experimental.ResolverListener = (list) => {
          host = list.ok ? Object(list.value[0]?.addresses[0]).host : undefined;
          return true;
        };
        const channel = grpc.experimental.createResolver({ scheme: 'changes', path: 'db' }, listener, {});
        channel.updateResolution();
        await followOutsideChanges(scene.world.group, scene.b.node, async () => host, 1_000);
        channel.destroy();
      }),
    );
  });
