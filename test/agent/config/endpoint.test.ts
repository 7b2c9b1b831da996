import { expect } from 'chai';
import { parseEndpoint } from '../../../src/agent/config/endpoint.js';
import { expectThrowsCode } from '../../support/expect-code.js';

describe('parseEndpoint', () => {
  const parse = parseEndpoint('--listen');

  it('takes an address as a seed is written, and port 0', () => {
    expect(parse('tcp://127.0.0.1:0')).to.deep.equal({ type: 'tcp', host: '127.0.0.1', port: 0 });
    expect(parse('[::1]:6742')).to.deep.equal({ type: 'tcp', host: '::1', port: 6742 });
    const overWs = { type: 'ws', host: '127.0.0.1', port: 80, path: '/nodes' };
    expect(parse('ws://127.0.0.1:80/nodes')).to.deep.equal(overWs);
    const advertised = { type: 'ws', host: 'node.example', port: 443, tls: true };
    expect(parseEndpoint('--advertise')('wss://node.example:443')).to.deep.equal(advertised);
  });

  it('takes it with quotes and blanks around it, as files of variables have it', () => {
    const address = { type: 'tcp', host: '::1', port: 6742 };
    for (const text of [' TCP://[0:0:0:0:0:0:0:1]:6742 ', '"tcp://[::1]:6742"'])
      expect(parse(text)).to.deep.equal(address);
  });

  it('says that it is the port when it is', () => {
    for (const port of ['abc', '', '-1', '0x50', '123456', '1 2']) {
      expectThrowsCode(() => parse(`tcp://127.0.0.1:${port}`), 'ERR_BAD_PORT');
    }
  });

  it('refuses what is no address over TCP or WebSocket', () => {
    expectThrowsCode(() => parse('memory://127.0.0.1:80'), 'ERR_BAD_OPTION');
    expectThrowsCode(() => parse('127.0.0.1'), 'ERR_BAD_OPTION');
  });
});
