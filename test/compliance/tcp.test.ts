import { tcp } from '../../transports/tcp/index.js';
import { mutualTls, serverTls } from '../support/certificates.js';
import { complies } from '../support/transport-suite.js';

complies(() => tcp(), { name: 'tcp on IPv4' });
complies(() => tcp({ host: '::1' }), { name: 'tcp on IPv6 @slow' });
complies(() => tcp({ tls: serverTls }), { name: 'tcp with TLS' });
complies(() => tcp({ tls: mutualTls }), {
  name: 'tcp with TLS and certificates on both sides @slow',
});
