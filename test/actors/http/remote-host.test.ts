import { expect } from 'chai';
import { RemoteHost, type RemoteHostDeps } from '../../../src/actors/http/remote-host.js';
import { idOf } from '../../../src/index.js';
import { VirtualRuntime } from '../../../src/testing/index.js';

/** After how many seconds a request without a response is given up, while the host's node keeps responding. */
async function secondsUntilAbandoned(hasName: boolean): Promise<number | undefined> {
  const runtime = new VirtualRuntime();
  const deps = {
    runtime,
    leaseMs: 5_000,
    timeoutMs: 20_000,
    lateMs: () => 250,
    hasName: async () => hasName,
  };
  const host = new RemoteHost(deps as unknown as RemoteHostDeps);
  const sentAt = runtime.now();
  let seconds: number | undefined;
  const abandon = () => {
    seconds ??= (runtime.now() - sentAt) / 1_000;
  };
  host.add({ name: 'a', owner: { id: idOf('a') }, isAnswered: false, abandon });
  await runtime.advance(120_000);
  return seconds;
}

describe('a forwarded request that gets no response', () => {
  it('keeps waiting while its host has the actor, since a handler may take any time', async () => {
    expect(await secondsUntilAbandoned(true)).to.equal(undefined);
  });

  it('is given up if its host still lacks the actor after `timeoutMs` and a lease', async () => {
    expect(await secondsUntilAbandoned(false)).to.be.within(25, 27);
  });
});
