// A peer made of sessions alone: it announces and answers PING, and has nothing else of a node.

import { tcp } from '../../support/built/disgover.ts';
import {
  Alarms,
  decode,
  EncodedContact,
  GroupSecrets,
  Identity,
  PeerKeyCache,
  SeenNonces,
  SessionPool,
  SharedRoundTrip,
  SystemRuntime,
} from '../../support/built/internals.js';

export class BarePeer {
  readonly #runtime = new SystemRuntime();
  readonly #transport = tcp();
  readonly #identity = Identity.generate();
  contact = EncodedContact.from({ id: this.#identity.id });
  readonly #pool = this.#newPool();

  async listen(): Promise<void> {
    const transport = await this.#transport.listen((link) => this.#pool.accept(link, 'tcp'));
    this.contact = EncodedContact.from({ ...this.contact.contact, transport });
  }

  /** @throws DisgoverError with the code of a refusal, and what asking throws. */
  async announce(
    other: EncodedContact,
    announced: readonly [EncodedContact, ...EncodedContact[]],
  ): Promise<void> {
    const session = this.#pool.get(other) ?? (await this.#pool.dial(other));
    const asked = { target: { key: announced[0].key }, announced, withdrawn: [] };
    await session.pending.request((requestId) => ({ type: 'findNode', requestId, ...asked }), 'nodes', {});
  }

  async close(): Promise<void> {
    this.#pool.close();
    await this.#transport.close();
  }

  #newPool(): SessionPool {
    const now = () => this.#runtime.now();
    return new SessionPool([this.#transport], {
      now,
      alarms: new Alarms(this.#runtime),
      handshake: {
        own: () => this.contact,
        group: 'default',
        nonce: () => this.#runtime.randomBytes(16),
        identity: this.#identity,
        requiresIdentity: false,
        secrets: new GroupSecrets(undefined),
        peerKeys: new PeerKeyCache(() => this.#runtime.randomBytes(32)),
        seenNonces: new SeenNonces(),
        onSignature: () => {},
      },
      newChannel: () => undefined,
      roundTrip: new SharedRoundTrip(),
      onOpen: () => {},
      onMember: () => {},
      onClosed: () => {},
      // What was asked rejects.
      onRefused: () => {},
      onError: (fault) => {
        throw fault;
      },
      onFrame: (session, frame) => {
        const message = decode(frame);
        if (message.type === 'pong' || message.type === 'nodes' || message.type === 'error')
          session.pending.settle(message);
        else if (message.type === 'close') session.endByPeer(message);
        else if (message.type === 'ping') {
          session.send({ type: 'pong', requestId: message.requestId, contact: this.contact });
        }
      },
    });
  }
}
