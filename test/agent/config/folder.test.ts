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

describe('a setting below a free-form table', () => {
  const notesOf = async (text: string) => (await read({ 'a.toml': text })).notes.map(withoutFolder);
  const check = '[[service.check]]\nhttp = "http://127.0.0.1:1"\n';

  for (const [table, key, home] of [
    ['[tags]', 'secret_file', 'above the first [table]'],
    ['[tags]', 'token_file', 'below [http]'],
    [`${service('a')}[service.meta]`, 'port', 'directly below [[service]]'],
    [`${service('a')}[service.data]`, 'http.token_file', 'above the first [table]'],
    [`${service('a')}[service.locality]`, 'group', 'above the first [table]'],
    [`${service('a')}${check}[service.check.headers]`, 'interval', 'directly below [[service.check]]'],
  ] as const)
    it(`is named with its place: ${key} below ${table.split('\n').at(-1)}`, async () => {
      const notes = await notesOf(`${table}\n${key} = "x"\n`);
      expect(notes).to.have.length(1);
      expect(notes[0])
        .to.include(`a.toml:${table.split('\n').length + 1}: ${key} has no effect`)
        .and.include(home);
    });

  it('is a label if it is quoted, inline, written with its table, or no setting', async () => {
    for (const text of [
      '[tags]\n"group" = "x"',
      'tags = { group = "x" }',
      'tags.group = "x"',
      '[tags]\nttl = "x"',
    ])
      expect(await notesOf(text)).to.deep.equal([]);
  });
});

describe('a check of a configuration file', () => {
  it('takes fractions of a unit, and numbers and Booleans from variables', async () => {
    const fields = 'interval = "1.5s"\nfailures_before_critical = "${N}"\nredirects = "${B}"\nname = "${N}"';
    const text = `expand_env = true\n${service('a')}[[service.check]]\nhttp = "http://127.0.0.1:1"\n${fields}`;
    const { options } = await read({ 'a.toml': text }, { N: '3', B: 'false' });
    expect(options.services?.[0]?.checks?.[0]).to.include({
      interval: 1.5,
      failuresBeforeCritical: 3,
      redirects: false,
      name: '3',
    });
  });
});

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
