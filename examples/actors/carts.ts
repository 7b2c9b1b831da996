// A host of shopping carts: `npx tsx examples/actors/carts.ts [SEED]`. Each host takes requests for any cart.

import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { openActors } from './virtual-actors.js';

const { node, send } = await openActors(process.argv.slice(2), (name, stopped) => {
  const items: string[] = [];
  console.log(`${name} starts`);
  stopped.addEventListener('abort', () => console.log(`${name} stops`));
  return (item) => `item ${items.push(item)} of ${name}, at process ${process.pid}\n`;
});

const shop = createServer((request, response) => {
  const [, name = '', item = ''] = request.url?.split('/') ?? [];
  send(name || 'cart', item).then(
    (answer) => response.end(answer),
    (error) => response.writeHead(503).end(`${error.message}\n`),
  );
});
await once(shop.listen(0, '127.0.0.1'), 'listening');
const [address] = [node.contact.transport].flat();
console.log(
  `seed tcp://127.0.0.1:${address?.port} shop http://127.0.0.1:${(shop.address() as AddressInfo).port}`,
);
