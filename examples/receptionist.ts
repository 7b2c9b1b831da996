// A receptionist is an actor that accepts messages from outside its own system. A caller that knows only the actor's
// address finds its contact, and sends it a message that only the actor can read.

import { createHash, generateKeyPairSync, privateDecrypt, publicEncrypt, randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { buffer } from 'node:stream/consumers';
import { Disgover } from 'disgover';
import { tcp } from 'disgover/transports/tcp';

interface Receptionist {
  /** Selects the actor at its host. Any node that gets the contact can read it. */
  readonly webkey: string;
  readonly host: string;
  readonly port: number;
  readonly publicKey: string;
}

/** An address is the hash of the actor's public key, so a forged contact cannot bring a key of its own. */
const addressOf = (publicKey: string) => createHash('sha256').update(publicKey).digest('base64');
/** RSA-OAEP with a key of 2,048 bits takes up to 190 bytes. For longer messages, send an AES key this way. */
const oaepHash = 'sha256';

async function startActor(node: Disgover, receive: (message: string) => void) {
  const keys = generateKeyPairSync('rsa', { modulusLength: 2_048 });
  const publicKey = keys.publicKey.export({ type: 'spki', format: 'pem' }).toString();
  const webkey = randomBytes(20).toString('hex');
  const server = createServer(async (request, response) => {
    if (request.url !== `/${webkey}`) return void response.writeHead(404).end();
    try {
      receive(privateDecrypt({ key: keys.privateKey, oaepHash }, await buffer(request)).toString());
      response.writeHead(204).end();
    } catch {
      response.writeHead(400).end();
    }
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const { address: host, port } = server.address() as AddressInfo;
  const address = addressOf(publicKey);
  await node.register({ id: address, data: { webkey, host, port, publicKey } });
  return { address, server };
}

async function send(node: Disgover, address: string, message: string): Promise<void> {
  const contact = await node.find<Receptionist>(address);
  if (contact?.data === undefined) throw new Error('no actor has this address');
  const { webkey, host, port, publicKey } = contact.data;
  if (addressOf(publicKey) !== address) throw new Error("the contact does not have the actor's key");
  const body = publicEncrypt({ key: publicKey, oaepHash }, Buffer.from(message));
  console.log(`the caller sends ${body.length} encrypted bytes`);
  const response = await fetch(`http://${host}:${port}/${webkey}`, { method: 'POST', body });
  if (!response.ok) throw new Error(`the actor's host responds with ${response.status}`);
}

const home = await Disgover.start({ transport: tcp() });
const actor = await startActor(home, (message) => console.log(`the actor reads: ${message}`));

const caller = await Disgover.start({ transport: tcp(), seeds: [home.contact] });
await send(caller, actor.address, 'meet me at noon');

actor.server.close();
await Promise.all([caller.close(), home.close()]);
