import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { Readable } from 'node:stream';
import { expect } from 'chai';
import { configure } from '../../src/agent/config/configure.js';
import { failureOf } from '../../src/cli/output/failure.js';
import { Output } from '../../src/cli/output/output.js';
import { makeProgram } from '../../src/cli/program.js';
import { AgentClient } from '../../src/client/index.js';
import { built, Command, endAll, main, run } from '../support/command.js';
import { needs } from '../support/needs.js';

const here = ['--listen', 'tcp://127.0.0.1:0', '--http', '127.0.0.1:0', '--expect', '1'];

/** What is wrong with the command line: arguments → exit code, message. */
const refused: [args: string[], code: number, message: RegExp][] = [
  [['--sed', 'a'], 64, /^UNKNOWN_FLAG: "--sed" \(did you mean "--seed"\)$/],
  [['--store=etcd://u:secret@a:1'], 64, /^UNKNOWN_FLAG: "--store=etcd:\*\*\*@a:1"/],
  [['--control', 'etcd://u:secret@a:1?x'], 64, /^BAD_URL: --control: .* got "etcd:\/\/u:\*\*\*@a:1\?x"$/],
  [['--data'], 64, /^MISSING_VALUE: "--data <directory>"$/],
  [['--name', 'a', '--name', 'b'], 64, /^DUPLICATE_FLAG: --name "a" and "b"$/],
  [['--http', '127.0.0.1:abc'], 64, /^BAD_PORT: --http: integer 0\.\.65535, got "abc"$/],
  [['--http', '127.0.0.1:0x50'], 64, /^BAD_PORT: --http: /],
  [['--start-wait', '1y', '--expect', '0'], 64, /^BAD_OPTION: --expect .* \(and 1 more\)$/],
  [
    ['--log-level', 'xml'],
    64,
    /^BAD_OPTION: --log-level must be debug, info, warn, error, got string "xml"$/,
  ],
  [['--seed', 'host'], 64, /^BAD_SEED: --seed: "host": expected host:port$/],
  [['--seed', '[::1'], 64, /^BAD_SEED: --seed: "\[::1": unbalanced bracket$/],
  [['--seed', '::1:6742'], 64, /^BAD_SEED: --seed: "::1:6742": write \[::1\]:6742$/],
  [['--token', 's3cret'], 64, /^SECRET_ON_COMMAND_LINE: use --token-file$/],
  [['--token-file', '/absent'], 66, /^TOKEN_FILE_MISSING: --token-file: "\/absent" cannot be read: ENOENT/],
  [
    ['--secret-file', '/absent'],
    66,
    /^KEY_FILE_UNREADABLE: --secret-file: "\/absent" cannot be read: ENOENT/,
  ],
  [['--config', '/'], 66, /^CONFIG_IS_DIRECTORY: "\/" cannot be read: EISDIR, it is a directory$/],
  [
    ['--config', '/absent'],
    78,
    /^CONFIG_NOT_FOUND: "\/absent" cannot be read: ENOENT, no such file or directory$/,
  ],
  [
    ['--listen', '192.0.2.1:0'],
    71,
    /^ADDRESS_NOT_AVAILABLE: --listen: tcp:\/\/192\.0\.2\.1:0: this host has no such address$/,
  ],
  [
    ['--http', '0.0.0.0:0'],
    78,
    /^INSECURE_BIND: --http: 0\.0\.0\.0 can be reached by others: set --token-file or --http-insecure$/,
  ],
];

describe('the flags of an agent', () => {
  // The first one loads the agent.
  for (const [args, code, message] of refused) {
    it(`are refused: ${args.join(' ')}`, async () => {
      const context = { output: new Output({ isJson: false }), interruption: new AbortController().signal };
      const program = makeProgram(context);
      const given = args.includes('--http') ? args : [...args, '--http', '127.0.0.1:0'];
      const { exitCode, report } = await program
        .parseAsync(['agent', ...(args[0] === '--data' ? args : given)], { from: 'user' })
        .then(() => expect.fail('it went well'), failureOf);
      expect(exitCode, report?.message).to.equal(code);
      expect(report?.message).to.match(message);
    });
  }
});

describe('an unreadable configuration file', () => {
  let folder: string;
  before(async () => {
    folder = await mkdtemp(join(tmpdir(), 'disgover-'));
    await writeFile(join(folder, 'latin-1'), Buffer.from('name = "Zürich"', 'latin1'));
  });
  after(() => rm(folder, { recursive: true }));

  const files: [path: string, code: number][] = [
    ['.', 66],
    ['absent', 78],
    ['latin-1', 78],
  ];
  for (const [path, code] of files) {
    it(`ends the agent with ${code}, by a flag or a variable: ${path}`, async () => {
      for (const name of ['--config', 'DISGOVER_CONFIG']) {
        const file = { path: join(folder, path), name };
        const { exitCode } = await configure({ file, environment: {}, flags: {} }).then(
          () => expect.fail('it went well'),
          failureOf,
        );
        expect(exitCode, name).to.equal(code);
      }
    });
  }
});

describe('disgover agent', () => {
  let folder: string;
  before(async () => {
    await built();
    folder = await mkdtemp(join(tmpdir(), 'disgover-'));
  });
  after(() => rm(folder, { recursive: true }));
  afterEach(endAll);

  for (const signal of ['SIGTERM', 'SIGINT'] as const) {
    it(`prints its addresses when it is ready, and exits with 0 at ${signal}`, async () => {
      const agent = new Command(['agent', '--json', ...here]);
      const { id, listen, http } = JSON.parse(await agent.line());
      expect(listen).to.match(/^tcp:\/\/127\.0\.0\.1:\d+$/);
      const members = (await (await fetch(`${http}/v1/members`)).json()) as { readonly me: string };
      expect(members.me).to.equal(id);
      agent.signal(signal);
      expect(await agent.ended).to.include({ code: 0, stderr: '' });
    });
  }

  it('says how many members there are when it has joined @slow', async () => {
    const { listen } = JSON.parse(await new Command(['agent', '--json', ...here]).line());
    const joined = new Command(['agent', ...here, '--seed', listen]);
    expect(await joined.line(/^joined/)).to.equal('joined: 2 members');
  });

  it('exits with 0 at SIGTERM during --start-wait @slow', async () => {
    const agent = new Command(['agent', ...here, '--start-wait', '1h', '--log-level', 'info']);
    await agent.errorLine(/starts in/);
    agent.signal('SIGTERM');
    expect(await agent.ended).to.include({ code: 0, stdout: '' });
  });

  it('names the roles that it waits for with --needs @slow', async () => {
    const agent = new Command(['agent', ...here, '--needs', 'dns']);
    await agent.errorLine(/waits until other members have the roles that it needs: dns/);
    agent.signal('SIGTERM');
    expect(await agent.ended).to.include({ code: 0, stdout: '' });
  });

  it('reports all configuration problems as one JSON object with --json', async () => {
    const path = join(folder, 'bad.toml');
    await writeFile(path, 'seds = 1\nexpect = 0');
    const { code, stdout, stderr } = await run('agent', '--config', path, '--json');
    expect({ code, stdout }).to.deep.equal({ code: 78, stdout: '' });
    expect(JSON.parse(stderr)).to.deep.equal({
      code: 'ERR_UNKNOWN_OPTION',
      message: 'UNKNOWN_OPTION: "seds" (did you mean "seeds") (and 1 more)',
      problems: [
        {
          code: 'ERR_UNKNOWN_OPTION',
          message: 'UNKNOWN_OPTION: "seds" (did you mean "seeds")',
          name: 'seds',
          file: path,
          line: 1,
        },
        {
          code: 'ERR_BAD_OPTION',
          message: 'BAD_OPTION: expect must be an integer 1..1024, got 0',
          name: 'expect',
          file: path,
          line: 2,
        },
      ],
    });
  });

  it('prints an example configuration that passes --check @slow', async () => {
    const path = join(folder, 'example.toml');
    await writeFile(path, (await run('agent', '--example')).stdout);
    const checked = await run('agent', '--config', path, '--http', '127.0.0.1:0', '--check');
    expect(checked).to.deep.equal({ code: 0, stdout: 'the configuration is valid\n', stderr: '' });
  });

  it('reloads its configuration at SIGHUP, and keeps the old one if the new one is invalid @slow', async () => {
    const path = join(folder, 'disgover.toml');
    const tokens = join(folder, 'tokens');
    const [old, new_] = ['old-token-old-token', 'new-token-new-token'];
    const write = (name: string) =>
      writeFile(
        path,
        `name = "${name}"\nexpect = 1\n[http]\nlisten = "127.0.0.1:0"\ntoken_file = "tokens"\n`,
      );
    await write('a');
    await writeFile(tokens, `${old} read\n`);
    const agent = new Command(['agent', '--config', path, '--json', '--log-level', 'info']);
    const { http: url } = JSON.parse(await agent.line());
    const members = (token: string) => new AgentClient({ url, token }).members();

    await writeFile(tokens, `${new_} read\n`);
    await write('b');
    agent.signal('SIGHUP');
    expect(await agent.errorLine(/need a restart/)).to.include('these changes need a restart: name');
    await agent.errorLine(/was reloaded/);
    agent.signal('SIGHUP');
    expect(await agent.errorLine(/need a restart|was reloaded/)).to.include('need a restart: name');
    expect((await members(new_)).members).to.have.lengthOf(1);
    const refusal = await members(old).catch((fault) => fault);
    expect(refusal).to.include({ code: 'ERR_UNAUTHENTICATED' });

    await writeFile(path, 'nam = "c"\nexpect = 0');
    agent.signal('SIGHUP');
    const line = JSON.parse(await agent.errorLine(/was not reloaded/));
    expect(line.msg).to.match(
      /^the configuration was not reloaded: .*toml:1: UNKNOWN_OPTION: .*; .*toml:2: BAD_OPTION: /,
    );
    expect((await members(new_)).members).to.have.lengthOf(1);

    await writeFile(path, 'http.token_file = ""');
    agent.signal('SIGHUP');
    expect(await agent.errorLine(/was not reloaded/)).to.include('BAD_OPTION: http.token_file is empty');
    expect(await members(old).catch((fault) => fault)).to.include({ code: 'ERR_UNAUTHENTICATED' });
  });

  it('ends when its terminal closes @slow', async function () {
    needs(this, 'script');
    const command = [process.execPath, main, 'agent', ...here].join(' ');
    // `script` is the terminal of the agent. What the agent inherits from it closes when the agent has ended.
    const terminal = spawn('script', ['--quiet', '--command', command, '/dev/null'], {
      stdio: ['pipe', 'pipe', 'ignore', 'pipe'],
    });
    await once(terminal.stdout as Readable, 'data');
    const ended = once(terminal.stdio[3] as Readable, 'close');
    (terminal.stdio[3] as Readable).resume();
    terminal.kill('SIGKILL');
    await ended;
  });
});
