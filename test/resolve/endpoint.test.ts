import { expect } from 'chai';
import type { Contact } from '../../src/index.js';
import { endpointOf, targetOf } from '../../src/resolve/endpoint.js';

const transport = { type: 'tcp', host: '127.0.0.1', port: 6742 };
const contact = (data: unknown) => ({ id: 'YQ==', data, transport }) as Contact;

describe('endpointOf', () => {
  const endpoints: [data: unknown, target: string | undefined, scheme?: string, path?: string][] = [
    [{ url: 'https://10.0.0.7:8443/api?x=1' }, '10.0.0.7:8443', 'https', '/api'],
    [{ url: 'HTTPS://printer.example' }, 'printer.example:443', 'https'],
    [{ url: 'http://user:secret@a:81' }, 'a:81', 'http'],
    [{ url: 'http://10.0.0.7:81/a-b/c' }, '10.0.0.7:81', 'http', '/a-b/c'],
    [{ url: 'http://10.0.0.7/a/../b.html' }, '10.0.0.7:80', 'http', '/b.html'],
    [{ url: 'redis://a' }, 'a:6379', 'redis'],
    [{ url: 'rediss://:secret@a/2' }, 'a:6379', 'rediss', '/2'],
    [{ url: 'redis://a', port: 6380 }, 'a:6380', 'redis'],
    [{ url: 'postgres://app@a/shop?sslmode=require' }, 'a:5432', 'postgres', '/shop'],
    [{ url: 'postgresql://[::1]' }, '[::1]:5432', 'postgresql'],
    [{ url: 'postgres://a:6432' }, 'a:6432', 'postgres'],
    [{ url: 'mqtts://a' }, 'a:8883', 'mqtts'],
    [{ url: 'constructor://a' }, 'a', 'constructor'],
    [{ address: '10.0.0.7:80' }, '10.0.0.7:80'],
    [{ address: 'http://10.0.0.7/x' }, '10.0.0.7:80', 'http', '/x'],
    [{ address: '10.0.0.7', port: 81 }, '10.0.0.7:81'],
    [{ address: '10.0.0.7:80', port: 81 }, '10.0.0.7:80'],
    [{ address: '10.0.0.7' }, '10.0.0.7'],
    [{ address: '2001:DB8::1', port: 80 }, '[2001:db8::1]:80'],
    [{ address: '[::1]:80' }, '[::1]:80'],
    [{ address: '::1' }, '[::1]'],
    [{ host: 'web-1', port: '80' }, 'web-1:80'],
    [{ room: 7 }, '127.0.0.1'],
    [{ port: 80 }, '127.0.0.1:80'],
    [undefined, '127.0.0.1'],
    ['text', '127.0.0.1'],
    [{ address: 'Room 7' }, undefined],
    [{ address: '999.1.1.1:80' }, undefined],
    [{ address: { ip: '10.0.0.7' }, port: 80 }, undefined],
    [{ url: null, address: '', port: 80 }, '127.0.0.1:80'],
    [{ address: '12345' }, undefined],
    [{ address: 'a..b' }, undefined],
    [{ address: 'my_db.example.:80' }, 'my_db.example.:80'],
    [{ address: 'a:99999' }, undefined],
    [{ address: 'somebody@example.com' }, undefined],
  ];
  for (const [data, target, scheme, path = ''] of endpoints)
    it(`reads ${JSON.stringify(data)} as ${target}`, () => {
      const endpoint = endpointOf(contact(data));
      expect(endpoint && targetOf(endpoint)).to.equal(target);
      if (endpoint !== undefined) expect([endpoint.scheme, endpoint.path]).to.deep.equal([scheme, path]);
    });

  it('takes the first address of a node that has several, and none of a node that has none', () => {
    expect(
      endpointOf({
        id: 'YQ==',
        transport: [transport, { type: 'ws', host: 'b', port: 1 }],
      } as object as Contact)?.host,
    ).to.equal('127.0.0.1');
    expect(endpointOf({ id: 'YQ==' } as Contact)).to.equal(undefined);
  });

  it('does not take the host of a relay', () => {
    const relayed = { ...contact({ port: 80 }), transport: [{ ...transport, via: 'Yg==' }] };
    expect(endpointOf(relayed)).to.equal(undefined);
  });

  it('refuses a host that is not a string', () => {
    const host = { toString: 1, valueOf: 1 };
    expect(endpointOf({ id: 'YQ==', transport: { type: 'tcp', host } } as object as Contact)).to.equal(
      undefined,
    );
  });
});
