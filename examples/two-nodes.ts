import { Disgover } from 'disgover';
import { tcp } from 'disgover/transports/tcp';

const host = await Disgover.start({ transport: tcp() });
const guest = await Disgover.start({ transport: tcp(), seeds: [host.contact] });

await host.register({ name: 'billing', data: { url: 'http://10.0.0.7:8080' } });
const billing = await guest.find({ name: 'billing' });
if (billing === undefined) throw new Error('billing was not found');
console.log('billing:', billing.data, 'hosted at', billing.transport);

await Promise.all([guest.close(), host.close()]);
