// @slow

import { etcd } from '../../src/control/backends/etcd.js';
import { backendSuite } from '../../src/testing/backend-suite.js';
import { EtcdServers } from '../support/etcd-servers.js';
import { needs } from '../support/needs.js';

describe('three etcd servers', () => {
  let servers: EtcdServers;

  before(async function () {
    // Debian has it as etcd-server.
    needs(this, 'etcd');
    servers = await EtcdServers.start();
  });
  after(() => servers?.close());

  backendSuite({ describe, it }, (store) => etcd({ endpoints: servers.endpoints, prefix: store }), {
    name: 'etcd',
  });
});
