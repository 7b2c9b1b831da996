import { readFileSync } from 'node:fs';
import { expect } from 'chai';
import { checkNodeVersion, MIN_NODE } from '../../../src/agent/config/node-version.js';

describe('checkNodeVersion', () => {
  it('accepts the same versions as package.json', () => {
    const { engines } = JSON.parse(readFileSync(new URL('../../../package.json', import.meta.url), 'utf8'));
    expect(engines.node).to.equal(`>=${MIN_NODE}`);
    for (const version of ['20.19.0', '20.20.2', '26.1.0']) checkNodeVersion(version);
    expect(() => checkNodeVersion('18.20.4')).to.throw('NODE_TOO_OLD: need >= 20.19, have 18.20.4');
    expect(() => checkNodeVersion('20.9.0')).to.throw('NODE_TOO_OLD');
  });
});
