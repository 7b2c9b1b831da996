// Every public function that takes options refuses an unknown one.

import { expect } from 'chai';
import { compose } from '../arbiters/compose.js';
import { gSet } from '../arbiters/g-set.js';
import { signed } from '../arbiters/signed.js';
import { union } from '../arbiters/union.js';
import { vectorClock } from '../arbiters/vector-clock.js';
import { actors } from '../src/actors/index.js';
import { type Agent, startAgent } from '../src/agent/index.js';
import { AgentClient } from '../src/client/index.js';
import { joinCluster, observeCluster } from '../src/cluster/index.js';
import { backendOfUrl, ControlLog, controller, copyLog, etcd, sqlite } from '../src/control/index.js';
import { Disgover } from '../src/index.js';
import { loadIdentity, loadSecretRing, loadSecrets, openIdentity } from '../src/io/key-file.js';
import { resolver } from '../src/resolve/index.js';
import { dnsNames, dnsSrv } from '../src/sources/dns/index.js';
import { seedFile } from '../src/sources/file/index.js';
import { kubernetes } from '../src/sources/kubernetes/index.js';
import { multicast } from '../src/sources/multicast/index.js';
import { registry } from '../src/sources/registry/index.js';
import { serf } from '../src/sources/serf/index.js';
import * as testing from '../src/testing/index.js';
import { Hub, memory } from '../transports/memory/index.js';
import { tcp } from '../transports/tcp/index.js';
import { ws } from '../transports/ws/index.js';
import { startBeside } from './support/agents.js';
import { withDataFolder } from './support/data-folder.js';
import { expectCode } from './support/expect-code.js';
import { warningsDuring } from './support/process-warnings.js';
import { SimulatedGroup } from './support/simulated-group.js';

const bogus = { bogus: 1 } as never;
const plusBogus = <Options>(options: Options): Options => ({ ...options, bogus: 1 });
const id = { name: 'db' };
const http = { host: '127.0.0.1', port: 0 };
const nodeOptions = () => ({ transport: memory({ network: new Hub() }) });
const runAgent = async (options: object, call = {}) =>
  (await startAgent({ node: nodeOptions(), http, ...options }, call)).close();
const noRunner = { describe() {}, it() {} };
const observe = (options: object, ofList: object) =>
  new SimulatedGroup().run(async (group) => {
    await joinCluster(await group.start('a'));
    (await observeCluster(await group.start('b', ['a']), options))?.list(ofList);
  });

async function expectOneWarning(call: () => unknown, code: string, text: string): Promise<void> {
  const warnings = await warningsDuring(call);
  expect(warnings.map((warning) => warning.code)).to.deep.equal([code]);
  expect(warnings[0]?.message).to.include(text);
}

describe('input that is not understood', () => {
  let agent: Agent;
  let client: AgentClient;
  let store: ReturnType<typeof sqlite>;
  const names = () => resolver(agent.cluster);
  const rooms = (prefix: string) => actors(agent.node, { prefix, activate: () => ({}) });

  before(async () => {
    agent = await startBeside(undefined, { node: { expect: 1 } });
    client = new AgentClient(agent.http);
    store = sqlite(':memory:');
  });
  after(() => Promise.all([agent.close(), store.close()]));

  const takingOnlyOptions = {
    tcp,
    ws,
    memory,
    compose,
    gSet,
    signed,
    union,
    etcd,
    seedFile,
    dnsNames,
    dnsSrv,
    kubernetes,
    multicast,
    registry,
    serf,
  };
  const refusing: Record<string, () => unknown> = {
    ...Object.fromEntries(
      Object.entries(takingOnlyOptions).map(([name, create]) => [
        name,
        () => (create as (options: never) => unknown)(bogus),
      ]),
    ),
    'tcp: tls': () => tcp({ tls: bogus }),
    'tcp: advertise': () => tcp({ advertise: bogus }),
    'ws: tls': () => ws({ tls: bogus }),
    'ws: advertise': () => ws({ advertise: bogus }),
    start: () => Disgover.start(plusBogus(nodeOptions())),
    'start: dial': () => Disgover.start({ ...nodeOptions(), dial: bogus }),
    'start: the call': () => Disgover.start(nodeOptions(), bogus),
    register: () => agent.node.register(id, bogus),
    unregister: () => agent.node.unregister(id, bogus),
    claim: () => agent.node.claim(id, bogus),
    find: () => agent.node.find(id, bogus),
    watch: () => agent.node.watch(id, bogus).next(),
    lookup: () => agent.node.lookup(id, bogus).next(),
    trace: () => agent.node.trace(id, bogus),
    ping: () => agent.node.ping(id, bogus),
    joinCluster: () => joinCluster(agent.node, bogus),
    'cluster.list': () => agent.cluster.list(bogus),
    'cluster.page': () => agent.cluster.page(bogus),
    'cluster.watch': () => agent.cluster.watch(bogus),
    'services.register': () => agent.cluster.services.register('db', bogus),
    'services.changed': () => agent.cluster.services.changed(0, bogus),
    'services.subscribe': () => agent.cluster.services.subscribe('db', bogus),
    'services.waitFor': () => agent.cluster.services.waitFor([], bogus),
    resolver: () => resolver(agent.cluster, bogus),
    endpoints: () => names().endpoints('db', bogus),
    connect: () => names().connect('db', bogus),
    socket: () => names().socket('db', bogus),
    interceptor: () => names().interceptor(bogus),
    grpc: () => names().grpc({} as never, bogus),
    actors: () => actors(agent.node, bogus),
    'actors.locate': () => rooms('a/').locate('x', bogus),
    'actors.call': () => rooms('b/').call('x', () => {}, bogus),
    sqlite: () => sqlite(':memory:', bogus),
    backendOfUrl: () => backendOfUrl('sqlite::memory:', bogus),
    controller: () => controller(store, bogus),
    'controller: orders': () => controller(store, { orders: bogus }),
    'ControlLog.open': () => ControlLog.open(store, bogus),
    'startAgent: node': () => runAgent({ node: plusBogus(nodeOptions()) }),
    'startAgent: dns': () => runAgent({ dns: plusBogus(http) }),
    'startAgent: services': () => runAgent({ services: [bogus] }),
    'startAgent: http.limits': () => runAgent({ http: { ...http, limits: bogus } }),
    'startAgent: http.tls': () => runAgent({ http: { ...http, tls: bogus } }),
    checkArbiter: () => testing.checkArbiter(vectorClock(), bogus),
    assertArbiter: () => testing.assertArbiter(vectorClock(), bogus),
    measureHops: () => testing.measureHops(bogus),
    'measureHops: the call': () => testing.measureHops({ nodes: 2 }, bogus),
    'runScenario: the scenario': () => testing.runScenario(bogus),
    AgentClient: () => new AgentClient(plusBogus({ url: agent.http })),
    'bootstrap.retry': () => agent.node.bootstrap.retry(bogus),
    observeCluster: () => observe(bogus, {}),
    'observer.list': () => observe({}, bogus),
    copyLog: () => copyLog(store, store, bogus),
    'ControlLog.watch': async () => {
      const own = sqlite(':memory:');
      const log = await ControlLog.open(own, { node: agent.id });
      try {
        log.watch(bogus);
      } finally {
        await log.close();
        await own.close();
      }
    },
    startAgent: () => runAgent(bogus),
    'startAgent: the call': () => runAgent({}, bogus),
    'startAgent: http': () => runAgent({ http: plusBogus(http) }),
    'startAgent: http.tokens': () =>
      runAgent({ http: { ...http, tokens: [plusBogus({ token: 'x'.repeat(16), scopes: ['read'] })] } }),
    'startAgent: dns.alsoAt': () => runAgent({ dns: { ...http, alsoAt: [plusBogus(http)] } }),
    'agent.reload': () => agent.reload(plusBogus({ node: nodeOptions(), http })),
    close: () => agent.node.close(bogus),
    'agent.close': () => agent.close(bogus),
    VirtualRuntime: () => new testing.VirtualRuntime(bogus),
    'VirtualRuntime.run': () => new testing.VirtualRuntime().run(() => {}, bogus),
    SimulatedNetwork: () => new testing.SimulatedNetwork(new testing.VirtualRuntime(), bogus),
    crash: () => new SimulatedGroup().network.crash('a', bogus),
    runScenario: () => testing.runScenario({ nodes: 2 }, bogus),
    backendSuite: () => testing.backendSuite(noRunner, () => expect.fail(), bogus),
    transportSuite: () => testing.transportSuite(noRunner, () => expect.fail(), bogus),
  };
  for (const [name, call] of Object.entries(refusing))
    it(`is refused by ${name}`, async () => {
      const { message } = await expectCode(Promise.resolve().then(call), 'ERR_BAD_OPTION');
      expect(message).to.include('"bogus"');
    });

  for (const [name, { value: method }] of Object.entries(
    Object.getOwnPropertyDescriptors(AgentClient.prototype),
  )) {
    if (name === 'constructor' || typeof method !== 'function') continue;
    it(`is refused by ${name} of the client`, async () => {
      const first = ['forget', 'service', 'instances'].includes(name) ? 'db' : id;
      const given = [...Array(name === 'forget' ? 1 : method.length).fill(first), bogus];
      const call = async () =>
        ((await Reflect.apply(method, client, given)) as AsyncIterator<unknown>).next();
      const { message } = await expectCode(call(), 'ERR_BAD_OPTION');
      expect(message).to.include(`.${name}: unknown option "bogus"`);
    });
  }

  for (const load of [loadIdentity, openIdentity, loadSecrets, loadSecretRing])
    it(`is refused by ${load.name}`, () =>
      withDataFolder(async (folder) => {
        await expectCode(load(`${folder}/key`, bogus), 'ERR_BAD_OPTION');
      }));

  const register = async (contact: object, options: object = {}) =>
    (await client.register({ ...contact }, options)).release();
  const mistakes: readonly (readonly [what: string, call: () => unknown, code: string, remedy: string])[] = [
    ['a ttl in quotes', () => register({ ...id, ttl: '5' }), 'BAD_TTL', 'number of seconds'],
    ['a mistyped name', () => register({ naem: 'db' }), 'UNKNOWN_FIELD', 'set name'],
    ['a name in place of an id', () => client.deregister('cart/ada'), 'NOT_FOUND', '{ name: "cart/ada" }'],
    [
      'a mistyped option of httpAgent',
      () => names().httpAgent({ connectTimeout: 1 } as never),
      'UNKNOWN_OPTION',
      'connectTimeoutMs',
    ],
    [
      'a function as key of httpsAgent',
      () => names().httpsAgent({ key() {} } as never),
      'UNKNOWN_OPTION',
      'keyOf',
    ],
  ];
  for (const [what, call, code, remedy] of mistakes)
    it(`has its remedy named: ${what}`, () => expectOneWarning(call, `ERR_${code}`, remedy));

  it('is refused by the agent in a contact, a check or a report', async () => {
    await expectCode(client.put({ ...id, ttlMs: 5_000 } as never), 'ERR_UNKNOWN_FIELD');
    await expectCode(client.put(id, { check: plusBogus({ ttl: 5 }) }), 'ERR_BAD_CHECK');
    await expectCode(client.report(id, plusBogus({ status: 'passing' })), 'ERR_UNKNOWN_FIELD');
  });

  it('does not include undefined values, options of Node.js or fields of an arbiter', async () => {
    const warnings = await warningsDuring(async () => {
      await runAgent({ unset: undefined });
      names().httpsAgent({ key: 'pem', keepAlive: true, timeout: 1, maxSockets: 1, servername: 'db' });
      await register({ service: 'db', ttl: 5, zone: 'a' });
    });
    expect(warnings).to.deep.equal([]);
  });
});
