import { mkdir, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { expect } from 'chai';
import { configure } from '../../../src/agent/config/configure.js';
import { checkStart, saveProtections } from '../../../src/agent/config/protections.js';
import { withDataFolder } from '../../support/data-folder.js';

const PROTECTED = 'require_identity = true\n';

/** The error code or the notes of a start after `change`, if the run before was protected by the file that `change` gets. */
const startAfter = (change: (file: string) => Promise<unknown>, hasFolder = true) =>
  withDataFolder(async (data) => {
    const path = join(data, 'conf.d');
    await mkdir(path, { recursive: true });
    const flags = { 'http.listen': '127.0.0.1:0', data_dir: data };
    const read = () =>
      configure({ file: undefined, folder: { path, name: '--config-dir' }, environment: {}, flags });
    await writeFile(join(path, 'auth.toml'), PROTECTED);
    await saveProtections(await read(), data);
    await change(join(path, 'auth.toml'));
    return checkStart(await read(), hasFolder ? path : undefined).catch(({ code }) => code);
  });

describe('the next start of a protected agent', () => {
  it('is refused if the protecting file is empty or gone', async () => {
    for (const change of [(file: string) => writeFile(file, '\n'), rm])
      expect(await startAfter(change)).to.equal('ERR_CONFIG_NOT_FOUND');
  });

  it('warns if the key is commented out, or if the folder is no longer given', async () => {
    const warning = ['require_identity is no longer set, so it no longer protects this agent'];
    expect(await startAfter((file) => writeFile(file, `# ${PROTECTED}`))).to.deep.equal(warning);
    expect(await startAfter(rm, false)).to.deep.equal(warning);
  });

  it('says nothing if the key has moved to another file', async () => {
    const move = (file: string) =>
      rm(file).then(() => writeFile(file.replace('auth.toml', 'b.toml'), PROTECTED));
    expect(await startAfter(move)).to.deep.equal([]);
  });
});
