// Imports disgover. With a task as its argument, it also starts a node that only dials, finds, and closes.

import './empty.mjs';
import { Disgover } from 'disgover';
import { tcp } from 'disgover/transports/tcp';

if (process.argv[2] !== undefined) {
  const { seed, id, where } = JSON.parse(process.argv[2]);
  const node = await Disgover.start({ transport: tcp({ listen: false }), seeds: [`tcp://${seed}`] });
  const [{ host, port } = {}] = [(await node.find(id))?.transport].flat();
  if (`${host}:${port}` !== where) throw new Error(`${id} was not found`);
  await node.close();
}
