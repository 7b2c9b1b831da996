// What the DNS server answers for each kind of name, in virtual time.

import { expect } from 'chai';
import { NameIndex } from '../../../src/agent/dns/name-index.js';
import type { DnsOptions } from '../../../src/agent/index.js';
import type { ClusterChange } from '../../../src/cluster/index.js';
import { Feed } from '../../../src/cluster/list/feed.js';
import { type Contact, Disgover, idOf } from '../../../src/index.js';
import { memory } from '../../../transports/memory/index.js';
import { AgentMachines, type Machine } from '../../support/agent-machines.js';
import { opt, responderOf, type Seen } from '../../support/responders.js';
import { sized } from '../../support/size.js';

const textOf = ({ type, data }: Seen) =>
  type === 'SRV' ? `${data.weight} ${data.port} ${data.target}` : `${type} ${data}`;

/** Entities are registered at one agent, and asked for at another. */
async function setUp(world: AgentMachines, options: Partial<DnsOptions>) {
  const [host, server] = [await world.add(), await world.add()] as [Machine, Machine];
  const ask = responderOf(server.agent, options);
  const put = async (name: string, body: object) => {
    const { status, json } = await host.ask('PUT', `/v1/names/${encodeURIComponent(name)}`, body);
    expect(status, json.message).to.be.oneOf([200, 201]);
    await world.runtime.sleep(300);
  };
  /** The records, or the code of an answer without any. `NODATA`: the name exists. */
  const dig = async (name: string, type = 'A') => {
    const { rcode, answers, authorities } = await ask(name, type, {}, 'tcp');
    const last = answers.at(-1);
    const endsInZone = last?.type === 'CNAME' && type !== 'CNAME' && `${last.data}`.endsWith('.disgover');
    const isNegative = (last === undefined || endsInZone) && ['NOERROR', 'NXDOMAIN'].includes(rcode);
    expect(authorities.map(({ type }) => type)).to.deep.equal(isNegative ? ['SOA'] : []);
    for (const soa of authorities)
      expect(
        `.${endsInZone ? last.data : name}`.toLowerCase().endsWith(`.${soa.name.toLowerCase()}`),
      ).to.equal(true);
    if (answers.length > 0) return answers.map(textOf).sort().join(', ');
    return rcode === 'NOERROR' ? 'NODATA' : rcode;
  };
  const startPlain = () => {
    const transport = memory({ network: world.network, host: '127.1.9.9' });
    return Disgover.start({ transport, seeds: [host.node.contact], runtime: world.runtime });
  };
  return { world, host, server, ask, put, dig, startPlain };
}

const served =
  (
    scenario: (scene: Awaited<ReturnType<typeof setUp>>) => Promise<void>,
    options: Partial<DnsOptions> = {},
  ) =>
  () => {
    const world = new AgentMachines();
    return world.runtime.run(async () => scenario(await setUp(world, options)));
  };

const web = (address: string, data: object = {}) => ({ service: 'web', data: { address, ...data } });

describe('DNS: an entity', () => {
  it(
    'has A and SRV, and other types are empty',
    served(async ({ put, dig }) => {
      await put('my.secret.dns.com', { data: { url: 'http://10.0.0.7:81/x' } });
      const name = 'my.secret.dns.com.disgover';
      expect(await dig(name)).to.equal('A 10.0.0.7');
      expect(await dig(name, 'SRV')).to.equal('1 81 0a000007.addr.disgover');
      expect(await dig('0a000007.addr.disgover')).to.equal('A 10.0.0.7');
      for (const type of ['AAAA', 'TXT', 'MX', 'CNAME', 'NS'])
        expect(await dig(name, type)).to.equal('NODATA');
    }),
  );

  it(
    'has AAAA for an IPv6 address',
    served(async ({ put, dig }) => {
      await put('db', { data: { address: '[FD00::7]:5432' } });
      const target = `fd${'0'.repeat(29)}7.addr.disgover`;
      expect([await dig('db.disgover', 'AAAA'), await dig(target, 'AAAA')]).to.deep.equal([
        'AAAA fd00::7',
        'AAAA fd00::7',
      ]);
      expect([await dig('db.disgover'), await dig('db.disgover', 'SRV')]).to.deep.equal([
        'NODATA',
        `1 5432 ${target}`,
      ]);
    }),
  );

  it(
    'without an address has the host of its node, and never its port',
    served(async ({ put, dig }) => {
      await put('db', {});
      expect([await dig('db.disgover'), await dig('db.disgover', 'SRV')]).to.deep.equal([
        'A 127.1.0.1',
        'NODATA',
      ]);
    }),
  );

  it(
    'at a host name is a CNAME, and SRV names the host',
    served(async ({ put, dig }) => {
      await put('db', { data: { url: 'https://DB.example.net' } });
      expect(await dig('db.disgover')).to.equal('CNAME db.example.net');
      expect(await dig('db.disgover', 'SRV')).to.equal('1 443 db.example.net');
      expect(await dig('_db._tcp.disgover')).to.equal('NODATA');
    }),
  );

  it(
    'at a name of the zone has the address of that name too, and a loop ends',
    served(async ({ put, ask }) => {
      const chain = async (name: string) =>
        (await ask(name, 'A')).answers.map(({ name, data }) => `${name} ${data}`);
      await put('db', { data: { host: 'm0.node.disgover' } });
      await put('alias', { data: { host: 'db.disgover' } });
      await put('loop', { data: { host: 'loop.disgover' } });
      expect(await chain('alias.disgover')).to.deep.equal([
        'alias.disgover db.disgover',
        'db.disgover m0.node.disgover',
        'm0.node.disgover 127.1.0.1',
      ]);
      expect(await ask('loop.disgover', 'A')).to.deep.include({ rcode: 'SERVFAIL', answers: [] });
    }),
  );

  it(
    'with an address that DNS cannot express exists, and has no records',
    served(async ({ put, dig }) => {
      for (const address of ['Room 7', `${'a'.repeat(64)}.example:80`, '10.0.0.256:80', 'a..b:80']) {
        await put('db', { data: { address } });
        expect([await dig('db.disgover'), await dig('db.disgover', 'SRV')]).to.deep.equal([
          'NODATA',
          'NODATA',
        ]);
      }
    }),
  );

  it(
    'is found in any letter case, and the lower-case name wins a tie',
    served(async ({ world, host, put, dig, ask }) => {
      await put('Billing', { data: { host: '10.0.0.1' } });
      expect(await dig('bILLing.DisGover')).to.equal('A 10.0.0.1');
      expect((await ask('bILLing.DisGover', 'A')).answers[0]?.name).to.equal('bILLing.DisGover');
      await put('billing', { data: { host: '10.0.0.2' } });
      expect(await dig('Billing.disgover')).to.equal('A 10.0.0.2');
      await host.ask('PUT', '/v1/names/billing/maintenance', {});
      await world.runtime.sleep(1_000);
      expect(await dig('billing.disgover')).to.equal('NXDOMAIN');
      await put('eu.billing', {});
      expect(await dig('billing.disgover')).to.equal('NODATA');
    }),
  );

  it(
    'takes precedence over a service whose name differs in letter case',
    served(async ({ put, dig }) => {
      await put('a', { service: 'Mail', data: { host: '10.0.0.1' } });
      expect(await dig('mail.disgover')).to.equal('A 10.0.0.1');
      await put('mail', { data: { host: '10.0.0.2' } });
      expect(await dig('mail.disgover')).to.equal('A 10.0.0.2');
      expect(await dig('mail.service.disgover')).to.equal('A 10.0.0.1');
      await put('b', { service: 'mail', data: { host: '10.0.0.3' } });
      expect(await dig('mail.disgover')).to.equal('A 10.0.0.1, A 10.0.0.3');
    }),
  );

  it(
    'makes its parent names answer NODATA until it ends',
    served(async ({ world, host, put, dig }) => {
      await put('my.secret.dns.com', {});
      const above = () =>
        Promise.all(['com', 'dns.com', 'secret.dns.com'].map((one) => dig(`${one}.disgover`)));
      expect(await above()).to.deep.equal(Array(3).fill('NODATA'));
      await host.ask('DELETE', '/v1/names/my.secret.dns.com');
      await world.runtime.sleep(2_000);
      expect(await above()).to.deep.equal(Array(3).fill('NXDOMAIN'));
    }),
  );

  it(
    'keeps its whole name in an entity zone',
    served(
      async ({ put, dig }) => {
        await put('my.secret.dns.com', { data: { address: '10.0.0.7:80' } });
        await put('dns.com', { data: { address: '10.0.0.8' } });
        expect(await dig('my.secret.dns.com', 'SRV')).to.equal('1 80 0a000007.addr.dns.com');
        expect(await dig('7.0.0.10.in-addr.arpa', 'PTR')).to.equal('PTR my.secret.dns.com');
        const names = [
          '0a000007.addr.dns.com',
          'dns.com',
          'secret.dns.com',
          'other.dns.com',
          'com',
          'xdns.com',
        ];
        const answers = await Promise.all(names.map((name) => dig(name)));
        expect(answers).to.deep.equal([
          'A 10.0.0.7',
          'A 10.0.0.8',
          'NODATA',
          'NXDOMAIN',
          'REFUSED',
          'REFUSED',
        ]);
      },
      { entityZones: ['DNS.com.'] },
    ),
  );

  it(
    'shows its data in TXT if that is turned on, and if it has at most 1,000 bytes',
    served(
      async ({ put, ask, dig }) => {
        const data = { note: 'é'.repeat(300) };
        await put('db', { data });
        const [record] = (await ask('db.disgover', 'TXT', {}, 'tcp')).answers;
        expect(JSON.parse(Buffer.concat(record?.data as never).toString())).to.deep.equal(data);
        expect(record?.ttl).to.equal(0);
        await put('db', { data: { note: 'x'.repeat(1_000) } });
        expect(await dig('db.disgover', 'TXT')).to.equal('NODATA');
      },
      { txt: true, ttl: 0 },
    ),
  );
});

describe('DNS: a service', () => {
  it(
    'has both address families, and the same first name at each address',
    served(async ({ put, dig, ask }) => {
      await put('b', web('10.0.0.7', { taggedAddresses: { lan_ipv6: { address: 'fd00::7' } } }));
      await put('a', { data: { host: '10.0.0.7' } });
      expect([await dig('web.service.disgover'), await dig('web.service.disgover', 'AAAA')]).to.deep.equal([
        'A 10.0.0.7',
        'AAAA fd00::7',
      ]);
      expect(await dig(`7.${'0.'.repeat(29)}d.f.ip6.arpa`, 'PTR')).to.equal('PTR b.disgover');
      for (let i = 0; i < 10; i++)
        expect((await ask('7.0.0.10.in-addr.arpa', 'PTR')).answers[0]?.data).to.equal('a.disgover');
    }),
  );

  it(
    'takes the data centre with the label dc, too',
    served(async ({ put, dig }) => {
      await put('one', web('10.0.0.7:80', { tags: ['blue'] }));
      for (const name of ['web.service', 'blue.web.service', '_web._tcp.service', '0a000007.addr'])
        expect(await dig(`${name}.dc1.dc.disgover`)).to.equal('A 10.0.0.7');
      for (const name of ['dc', 'dc1.dc', 'service.dc1.dc'])
        expect(await dig(`${name}.disgover`)).to.equal('NODATA');
    }),
  );

  it(
    'with a dot in its name is never taken for a tag, and the names above it exist',
    served(async ({ host, put, dig }) => {
      await put('dotted', { service: 'eu.pay', data: { host: '10.0.0.1', tags: ['new'] } });
      await put('tagged', { service: 'pay', data: { host: '10.0.0.2', tags: ['eu', 'new.eu'] } });
      for (const name of ['eu.pay.service', 'new.eu.pay.service', '_eu.pay._new.service'])
        expect(await dig(`${name}.disgover`)).to.equal('A 10.0.0.1');
      for (const name of ['pay._tcp.service', 'pay._tcp'])
        expect(await dig(`${name}.disgover`)).to.equal('NODATA');
      await host.ask('PUT', '/v1/names/dotted/maintenance');
      await put('other', {});
      expect(await dig('eu.pay.service.disgover')).to.be.oneOf(['NXDOMAIN', 'NODATA']);
      expect(await dig('_pay._eu.service.disgover')).to.equal('A 10.0.0.2');
    }),
  );

  it(
    'leaves out an instance of weight 0 while there is another one, except for Prometheus',
    served(async ({ host, put, dig }) => {
      await put('a', web('10.0.0.1:81', { weight: 0 }));
      expect(await dig('web.service.disgover', 'SRV')).to.equal('1 81 0a000001.addr.disgover');
      await put('b', web('10.0.0.2:82'));
      expect(await dig('web.service.disgover', 'SRV')).to.equal('1 82 0a000002.addr.disgover');
      expect(await dig('web.disgover')).to.equal('A 10.0.0.2');
      const exported = async (tool: string) =>
        JSON.stringify((await host.ask('GET', `/v1/export/${tool}`)).json);
      expect(await exported('traefik'))
        .to.include('10.0.0.2')
        .and.not.to.include('10.0.0.1');
      expect(await exported('prometheus')).to.include('10.0.0.1');
    }),
  );

  it(
    'has its healthy instances under all of its names',
    served(
      async ({ host, world, put, dig }) => {
        await put('a', web('10.0.0.1:81', { weight: 3, tags: ['Blue', 'v1.2'] }));
        await put('b', { ...web('10.0.0.2:82'), service: 'WEB' });
        await put('web', { data: { address: '10.0.0.9:89' } });
        for (const name of [
          'web',
          'web.service',
          '_web._tcp',
          '_web._tcp.service',
          'web.service.dc1',
          '_web._tcp.service.dc1',
          '_web._tcp.dc1',
        ])
          expect(await dig(`${name}.consul`, 'SRV'), name).to.equal(
            '1 82 0a000002.addr.consul, 3 81 0a000001.addr.consul',
          );
        for (const name of [
          'blue.web.service',
          'v1.2.web.service',
          '_web._blue.service.dc1',
          '_web._blue',
          '_web._blue.dc1',
        ])
          expect(await dig(`${name}.consul`), name).to.equal('A 10.0.0.1');
        for (const name of [
          'service',
          'dc1',
          'service.dc1',
          '_tcp',
          '_tcp.service',
          '_blue.service',
          '2.web.service',
          'addr',
          'node',
        ])
          expect(await dig(`${name}.consul`), name).to.equal('NODATA');
        for (const name of ['red.web.service', 'shop.service', '_shop._tcp', 'web.service.dc2', 'blue.web'])
          expect(await dig(`${name}.consul`), name).to.equal('NXDOMAIN');
        await host.ask('PUT', '/v1/names/a/maintenance', {});
        await world.runtime.sleep(1_000);
        expect([await dig('web.service.disgover'), await dig('a.disgover')]).to.deep.equal([
          'A 10.0.0.2',
          'NXDOMAIN',
        ]);
        await host.ask('DELETE', '/v1/names/b');
        await world.runtime.sleep(1_000);
        expect([await dig('web.service.disgover'), await dig('web.disgover')]).to.deep.equal([
          'NXDOMAIN',
          'A 10.0.0.9',
        ]);
      },
      { zones: ['disgover', 'consul'] },
    ),
  );

  it(
    'with host names in the zone answers with a name that has an address',
    served(async ({ put, dig }) => {
      await put('a', web('gone.node.disgover'));
      await put('b', web('m0.node.disgover'));
      for (let i = 0; i < 10; i++)
        expect(await dig('web.service.disgover')).to.equal('A 127.1.0.1, CNAME m0.node.disgover');
    }),
  );

  it(
    'has each address once, shuffled, and the addresses of its targets in the additional section',
    served(async ({ put, ask, dig }) => {
      for (const [i, address] of ['10.0.0.1:81', '10.0.0.1:82', '10.0.0.2:81', 'db.example:81'].entries())
        await put(`web-${i}`, web(address));
      expect(await dig('web.service.disgover')).to.equal('A 10.0.0.1, A 10.0.0.2');
      const firsts = new Set<string>();
      for (let i = 0; i < 40; i++) {
        const { answers, additionals } = await ask('web.service.disgover', 'SRV');
        firsts.add(textOf(answers[0] as Seen));
        expect(additionals.map(({ name, data }) => `${name} ${data}`).sort()).to.deep.equal([
          '0a000001.addr.disgover 10.0.0.1',
          '0a000002.addr.disgover 10.0.0.2',
        ]);
      }
      expect(firsts.size).to.equal(4);
    }),
  );

  it(
    "is truncated to the client's UDP size, and fills a whole message over TCP @slow",
    served(async ({ world, host, ask }) => {
      const add = async (from: number, to: number) => {
        const addresses = Array.from(
          { length: to - from },
          (_, i) => `10.0.${(from + i) >> 8}.${(from + i) & 255}:80`,
        );
        await Promise.all(
          addresses.map((address) => host.cluster.services.register('web', { data: { address } })),
        );
        await world.runtime.sleep(5_000);
      };
      const sizeOf = async (size: number | 'tcp' | undefined) => {
        const fields = typeof size === 'number' ? { additionals: [opt(size)] } : {};
        const reply = await ask('web.service.disgover', 'SRV', fields, size === 'tcp' ? 'tcp' : 'udp');
        expect(reply.bytes).to.be.at.most(
          size === 'tcp' ? 65_535 : Math.min(Math.max(size ?? 0, 512), 1_232),
        );
        return `${reply.answers.length}${reply.flag_tc ? ' TC' : ''}`;
      };
      await add(0, 25);
      expect(await Promise.all([undefined, 1, 511, 1_232, 65_535].map(sizeOf))).to.deep.equal([
        '11 TC',
        '11 TC',
        '11 TC',
        '25',
        '25',
      ]);
      await add(25, 1_000);
      expect([await sizeOf(4_096), await sizeOf('tcp')]).to.deep.equal(['20 TC', '1000']);
      await add(1_000, sized(1_600, 2_000));
      expect(await sizeOf('tcp')).to.equal('1559');
    }),
  );

  it("is correct after more changes than the cluster's feed keeps", () => {
    const changes = new Feed<ClusterChange>(1);
    let list: readonly Contact[] = [{ id: idOf('a'), service: 'web' }];
    const index = new NameIndex({
      changes,
      list: () => list,
      members: () => [],
      unhealthy: () => [],
    } as never);
    index.update();
    list = ['b', 'c'].map((name) => ({ id: idOf(name), service: 'web' }));
    for (const contact of list) changes.push({ type: 'registered', number: changes.last + 1, contact });
    index.update();
    expect([index.get('web.service'), index.has('a.entity')]).to.deep.equal([list, false]);
  });
});

describe('DNS: members, addresses and the zone', () => {
  it(
    'has each living member, without its port',
    served(async ({ world, host, dig }) => {
      expect([await dig('M0.node.disgover'), await dig('m1.node.dc1.disgover')]).to.deep.equal([
        'A 127.1.0.1',
        'A 127.1.0.2',
      ]);
      expect(await dig('m0.node.disgover', 'SRV')).to.equal('NODATA');
      await host.stop('close');
      await world.runtime.sleep(1_000);
      expect(await dig('m0.node.disgover')).to.equal('NXDOMAIN');
    }),
  );

  it(
    'names the member at an address, or else its entities and services',
    served(async ({ world, host, put, dig }) => {
      await put('local', {});
      await put('db', { data: { address: 'fd00::7' } });
      await host.cluster.services.register('web', { data: { address: '10.0.0.7:80' } });
      await world.runtime.sleep(300);
      expect(await dig('1.0.1.127.in-addr.arpa', 'PTR')).to.equal('PTR m0.node.disgover');
      expect(await dig('7.0.0.10.in-addr.arpa', 'PTR')).to.equal('PTR web.service.disgover');
      expect(await dig(`7.${'0.'.repeat(29)}d.f.ip6.arpa`, 'PTR')).to.equal('PTR db.disgover');
      expect(await dig('0.10.in-addr.arpa', 'PTR')).to.equal('NODATA');
      expect(await dig('8.0.0.10.in-addr.arpa', 'PTR')).to.equal('NXDOMAIN');
    }),
  );

  it(
    'gives no PTR name that resolves to another address',
    served(
      async ({ put, dig }) => {
        const names = ['db', 'DB', 'a.corp', 'web', 'x.web.service'];
        for (const [i, name] of names.entries()) await put(name, { data: { host: `10.0.0.${i}` } });
        await put('Db', { service: 'web', data: { host: '10.0.0.5', tags: ['x'] } });
        const answers = await Promise.all(
          [0, 1, 2, 3, 4, 5].map((i) => dig(`${i}.0.0.10.in-addr.arpa`, 'PTR')),
        );
        expect(answers).to.deep.equal([
          'PTR db.disgover',
          ...Array(4).fill('NODATA'),
          'PTR web.service.disgover',
        ]);
      },
      { zones: ['disgover', 'corp.disgover'] },
    ),
  );

  it(
    'has SOA and NS with an address, and does not recurse',
    served(async ({ ask, dig }) => {
      const { answers, additionals, flag_aa, flag_ra } = await ask('disgover', 'NS');
      expect([...answers, ...additionals].map(textOf)).to.deep.equal([
        'NS 7f000035.addr.disgover',
        'A 127.0.0.53',
      ]);
      expect([flag_aa, flag_ra]).to.deep.equal([true, false]);
      expect((await ask('disgover', 'SOA')).answers[0]?.data).to.include({ minimum: 5 });
      expect((await ask('a.b.DISGOVER', 'A')).authorities[0]).to.include({ name: 'DISGOVER', ttl: 5 });
      expect((await ask('disgover', 'ANY')).answers.map(({ type }) => type)).to.deep.equal(['HINFO']);
      expect([await dig('example.com'), await dig('.', 'NS')]).to.deep.equal(['REFUSED', 'REFUSED']);
    }),
  );
});

describe('DNS: a name that the cluster does not list', () => {
  it(
    'is looked up in the network, once a second',
    served(async ({ world, ask, dig, startPlain }) => {
      const plain = await startPlain();
      await plain.register({ id: idOf('actor.7'), data: { port: 81 } });
      const answers = await Promise.all(Array.from({ length: 100 }, () => dig('Actor.7.disgover')));
      expect([...new Set(answers), ask.responder.lookups.count]).to.deep.equal(['A 127.1.9.9', 1]);
      await plain.close();
      await world.runtime.sleep(2_000);
      expect(await dig('actor.7.disgover')).to.equal('NXDOMAIN');
    }),
  );

  it(
    'gets SERVFAIL beyond 10 lookups a second, while known names are answered',
    served(async ({ world, ask, put, dig, startPlain }) => {
      await put('a', web('10.0.0.1'));
      for (const second of '01234') await put(`b.inner-${second}`, {});
      await (await startPlain()).register({ id: idOf('actor') });
      await dig('actor.disgover');
      const codes: Promise<string>[] = [];
      for (let second = 0; second < 5; second++) {
        await world.runtime.sleep(1_000);
        for (let i = 0; i < 200; i++) codes.push(dig(`${second}-${i}.disgover`));
        expect(await dig(`inner-${second}.disgover`)).to.equal('NODATA');
        const known = ['a', 'web.service', 'shop.service', 'actor'].map((name) => dig(`${name}.disgover`));
        expect(await Promise.all(known)).to.deep.equal([
          'A 10.0.0.1',
          'A 10.0.0.1',
          'NXDOMAIN',
          'A 127.1.9.9',
        ]);
      }
      const missing = (await Promise.all(codes)).filter((code) => code !== 'SERVFAIL');
      expect(missing).to.deep.equal(Array(70).fill('NXDOMAIN'));
      expect(ask.responder.lookups.count).to.be.at.most(76);
    }),
  );

  it(
    'gets SERVFAIL if no node answers the lookup',
    served(async ({ world, host, server, dig }) => {
      world.partition([host], [server]);
      expect(await dig('db.disgover')).to.equal('SERVFAIL');
    }),
  );
});

describe('DNS: an agent that does not know its cluster yet', () => {
  it(
    'answers SERVFAIL',
    served(async ({ host, server }) => {
      for (const machine of [host, server]) await machine.stop();
      await server.start();
      expect((await responderOf(server.agent)('web.service.disgover', 'A')).rcode).to.equal('SERVFAIL');
    }),
  );
});
