import { execFile } from 'node:child_process';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import { expect } from 'chai';
import { suiteNeeds } from '../support/needs.js';

const unit = fileURLToPath(new URL('../../packaging/disgover.service', import.meta.url));
const analyze = (...args: string[]) => promisify(execFile)('systemd-analyze', args);

describe('packaging/disgover.service', () => {
  suiteNeeds('systemd-analyze');

  it('is a valid unit', async () => {
    // Keys that systemd does not know are warnings, and no failure.
    expect(await analyze('verify', unit)).to.deep.equal({ stdout: '', stderr: '' });
  });

  it('has a systemd exposure level below 2', async () => {
    const { stdout } = await analyze('security', '--offline=true', '--threshold=20', unit);
    expect(stdout).to.match(/Overall exposure level for disgover\.service: 1\.\d OK/);
  });
});
