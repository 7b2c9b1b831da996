// A peer tries to block a takeover, or to end a claim, with the messages of a host that resumes after a pause.

import { expect } from 'chai';
import { HOST_KEY } from '../../src/base/local-view.js';
import { decode } from '../../src/base/wire/decode.js';
import { encode } from '../../src/base/wire/encode.js';
import type { Nodes } from '../../src/base/wire/messages.js';
import { type ClaimResult, Disgover, type DisgoverOptions } from '../../src/index.js';
import { tcp } from '../../transports/tcp/index.js';
import { idOf } from '../support/ids.js';
import { RawKeys } from '../support/raw-keys.js';
import { type FindNodeFields, RawListener, RawPeer, u16 } from '../support/raw-peer.js';
import { StallFreeRuntime } from '../support/stall-free-runtime.js';

const id = idOf('cart');
const RESUMES = [17, Buffer.alloc(0)] as const;
const LEASE_OF_A_MINUTE = [15, u16(600)] as const;
/** Reserves the id, and calls the hosts of all its copies dead. */
const TAKES_OVER = [11, Buffer.from([4, ...Buffer.from(id, 'base64'), 0, ...Buffer.alloc(6, 0xff)])] as const;

const start = (options?: Partial<DisgoverOptions>) =>
  Disgover.start({ transport: tcp(), runtime: new StallFreeRuntime(), ...options });

describe('the request of a host that resumes', () => {
  let holder: Disgover;
  let address: { host: string; port: number };
  let opened: { close(): unknown }[];

  beforeEach(async () => {
    holder = await start();
    address = holder.contact.transport as never;
    opened = [holder];
  });

  afterEach(() => Promise.all(opened.map((one) => one.close())));

  function closedLater<One extends { close(): unknown }>(one: One): One {
    opened.push(one);
    return one;
  }

  async function ask(peer: RawPeer, fields: Partial<FindNodeFields>): Promise<Nodes> {
    return decode((await peer.found({ target: { id: holder.id }, ...fields })).bytes) as Nodes;
  }

  async function voteOnTakeover() {
    const claimant = closedLater(await RawPeer.greeted(address));
    return (await ask(claimant, { parts: [TAKES_OVER] })).votes?.[0]?.verdict;
  }

  async function startOwner(options = {}): Promise<[Disgover, ClaimResult]> {
    const owner = closedLater(await start({ seeds: [holder.contact], ...options }));
    const contact = { id, [HOST_KEY]: 'key' };
    return [owner, await owner.claim(contact, { leaseMs: 60_000 })];
  }

  async function peerWithKey(fields = {}): Promise<RawPeer> {
    const keys = new RawKeys();
    const listener = closedLater(await RawListener.listen({ id: keys.id, fields }, 0, { keys }));
    return listener.serve().dial(address);
  }

  for (const [what, fields, verdict] of [
    ["blocks the takeover of the sender's own actor", { [HOST_KEY]: 'key' }, 'taken'],
    ["does not block the takeover of the sender's plain claim", {}, 'granted'],
  ] as const)
    it(what, async () => {
      const host = await peerWithKey();
      await ask(host, { announced: [{ ...host.contact, id, ...fields }], parts: [LEASE_OF_A_MINUTE] });
      expect(await ask(host, { parts: [RESUMES] })).to.have.property('untouchedMs');
      expect(await voteOnTakeover()).to.equal(verdict);
    });

  it("blocks nothing and drops no actor if it comes from another key under the owner's address", async () => {
    const [owner] = await startOwner();
    const liar = await peerWithKey({ transport: owner.contact.transport });
    await ask(liar, { parts: [RESUMES] });
    expect(await ask(liar, { target: { id } })).to.have.property('exact');
    expect(await voteOnTakeover()).to.equal('granted');
  });

  it('blocks nothing if it comes under the id and address of an owner without a key', async () => {
    const [owner] = await startOwner({ id: idOf('plain') });
    const fields = { transport: owner.contact.transport };
    const liar = closedLater(await RawPeer.greeted(address, { id: owner.id, fields }));
    expect(await ask(liar, { parts: [RESUMES] })).not.to.have.property('untouchedMs');
    expect(await voteOnTakeover()).to.equal('granted');
  });

  it('is refused before the proof of the key', async () => {
    const keys = new RawKeys();
    const peer = closedLater(await RawPeer.connect(address, { id: keys.id }));
    await peer.greet({ parts: keys.parts() });
    expect(await peer.expectError(peer.findNode({ target: { id }, parts: [RESUMES] }))).to.equal(
      'PROOF_REQUIRED',
    );
  });

  it('ends no claim of its receiver, and neither does a response that reports a takeover unasked', async () => {
    const [owner, claim] = await startOwner();
    const peer = closedLater(await RawPeer.greeted(owner.contact.transport as never));
    peer.send(encode({ type: 'nodes', requestId: 1, contacts: [], conflicts: [], untouchedMs: 0 }));
    await ask(peer, { parts: [RESUMES] });
    expect(claim.stillOwns()).to.equal(true);
  });
});
