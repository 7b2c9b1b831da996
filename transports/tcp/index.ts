// The entry `disgover/transports/tcp`.
import type { Transport } from '../../src/plugin.js';
import { checkTls } from '../sockets/check-tls.js';
import { checkListenOptions } from '../sockets/listen-options.js';
import { checkFields } from '../sockets/option-checks.js';
import type { TlsOptions } from '../sockets/tls-options.js';
import type { TcpOptions } from './options.js';
import { TcpTransport } from './tcp-transport.js';

export type { TcpOptions, TlsOptions };

/**
 * Links over TCP, encrypted where `tls` is given. Its transport info is `{ type: 'tcp', host, port }`, with `tls: true` where
 * they are: `host` an IP literal or, where `advertise.host` says so, a name. Node only.
 * @throws DisgoverError `ERR_BAD_OPTION`, `ERR_BAD_HOST`, `ERR_BAD_PORT`, `ERR_TLS_KEY_MISMATCH`, `ERR_TLS_EXPIRED`.
 */
export function tcp(options: TcpOptions = {}): Transport {
  checkFields('tcp: options', options, ['host', 'port', 'listen', 'advertise', 'tls']);
  const checked = checkListenOptions('tcp', options);
  const tls =
    options.tls === undefined ? undefined : checkTls('tcp', options.tls, { listens: checked.listen });
  return new TcpTransport({ ...checked, tls });
}
