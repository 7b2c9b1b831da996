import { expect } from 'chai';
import { OtherHosts } from '../../src/actors/other-hosts.js';
import { DisgoverError, idOf } from '../../src/index.js';
import { VirtualRuntime } from '../../src/testing/index.js';
import { expectCode } from '../support/expect-code.js';

const offer = { id: idOf('offer') };

/** A host with one peer, whose first PINGs time out. */
function hostWithLatePeer(latePings: number): OtherHosts {
  let pings = 0;
  const node = {
    id: idOf('host'),
    runtime: new VirtualRuntime(),
    routing: { contacts: () => [{ id: idOf('peer') }] },
    ping: async () => (pings++ < latePings ? Promise.reject(new DisgoverError('TIMEOUT', 'late')) : offer),
  };
  return new OtherHosts(node as never, { prefix: 'room/', contactFields: {} } as never, {} as never);
}

describe('a host that looks for another one to take an actor', () => {
  it('asks again if all answers were late', async () => {
    expect(await hostWithLatePeer(1).pick()).to.equal(offer);
  });

  it('gives up if they are late again', () => expectCode(hostWithLatePeer(2).pick(), 'ERR_NO_ENDPOINT'));
});
