import { mkdir, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { expect } from 'chai';
import { configure } from '../../../src/agent/config/configure.js';
import { checkStart, saveProtections } from '../../../src/agent/config/protections.js';
import { withDataFolder } from '../../support/data-folder.js';

const PROTECTED = 'require_identity = true\n';

/** The error code of a start after `change`, if the run before was protected by the file that `change` gets. */
const startAfter = (change: (file: string) => Promise<unknown>) =>
  withDataFolder(async (data) => {
    const path = join(data, 'conf.d');
    await mkdir(path, { recursive: true });
    const flags = { 'http.listen': '127.0.0.1:0', data_dir: data };
    const read = () =>
      configure({ file: undefined, folder: { path, name: '--config-dir' }, environment: {}, flags });
    await writeFile(join(path, 'auth.toml'), PROTECTED);
    await saveProtections(await read(), path, data);
    await change(join(path, 'auth.toml'));
    return checkStart(await read(), path).catch(({ code }) => code);
  });

describe('the next start of a protected agent', () => {
  it('is refused if the protecting file is empty or gone', async () => {
    for (const change of [(file: string) => writeFile(file, '\n'), rm])
      expect(await startAfter(change)).to.equal('ERR_CONFIG_NOT_FOUND');
  });

  it('goes ahead if the key is commented out, or has moved to another file', async () => {
    const move = (file: string) =>
      rm(file).then(() => writeFile(file.replace('auth.toml', 'b.toml'), PROTECTED));
    for (const change of [(file: string) => writeFile(file, `# ${PROTECTED}`), move])
      expect(await startAfter(change)).to.equal(undefined);
  });
});
