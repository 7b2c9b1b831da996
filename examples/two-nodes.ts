import { Disgover } from 'disgover';
import { tcp } from 'disgover/transports/tcp';

// Each process runs one node. A node joins through a seed, which is any node that already runs.
const server = await Disgover.start({ transport: tcp() });
const client = await Disgover.start({ transport: tcp(), seeds: [server.contact] });

// This resolves once another node has stored the name.
await server.register({ name: 'billing', data: { url: 'http://10.0.0.7:8080' } });
const billing = await client.find({ name: 'billing' });
if (billing === undefined) throw new Error('billing was not found');
console.log('billing:', billing.data, 'from the node at', billing.transport);

await Promise.all([client.close(), server.close()]);
