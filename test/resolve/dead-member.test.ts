// Requests that wait for an instance whose member the cluster declares dead, in virtual time.

import { expect } from 'chai';
import type { Cluster } from '../../src/cluster/index.js';
import { resolver } from '../../src/resolve/index.js';
import { Clusters } from '../support/clusters.js';

interface Handler {
  onConnect(abort: (reason: unknown) => void): void;
  onHeaders(): void;
  onError?(error: { code: string }): void;
}

describe('an unanswered request to a member that is declared dead', () => {
  for (const [method, isSent, expected] of [
    ['GET', true, 'answered'],
    ['POST', false, 'answered'],
    ['POST', true, 'EHOSTDOWN'],
  ] as const)
    it(`is ${expected === 'answered' ? 'repeated' : 'failed'} if it is a ${method} that was ${isSent ? '' : 'not '}sent`, () => {
      const clusters = new Clusters();
      return clusters.group.run(async (group) => {
        await clusters.joinMany(3);
        const [caller, frozen, other] = clusters.clusters() as [Cluster, Cluster, Cluster];
        await frozen.services.register('billing', { data: { url: 'http://10.0.0.1' } });
        await other.services.register('billing', { data: { url: 'http://10.0.0.2', weight: 0 } });
        await caller.services.waitFor(['billing'], { min: 2 });
        const aborts: unknown[] = [];
        const names = resolver(caller, { runtime: group.runtime });
        const dispatch = names.interceptor()(({ origin }: { origin: string }, handler: Handler) => {
          const isFrozen = origin.includes('10.0.0.1');
          if (isSent || !isFrozen) handler.onConnect((reason) => aborts.push(reason));
          if (!isFrozen) handler.onHeaders();
          return true;
        });
        let outcome = 'pending';
        const end = (how: string) => {
          outcome = how;
        };
        dispatch({ origin: 'http://billing', path: '/', method } as { origin: string }, {
          onConnect() {},
          onHeaders: () => end('answered'),
          onError: ({ code }: { code: string }) => end(code),
        });
        await group.runtime.sleep(60_000);
        expect(outcome).to.equal('pending');
        group.kill('node-1', { silent: true });
        await clusters.until(['node-0'], ({ services }) => services.find('billing').length === 1);
        await group.runtime.sleep(1_000);
        expect([outcome, aborts.length]).to.deep.equal([expected, Number(isSent)]);
      });
    });
});
