// Imports dht-rpc. With a task as its argument, it also starts an ephemeral node, finds, and closes.
// It does not wait for its bootstrap, and stops at the first reply that names the id.

import './empty.mjs';
import Dht from 'dht-rpc';

if (process.argv[2] !== undefined) {
  const { seed, id, where } = JSON.parse(process.argv[2]);
  const dht = new Dht({ host: '127.0.0.1', ephemeral: true, bootstrap: [seed] });
  const target = Buffer.from(id, 'hex');
  let found;
  for await (const { from, closerNodes } of dht.findNode(target)) {
    found = [from, ...(closerNodes ?? [])].find((node) => node.id?.equals(target));
    if (found !== undefined) break;
  }
  if (`${found?.host}:${found?.port}` !== where) throw new Error(`${id} was not found`);
  await dht.destroy();
}
