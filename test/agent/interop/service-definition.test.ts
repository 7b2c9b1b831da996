import { expect } from 'chai';
import { parseGoDuration } from '../../../src/agent/http/interop/consul/go-duration.js';
import { readDefinition } from '../../../src/agent/http/interop/consul/service-definition.js';
import { expectThrowsCode } from '../../support/expect-code.js';

describe('the definition of a service, as clients of Consul send it', () => {
  it('is read in any letter case, with and without underscores', () => {
    const definition = {
      id: 'web-1',
      name: 'web',
      data: { id: 'web-1', address: '10.0.0.7', port: 80, tags: ['a'] },
      check: { ttl: 90 },
    };
    const service = {
      ID: 'web-1',
      Name: 'web',
      Address: '10.0.0.7',
      Port: 80,
      Tags: ['a'],
      Check: { TTL: '1m30s' },
    };
    expect(readDefinition(service)).to.deep.equal(definition);
    const inSmallLetters = { id: 'web-1', name: 'web', address: '10.0.0.7', port: 80, tags: ['a'] };
    const check = { ttl: '90s', deregister_critical_service_after: '1h', Status: 'passing' };
    expect(readDefinition({ ...inSmallLetters, checks: [check], enable_tag_override: true })).to.deep.equal(
      definition,
    );
  });

  it('may have empty fields', () => {
    const empty = { Kind: '', Tags: null, Port: 0, Connect: null, Proxy: {}, Checks: [], Address: '' };
    expect(readDefinition({ Name: 'web', ...empty })).to.deep.equal({
      id: 'web',
      name: 'web',
      data: { id: 'web' },
    });
  });

  it('may ask for a check by HTTP or TCP', () => {
    const check = { HTTP: 'http://127.0.0.1:80/', Interval: '10s', Timeout: '500ms' };
    expect(readDefinition({ Name: 'web', Check: check }).check).to.deep.equal({
      http: check.HTTP,
      interval: 10,
      timeout: 1,
    });
  });

  const refused: [service: object, message: string][] = [
    [{}, 'Name is missing'],
    [{ Name: 7 }, 'name must be a text, got 7'],
    [{ Name: 'web', Tags: 'blue' }, 'tags must be a list of texts'],
    [{ Name: 'web', Port: '80' }, 'port must be an integer'],
    [{ Name: 'web', Connect: { Native: true } }, 'Connect is not supported'],
    [{ Name: 'web', Check: { Args: ['ls'], Interval: '1s' } }, 'Check.Args is not supported'],
    [{ Name: 'web', Check: { TTL: 10 } }, 'ttl must be a text'],
    [{ Name: 'web', Check: { TTL: 'soon' } }, 'duration'],
    [{ Name: 'web', Check: { Interval: '1s' } }, 'one of TTL, HTTP, TCP'],
    [{ Name: 'web', Checks: [{ TTL: '1s' }, { TTL: '2s' }] }, 'got 2'],
  ];
  for (const [service, message] of refused)
    it(`is refused: ${JSON.stringify(service)}`, () => {
      expect(expectThrowsCode(() => readDefinition(service), 'ERR_BAD_FIELD').message).to.contain(message);
    });
});

describe('parseGoDuration', () => {
  it("reads durations in Go's format", () => {
    const read = ['10s', '1m30s', '1.5h', '60000ms', '0s'].map(parseGoDuration);
    expect(read).to.deep.equal([10_000, 90_000, 5_400_000, 60_000, 0]);
    expect(['', '10', '-1s', '1 s', '1d'].map(parseGoDuration)).to.deep.equal(new Array(5).fill(undefined));
  });
});
