import { etcd } from '../../src/control/backends/etcd.js';
import { backendSuite } from '../../src/testing/backend-suite.js';
import { EtcdServers, hasEtcd } from '../support/etcd-servers.js';

describe('three etcd servers', function () {
  this.timeout(30_000);
  let servers: EtcdServers;

  before(async function () {
    // Debian has it as etcd-server.
    if (!hasEtcd) this.skip();
    servers = await EtcdServers.start();
  });
  after(() => servers?.close());

  backendSuite({ describe, it }, (store) => etcd({ endpoints: servers.endpoints, prefix: store }), {
    name: 'etcd',
  });
});
