// @slow

import type { AddressInfo } from 'node:net';
import { createServer, type Server, type Socket } from 'node:net';
import { expect } from 'chai';
import { idOf } from '../../src/index.js';
import { built, Command, type Ended, run, startNode } from '../support/command.js';
import { freePort } from '../support/free-port.js';
import { endAll, runQuickly, type StartedNode, startNodeQuickly } from '../support/quick-command.js';

describe('disgover', () => {
  before(built);
  afterEach(endAll);

  context('with a wrong command line', () => {
    it('prints the error, and the usage line for a usage error', async () => {
      expect(await run('find', '--sed', 'x')).to.deep.equal({
        code: 64,
        stdout: '',
        stderr:
          'UNKNOWN_FLAG: "--sed" (did you mean "--seed")\n' +
          'usage: disgover find [options] [id], see disgover find --help\n',
      });
      expect((await run('fnd')).stderr).to.match(/^UNKNOWN_COMMAND: .*\nusage: disgover <command> .*\n$/);
      const badId = await run('find', 'not-an-id');
      expect(badId).to.include({ code: 65, stdout: '' });
      expect(badId.stderr).to.match(/^BAD_ID: .*\n$/);
    });

    it('prints the help if no command is given', async () => {
      const ended = await run();
      expect(ended).to.include({ code: 64, stdout: '' });
      expect(ended.stderr)
        .to.match(/^Usage: disgover/)
        .and.to.include('Exit codes');
    });

    for (const args of [['fnd'], ['find', 'not-an-id'], ['ping', 'tcp://127.0.0.1:1']]) {
      it(`prints the error as one JSON object with --json: ${args.join(' ')}`, async () => {
        const { stdout, stderr } = await run(...args, '--json');
        expect(stdout).to.equal('');
        const { code, message } = JSON.parse(stderr);
        expect(`ERR_${message}`.startsWith(`${code}: `), stderr).to.equal(true);
      });
    }

    it('adds the stack trace with --debug', async () => {
      expect((await run('find', 'not-an-id', '--debug')).stderr).to.match(/^BAD_ID: .*\n(?:.*\n)*\s+at /);
    });
  });

  it('prints its version and its help', async () => {
    expect(await run('--version')).to.deep.include({ code: 0, stderr: '' });
    for (const args of [['--help'], ['help'], ['find', '--help'], ['help', 'node']]) {
      const ended = await run(...args);
      expect(ended, args.join(' ')).to.deep.include({ code: 0, stderr: '' });
      expect(ended.stdout)
        .to.match(/^Usage: disgover/)
        .and.not.to.include('demo-node');
    }
  });

  context('node that hosts an entity', () => {
    const startHost = (seed: StartedNode) =>
      startNode('--seed', seed.address, '--register', '{"name":"printer"}');

    for (const [signal, code] of [
      ['SIGINT', 130],
      ['SIGTERM', 0],
      ['SIGHUP', 0],
    ] as const) {
      it(`withdraws its contacts at ${signal} and exits with ${code}`, async () => {
        const seed = await startNodeQuickly();
        const host = await startHost(seed);
        host.signal(signal);
        expect(await host.ended).to.include({ code, stderr: '' });
        expect((await runQuickly('find', '--name', 'printer', '--seed', seed.address)).code).to.equal(1);
      });
    }

    it('exits at SIGINT although its peer does not answer', async () => {
      const seed = await startNode();
      const host = await startHost(seed);
      seed.signal('SIGSTOP');
      host.signal('SIGINT');
      expect((await host.ended).code).to.equal(130);
    });

    it('exits at once at a second signal, with the code of that signal', async () => {
      const seed = await startNode();
      const host = await startHost(seed);
      seed.signal('SIGSTOP');
      // Each of them alone gives 0. The kernel may deliver them in either order.
      for (const signal of ['SIGSTOP', 'SIGHUP', 'SIGTERM', 'SIGCONT'] as const) host.signal(signal);
      expect((await host.ended).code).to.be.oneOf([129, 143]);
    });
  });

  it('refuses an address in use', async () => {
    const { address } = await startNodeQuickly();
    const ended = await run('node', '--listen', address);
    expect(ended).to.include({ code: 71, stdout: '' });
    expect(ended.stderr).to.match(/^ADDRESS_IN_USE: /);
  });

  it('prints the address and the contacts of a node, and reports that no seed answers', async () => {
    const node = new Command(['node', '--seed', 'tcp://127.0.0.1:1', '--register', '{"name": "printer"}']);
    expect(await node.line()).to.match(
      /^node \S{28} listens: others join with --seed tcp:\/\/127\.0\.0\.1:\d+$/,
    );
    expect(await node.line()).to.equal('registered cHJpbnRlcg== ("printer")');
    node.signal('SIGTERM');
    const { code, stdout, stderr } = await node.ended;
    expect({ code, lines: stdout.split('\n').length - 1 }).to.deep.equal({ code: 0, lines: 2 });
    expect(stderr).to.equal(
      'seed tcp://127.0.0.1:1: DIAL_FAILED: 127.0.0.1:1: ECONNREFUSED\n' +
        'no seed has responded: trying again\n',
    );
  });

  it('reports the join when a seed starts late', async () => {
    const port = await freePort();
    const address = `tcp://127.0.0.1:${port}`;
    const node = new Command(['node', '--seed', address]);
    await node.line();
    await startNodeQuickly('--listen', address);
    await node.errorLine(/^joined$/);
    node.signal('SIGTERM');
    expect((await node.ended).code).to.equal(0);
  });

  it('warns if a node listens on loopback and its seed is not on loopback', async () => {
    // 0.0.0.0 leads to this host, but is not a loopback address.
    const node = new Command(['node', '--seed', 'tcp://0.0.0.0:1']);
    expect(await node.errorLine()).to.equal(
      'others cannot connect to 127.0.0.1: give --listen tcp://OWN-ADDRESS:PORT',
    );
  });

  it('logs JSON lines on stderr with --log-level', async () => {
    const node = new Command(['node', '--seed', 'tcp://127.0.0.1:1', '--log-level', 'info']);
    const logged = JSON.parse(await node.errorLine());
    expect(logged).to.include({ name: 'disgover', msg: 'seed failed', code: 'ERR_DIAL_FAILED' });
    expect(JSON.parse(await node.errorLine(/"state"/))).to.include({ state: 'isolated' });
  });

  it('advertises the address of --advertise, and merges contacts with the arbiter of --arbiter', async () => {
    const node = await startNodeQuickly('--listen', '0.0.0.0:0', '--advertise', 'tcp://127.0.0.1:6742');
    expect(node.address).to.equal('tcp://127.0.0.1:6742');
    const set = ['--arbiter', 'g-set:workers,leases'];
    const seed = await startNodeQuickly(...set);
    for (const worker of ['a', 'b']) {
      const entity = JSON.stringify({ name: 'pool', data: { workers: [worker] } });
      await startNodeQuickly(...set, '--seed', seed.address, '--register', entity);
    }
    const found = await runQuickly(
      'find',
      '--name',
      'pool',
      '--seed',
      seed.address,
      '--agree',
      '3',
      ...set,
      '--json',
    );
    expect(JSON.parse(found.stdout).data).to.deep.equal({ workers: ['a', 'b'] });
  });

  context('with an arbiter from a file', () => {
    const byContent = 'test/support/arbiter-by-content.mjs';
    const lastComes = 'test/support/arbiter-last-comes.cjs';

    it('exits with 0 if the arbiter keeps all laws, and otherwise with 1 and the broken law', async () => {
      const lawful = await run('arbiter', 'check', byContent, '--runs', '20');
      expect(lawful.code, lawful.stdout).to.equal(0);
      expect(lawful.stdout).to.match(/^The arbiter keeps all laws/);

      const { code, stdout, stderr } = await run('arbiter', 'check', lastComes, '--json', '--seed', '7');
      const { ok, seed, broken } = JSON.parse(stdout);
      expect({ code, ok, seed, law: broken[0].law }).to.deep.equal({
        code: 1,
        ok: false,
        seed: 7,
        law: 'commutative',
      });
      expect(JSON.parse(stderr).code).to.equal('ERR_ARBITER_UNLAWFUL');
    });

    it('passes a plain merge of sets with --write-once', async () => {
      const args = ['arbiter', 'check', 'test/support/merging-arbiter.mjs', '--runs', '20'];
      const { code, stdout } = await run(...args, '--write-once', 'data');
      expect(code, stdout).to.equal(0);
    });

    it('uses the arbiter in nodes and finds, and keeps its output out of stdout', async () => {
      const own = ['--arbiter', byContent];
      const seed = await startNode(...own);
      await startNode(...own, '--seed', seed.address, '--register', '{"name": "printer"}');
      const found = await run('find', '--name', 'printer', '--seed', seed.address, '--json', ...own);
      expect(JSON.parse(found.stdout)).to.include({ id: idOf('printer'), writer: 'nobody' });

      const { code, stdout } = await run('doctor', '--seed', seed.address);
      expect(code).to.equal(0);
      expect(stdout).to.match(/^warning ARBITER_MISMATCH: .*: give all the same --arbiter$/m);
    });

    it('recognises a re-exported arbiter of the package, and its errors', async () => {
      const own = ['--arbiter', 'test/support/arbiter-of-the-package.mjs'];
      const { address } = await startNodeQuickly();
      expect((await run('doctor', '--seed', address, ...own)).stdout).not.to.include('warning');
      const withoutClock = await run('node', ...own, '--register', '{"name": "a", "vectorClock": "x"}');
      expect(withoutClock.code).to.equal(65);
      expect(withoutClock.stderr).to.match(/^BAD_CLOCK: /);
    });
  });

  it('prints the error of a seed only once in doctor', async () => {
    const { code, stdout } = await runQuickly('doctor', '--seed', 'tcp://127.0.0.1:1');
    expect(code).to.equal(69);
    expect(stdout.match(/ECONNREFUSED/g)).to.have.length(1);
  });

  it('exits quietly when its stdout is closed', async () => {
    for (const args of [['--help'], ['node', '--expect', '1'], ['demo', '--once']]) {
      const command = new Command(args);
      command.closeStdout();
      expect(await command.ended, args.join(' ')).to.deep.equal({ code: 0, stdout: '', stderr: '' });
    }
  });

  context('when a seed accepts the connection and stays silent', () => {
    let server: Server;
    const sockets = new Set<Socket>();
    let asked: Promise<unknown>;
    let find: Command;

    beforeEach(async () => {
      server = createServer((socket) => sockets.add(socket.on('error', () => {})));
      asked = new Promise((resolve) => server.once('connection', resolve));
      await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
    });

    afterEach(async () => {
      for (const socket of sockets) socket.destroy();
      sockets.clear();
      await new Promise((resolve) => server.close(resolve));
    });

    const ask = (...args: string[]) => {
      const { port } = server.address() as AddressInfo;
      find = new Command(['find', 'AAAA', '--seed', `tcp://127.0.0.1:${port}`, ...args]);
      return find.ended;
    };

    it('gives up after --timeout', async () => {
      const ended: Ended = { code: 75, stdout: '', stderr: 'TIMEOUT: 300 ms, no seed has responded\n' };
      expect(await ask('--timeout', '300ms')).to.deep.equal(ended);
    });

    it('can be interrupted', async () => {
      const ended = ask();
      await asked;
      find.signal('SIGINT');
      expect(await ended).to.deep.equal({ code: 130, stdout: '', stderr: '' });
    });
  });
});

describe('disgover, in a network of two nodes', () => {
  const printer = { name: 'printer', data: { room: 7 } };
  const evil = { name: 'evil', data: 'a\u001b[31mb\u009b2Jc\u202ed' };
  let seed: StartedNode;
  let host: StartedNode;

  before(async () => {
    await built();
    seed = await startNodeQuickly();
    const registered = [printer, evil].flatMap((entity) => ['--register', JSON.stringify(entity)]);
    host = await startNodeQuickly('--seed', seed.address, ...registered);
  });

  after(endAll);

  it('finds a contact of one node through the other, by name and by id', async () => {
    const byName = await run('find', '--name', 'printer', '--seed', seed.address, '--json');
    expect(byName).to.include({ code: 0, stderr: '' });
    const contact = JSON.parse(byName.stdout);
    const port = Number(host.address.split(':').at(-1));
    expect(contact).to.deep.include({ id: idOf('printer'), data: { room: 7 } });
    expect(contact.transport).to.deep.equal({ type: 'tcp', host: '127.0.0.1', port });

    const flags = ['--agree', '2', '--paths', '2', '--alive', '--max-age', '1s'];
    const byId = await runQuickly('find', contact.id, '--seed', seed.address, ...flags);
    expect(byId).to.include({ code: 0, stderr: '' });
    expect(byId.stdout.split('\n').slice(0, 3)).to.deep.equal([
      'id           cHJpbnRlcg== ("printer")',
      `transport    ${host.address}`,
      'data         {"room":7}',
    ]);
  });

  it('exits with 1 for an absent contact, and with 77 for another group', async () => {
    const text = await run('find', '--name', 'nothing', '--seed', seed.address);
    expect(text).to.deep.equal({
      code: 1,
      stdout: '',
      stderr: 'NOT_FOUND: no contact has the id bm90aGluZw== ("nothing")\n',
    });
    const { code, stdout, stderr } = await runQuickly('find', 'AAAA', '--seed', seed.address, '--json');
    expect({ code, stdout }).to.deep.equal({ code: 1, stdout: '' });
    expect(JSON.parse(stderr).code).to.equal('ERR_NOT_FOUND');
    const otherGroup = await runQuickly(
      'find',
      '--name',
      'printer',
      '--seed',
      seed.address,
      '--group',
      'other',
    );
    expect(otherGroup.code).to.equal(77);
    expect(otherGroup.stderr).to.include('GROUP_MISMATCH');
  });

  it('escapes control characters in contacts', async () => {
    const args = ['find', '--name', 'evil', '--seed', seed.address];
    const text = await runQuickly(...args);
    expect(text.stdout).to.include('a\\u001b[31mb\\u009b2Jc\\u202ed');
    const json = await runQuickly(...args, '--json');
    expect(json.stdout).to.match(/^[ -~]+\n$/);
    expect(JSON.parse(json.stdout).data).to.equal(evil.data);
  });

  it('prints the same without a terminal and with NO_COLOR', async () => {
    const args = ['find', '--name', 'printer', '--seed', seed.address];
    const plain = await new Command(args, { CI: '1' }).ended;
    expect(plain.stdout).not.to.include('\u001b');
    expect(await new Command(args, { NO_COLOR: '1' }).ended).to.deep.equal(plain);
  });

  it('traces a lookup, a line for each node that was asked', async () => {
    const ended = await runQuickly('trace', '--name', 'printer', '--seed', seed.address);
    expect(ended).to.include({ code: 0, stderr: '' });
    const [head = '', first = ''] = ended.stdout.split('\n');
    expect(head.split(/ {2,}/)).to.deep.equal(['hop', 'asked', 'distance', 'took', 'answer', 'told by']);
    expect(first).to.match(/^ {2}1 {2}\S{28} +\d+ bits +[\d.]+ ms {2}has it +our own table$/);
    expect(ended.stdout).to.match(/\nfound: 1 hop, \d asked, [\d.]+ ms\n/);
  });

  it('traces the lookup of an absent id to the closest nodes', async () => {
    const ended = await runQuickly('trace', '--name', 'nothing', '--seed', seed.address, '--json');
    expect(ended.code).to.equal(1);
    const { end, steps, id } = JSON.parse(ended.stdout);
    expect({ end, id }).to.deep.equal({ end: 'closest', id: idOf('nothing') });
    expect(steps.map((step: { id: string }) => step.id)).to.have.members([seed.id, host.id]);
  });

  it('pings a node, and asks it whether it hosts an id', async () => {
    const node = JSON.parse((await runQuickly('ping', seed.address, '--json')).stdout);
    expect(node.node.id).to.equal(seed.id);
    expect(node.ms).to.be.at.least(0);
    expect((await runQuickly('ping', host.address)).stdout).to.match(
      /^\S{28} at tcp:\S+ answers in [\d.]+ ms\n$/,
    );

    const hosted = await runQuickly('ping', host.address, '--name', 'printer');
    expect(hosted.code).to.equal(0);
    expect(hosted.stdout).to.include('("printer")').and.to.include('{"room":7}');
    const elsewhere = await runQuickly('ping', seed.address, '--name', 'printer');
    expect(elsewhere).to.include({ code: 1, stdout: '' });
    expect(elsewhere.stderr).to.include('does not host cHJpbnRlcg== ("printer")');
  });
});
