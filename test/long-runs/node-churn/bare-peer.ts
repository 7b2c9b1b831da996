// A peer made of sessions alone: it answers PING, and has nothing else of a node.

import { strictEqual } from 'node:assert/strict';
import { tcp } from '../../support/built/disgover.js';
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
  readonly #identity: Identity | undefined;
  readonly #secrets: GroupSecrets;
  #peerKeys = this.#nobody();
  #pool: SessionPool | undefined;
  contact: EncodedContact;
  signatures = 0;

  constructor(hasKeys: boolean, secret: Uint8Array | undefined) {
    this.#identity = hasKeys ? Identity.generate() : undefined;
    this.#secrets = new GroupSecrets(secret);
    const id = this.#identity?.id ?? Buffer.from(this.#runtime.randomBytes(20)).toString('base64');
    this.contact = EncodedContact.from({ id });
    this.forget();
  }

  async listen(): Promise<void> {
    const transport = await this.#transport.listen((link) => this.#pool?.accept(link, 'tcp'));
    this.contact = EncodedContact.from({ ...this.contact.contact, transport });
  }

  async ask(other: EncodedContact): Promise<void> {
    const session = await (this.#pool as SessionPool).dial(other);
    const make = (requestId: number) => ({ type: 'ping', requestId, id: other.idBytes }) as const;
    const pong = await session.pending.request(make, 'pong', {});
    strictEqual(pong.contact?.id, other.id);
  }

  /** @throws DisgoverError with the code of a refusal, and what asking throws. */
  async announce(
    other: EncodedContact,
    announced: readonly [EncodedContact, ...EncodedContact[]],
  ): Promise<void> {
    const pool = this.#pool as SessionPool;
    const session = pool.get(other) ?? (await pool.dial(other));
    const asked = { target: { key: announced[0].key }, announced, withdrawn: [] };
    await session.pending.request((requestId) => ({ type: 'findNode', requestId, ...asked }), 'nodes', {});
  }

  get sessions(): number {
    return this.#pool?.size ?? 0;
  }

  hangUp(): void {
    this.#pool?.close();
    this.#start();
  }

  forget(): void {
    this.#peerKeys = this.#nobody();
    this.hangUp();
  }

  async close(): Promise<void> {
    this.#pool?.close();
    await this.#transport.close();
  }

  #nobody(): PeerKeyCache {
    return new PeerKeyCache(() => this.#runtime.randomBytes(32));
  }

  #start(): void {
    const now = () => this.#runtime.now();
    this.#pool = new SessionPool([this.#transport], {
      now,
      alarms: new Alarms(this.#runtime),
      handshake: {
        own: () => this.contact,
        group: 'default',
        nonce: () => this.#runtime.randomBytes(16),
        identity: this.#identity,
        requiresIdentity: false,
        secrets: this.#secrets,
        peerKeys: this.#peerKeys,
        seenNonces: new SeenNonces(),
        onSignature: () => {
          this.signatures++;
        },
      },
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
        else if (message.type === 'close') session.endByPeer(message.code);
        else if (message.type === 'ping') {
          session.send({ type: 'pong', requestId: message.requestId, contact: this.contact });
        }
      },
    });
  }
}
