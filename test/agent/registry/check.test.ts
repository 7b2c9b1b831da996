import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { createServer as createTcpServer, type Server } from 'node:net';
import { expect } from 'chai';
import { type Check, checkCheck } from '../../../src/agent/registry/check.js';
import { probe } from '../../../src/agent/registry/probe.js';
import { SystemRuntime } from '../../../src/base/runtime/system-runtime.js';
import { idOf } from '../../../src/index.js';
import { withAgents } from '../../support/agents.js';
import { expectThrowsCode } from '../../support/expect-code.js';
import { until } from '../../support/until.js';

/** A client on this machine, and one elsewhere. */
const [here, there] = ['127.0.0.1', '10.0.0.7'];

const refused: readonly (readonly [check: unknown, from: string, told: string])[] = [
  ['tcp', here, 'expected an object'],
  [{}, here, 'got none'],
  [{ tcp: '127.0.0.1:80', http: 'http://127.0.0.1/' }, here, 'got tcp and http'],
  [{ ttl: 10, intervall: 3 }, here, 'did you mean "interval"'],
  [{ ttl: 0 }, here, 'ttl must be an integer'],
  [{ ttl: '10s' }, here, 'got string "10s"'],
  [{ tcp: '127.0.0.1:80', timeout: 0.5 }, here, 'timeout must be an integer'],
  [{ tcp: '127.0.0.1' }, here, 'HOST:PORT'],
  [{ tcp: '127.0.0.1:80/path' }, here, 'HOST:PORT'],
  [{ tcp: 80 }, here, 'tcp'],
  [{ http: 'https://127.0.0.1/' }, here, 'http://'],
  [{ http: 'localhost:8080' }, here, 'begins with http://, got string "localhost:8080"'],
  [{ http: 'http://me:secret@127.0.0.1/' }, here, 'credentials'],
  [{ http: 'http://example.net/' }, here, 'IP address'],
  [{ http: 'http://10.0.0.8/' }, there, '10.0.0.8 is not the registering host, 10.0.0.7'],
  [{ tcp: '127.0.0.1:80' }, there, 'is not the registering host'],
  [{ http: 'http://localhost/' }, there, 'is not the registering host'],
  [{ tcp: '10.0.0.7:80' }, here, 'is not the registering host'],
];

const taken: readonly (readonly [check: Check, from: string])[] = [
  [{ ttl: 10 }, there],
  [{ tcp: '10.0.0.7:80', interval: 5, timeout: 1 }, there],
  [{ tcp: '10.0.0.7:80' }, '::ffff:10.0.0.7'],
  [{ http: 'http://10.0.0.7/health?deep=1' }, there],
  [{ http: 'http://localhost:8080/' }, here],
  [{ tcp: '[::1]:80' }, here],
  [{ tcp: '127.0.0.2:8080' }, '::1'],
];

describe('checkCheck', () => {
  for (const [check, from, told] of refused)
    it(`refuses ${JSON.stringify(check)} of ${from}`, () => {
      const fault = expectThrowsCode(() => checkCheck(check as Check, from), 'ERR_BAD_CHECK');
      expect(fault.message).to.contain(told);
    });

  for (const [check, from] of taken)
    it(`accepts ${JSON.stringify(check)} of ${from}`, () => {
      expect(() => checkCheck(check, from)).not.to.throw();
    });
});

async function withServer(server: Server, use: (port: number) => Promise<void>): Promise<void> {
  await once(server.listen(0, here), 'listening');
  try {
    await use((server.address() as AddressInfo).port);
  } finally {
    if (server.listening) server.close();
  }
}

describe('probe', () => {
  const runtime = new SystemRuntime();

  for (const [status, passes] of [
    [200, true],
    [204, true],
    [302, false],
    [503, false],
  ] as const)
    it(`${passes ? 'passes' : 'fails'} with status ${status}`, () =>
      withServer(
        createServer((_request, response) => response.writeHead(status, { Location: '/' }).end()),
        async (port) => {
          const reason = await probe({ http: `http://${here}:${port}/secret` }, runtime, 2_000);
          expect(reason).to.equal(passes ? undefined : `http://${here}:${port}: status ${status}`);
        },
      ));

  it('fails if no answer comes in time', () =>
    withServer(createServer(), async (port) => {
      expect(await probe({ http: `http://${here}:${port}/` }, runtime, 50)).to.match(/no answer in/);
      expect(await probe({ tcp: `${here}:${port}` }, runtime, 2_000)).to.equal(undefined);
    }));

  it('fails at a closed port', async () => {
    let free = 0;
    await withServer(createTcpServer(), async (port) => {
      free = port;
    });
    expect(await probe({ tcp: `${here}:${free}` }, runtime, 2_000)).to.match(/ECONNREFUSED/);
  });
});

describe('a registration with a check', () => {
  it('is in the lists for as long as it passes', () =>
    withAgents(2, {}, async ([one, other]) => {
      let status = 200;
      const server = createServer((_request, response) => response.writeHead(status).end());
      await withServer(server, async (port) => {
        const id = idOf('web');
        const check = { http: `http://${here}:${port}/`, interval: 1 };
        await one.registry.put({ id, data: 7 }, { check });
        const isListed = () => other?.registry.get(id)?.data === 7;
        await until(isListed);
        status = 503;
        await until(() => !isListed());
        expect(one.registry.size).to.equal(1);
        status = 200;
        await until(isListed);
        status = 503;
        await until(() => !isListed());
        expect(await one.registry.delete(id)).to.equal(true);
        expect(one.registry.size).to.equal(0);
      });
    }));

  it('passes by being renewed in time', () =>
    withAgents(1, {}, async ([{ registry }]) => {
      const id = idOf('worker');
      await registry.put({ id }, { ttl: 60, check: { ttl: 1 } });
      await until(() => registry.get(id) === undefined);
      expect(await registry.renew(id)).to.include({ ttl: 60 });
      await until(() => registry.get(id) !== undefined);
    }));
});
