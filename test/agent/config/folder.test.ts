// biome-ignore-all lint/suspicious/noTemplateCurlyInString: variables of the configuration have this form

import { mkdir, writeFile } from 'node:fs/promises';
import { hostname } from 'node:os';
import { join } from 'node:path';
import { expect } from 'chai';
import { configure } from '../../../src/agent/config/configure.js';
import { textOfProblem } from '../../../src/agent/config/problem.js';
import { withDataFolder } from '../../support/data-folder.js';
import { savedForms } from '../../support/saved-forms.js';

type Files = Readonly<Record<string, string | Uint8Array>>;

const read = (files: Files, environment = {}) =>
  withDataFolder(async (path) => {
    await mkdir(path);
    for (const [name, content] of Object.entries(files)) await writeFile(join(path, name), content);
    const folder = { path, name: '--config-dir' };
    return configure({ file: undefined, folder, environment, flags: { 'http.listen': '127.0.0.1:0' } });
  });
const withoutFolder = (text: string) => text.replace(/[^\s"]*\/agent\//g, '');
const problemsOf = (files: Files, environment = {}): Promise<string[]> =>
  read(files, environment).then(
    () => [],
    ({ problems }) => problems.map(textOfProblem).map(withoutFolder),
  );
const service = (name: string) => `[[service]]\nname = "${name}"\n`;

describe('a folder of configuration files', () => {
  it('merges its files in the order of their names', async () => {
    const { options } = await read({
      '20-db.toml': `tags.rack = "7"\n${service('db')}`,
      '10-web.TOML': `name = "north"\ntags.zone = "a"\n${service('web')}`,
    });
    expect(options).to.deep.include({ name: 'north', tags: { zone: 'a', rack: '7' } });
    expect(options.services?.map(({ name }) => name)).to.deep.equal(['web', 'db']);
  });

  it('reads each file in its own encoding and line ends', async () => {
    const forms = [...savedForms('').keys()];
    const files = forms.map((form) => [`${form}.toml`, savedForms(service(`ä ${form}`)).get(form)]);
    const { options } = await read(Object.fromEntries(files));
    expect(options.services?.map(({ name }) => name)).to.have.members(forms.map((form) => `ä ${form}`));
  });

  it('skips backup copies, and names empty files and those of other formats', async () => {
    const names = [
      'a.toml',
      'a.toml~',
      '.a.toml.swp',
      '#a.toml#',
      '._a.toml',
      'a.toml.bak',
      'a.toml.dpkg-old',
      'b.json',
    ];
    const { options, notes } = await read({
      ...Object.fromEntries(names.map((name) => [name, service('a')])),
      'c.toml': '\r\n',
    });
    expect(options.services).to.have.length(1);
    expect(notes.map(withoutFolder)).to.include.members([
      'b.json is ignored, because its name does not end in .toml',
      'c.toml is empty',
    ]);
  });

  it('names both places of a key, a tag or a service that is set twice', async () => {
    const text = `roles = ["a"]\ntags.zone = "a"\n${service('web')}`;
    expect(await problemsOf({ 'web copy.toml': `\n${text}`, 'web.toml': text })).to.deep.equal([
      'web.toml:1: BAD_OPTION: roles is also set in web copy.toml:2',
      'web.toml:2: BAD_OPTION: tags.zone is also set in web copy.toml:3',
      'web.toml:3: BAD_OPTION: another service has the id "web", at web copy.toml:4: give each an id',
    ]);
  });

  it('names the file and line that are not Unicode', async () => {
    const [problem] = await problemsOf({ 'a.toml': Buffer.from(service('ä'), 'latin1') });
    expect(problem).to.match(/^BAD_ENCODING: "a.toml": line 2 /);
  });
});

describe('a configuration file', () => {
  it('takes variables only if it asks for them', async () => {
    const { options, notes } = await read(
      {
        'a.toml':
          'expand_env = true\nname = "${HOSTNAME}"\ntags.a = "${A}-${B:-b}-$${C}"\n[[service]]\nname = "web"\nport = "${PORT}"',
        'b.toml': 'tags.b = "${A}"',
      },
      { A: '"${B}', PORT: '80\r' },
    );
    expect(options).to.deep.include({ name: hostname(), tags: { a: '"${B}-b-${C}', b: '${A}' } });
    expect(options.services?.[0]?.data).to.deep.equal({ port: 80 });
    expect(notes.join()).to.match(/b\.toml: .*expand_env/);
  });

  it('refuses a variable that is missing, empty or misspelt', async () => {
    const problems = await problemsOf(
      { 'a.toml': 'expand_env = true\nroles = [\n"${A}",\n"${B}",\n"${C",\n"${}"]' },
      { B: '' },
    );
    expect(problems.map((text) => text.split(': roles')[0])).to.deep.equal(
      [3, 4, 5, 6].map((line) => `a.toml:${line}: BAD_ENV`),
    );
  });

  it('takes durations with several units, and warns of a check of an address that the machine lacks', async () => {
    const check = 'check = { tcp = "203.0.113.7:80", interval = "1m30s", timeout = "500ms" }';
    const { options, notes } = await read({ 'a.toml': `grace = "1m2s3ms"\n${service('a')}${check}` });
    expect(options.graceMs).to.equal(62_003);
    expect(options.services?.[0]?.checks?.[0]).to.include({ interval: 90, timeout: 0.5 });
    expect(notes.join()).to.match(/a\.toml:4: .*checks\.networks/);
  });
});
