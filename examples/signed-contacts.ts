// Names that other nodes cannot take over. The registering node signs each contact, and every node verifies
// the signature.

import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { type Contact, Disgover, idOf } from 'disgover';
import { signed } from 'disgover/arbiters/signed';
import { openIdentity } from 'disgover/key-file';
import { tcp } from 'disgover/transports/tcp';

const folder = await mkdtemp(join(tmpdir(), 'signed-contacts-'));

/** Starts a node. Its key is created at the first start and kept. Each node needs its own `signed()`. */
async function start(name: string, ...seeds: Contact[]): Promise<Disgover> {
  const identity = await openIdentity(join(folder, `${name}.key`));
  return Disgover.start({
    transport: tcp(),
    identity,
    requireIdentity: true,
    seeds,
    group: 'bank',
    ...signed(),
  });
}

const first = await start('first');
const [bank, client] = [await start('bank', first.contact), await start('client', first.contact)];

const id = idOf('payments');
const show = async (what: string): Promise<void> => {
  const found = await client.find<{ url: string }>(id);
  console.log(`${what}:`.padEnd(18), found?.data?.url ?? 'not found');
};

await bank.register({ id, data: { url: 'https://10.0.0.7' } });
await show('registered');

// Another member of the group tries to take over the name with its own key.
const thief = await start('thief', first.contact);
await thief.register({ id, data: { url: 'https://10.6.6.6' } }).catch((error) => console.log(error.code));
await show('claimed');
await thief.unregister(id);
await show('withdrawn by it');

// The owner can change, withdraw and register the name again. Any process with the same key can do so.
await bank.register({ id, data: { url: 'https://10.0.0.8' } });
await show('changed');
await bank.unregister(id);
await show('ended');
await bank.register({ id, data: { url: 'https://10.0.0.9' } });
await show('registered again');

await Promise.all([first, bank, client, thief].map((node) => node.close()));
await rm(folder, { recursive: true });
