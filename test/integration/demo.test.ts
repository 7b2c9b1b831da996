import { Resolver } from 'node:dns/promises';
import { expect } from 'chai';
import { built, Command, run } from '../support/command.js';
import { endAll, runQuickly } from '../support/quick-command.js';

const steps = [
  ['starts', 'oslo'],
  ['joins', 'lima', 'cairo', 'quito', 'delhi', 'lima'],
  ['registers', 'oslo', 'lima', 'lima', 'cairo', 'quito', 'delhi', 'quito', 'cairo', 'oslo', 'delhi'],
  ['asks for', 'quito', 'delhi', 'oslo'],
  ['resolves', 'delhi'],
  ['finds', 'quito', 'delhi'],
  ['find', 'all', 'all', 'all', 'all', 'all'],
  ['is killed', 'lima'],
  ['miss', 'all'],
  ['fails', 'server'],
  ['recovers', 'server'],
];

const isAlive = (pid: number) => {
  try {
    return process.kill(pid, 0);
  } catch {
    return false;
  }
};

function expectEveryStep(stdout: string): void {
  const lines = stdout.slice(0, stdout.indexOf('The agents run on.')).split('\n');
  for (const [does = '', ...who] of steps) {
    const found = lines.flatMap((line) => (line.includes(` ${does} `) ? /✓ (\w+) /.exec(line)?.[1] : []));
    expect(found.filter(Boolean), does).to.deep.equal(who);
  }
  expect(lines.filter((line) => line.includes('✗'))).to.deep.equal([]);
  for (const line of lines) {
    expect(line.length, line).to.be.at.most(100);
    if (line.includes('✓'))
      expect(line, line)
        .to.match(/\d\.\d ms$/)
        .and.to.have.length(98);
  }
  expect(lines.slice(-2)).to.deep.equal(['Every step went right.', '']);
}

describe('disgover demo', () => {
  before(built);
  afterEach(endAll);

  it('prints an object for each step and exits with 0, with --once --json', async () => {
    const { code, stdout, stderr } = await run('demo', '--once', '--json');
    expect({ code, stderr }).to.deep.equal({ code: 0, stderr: '' });
    const objects = stdout
      .trimEnd()
      .split('\n')
      .map((line) => JSON.parse(line));
    expect(objects).to.have.length(steps.flat().length - steps.length);
    for (const step of objects)
      expect(step).to.include({ ok: true }).and.to.include.keys('chapter', 'who', 'does', 'ms');
    const hops = objects.filter(({ does }) => does === 'asks for').map(({ hops }) => hops);
    expect(hops).to.deep.equal([1, 1, 1]);
  });

  it('shows what went wrong, goes on, and exits with 1', async () => {
    const demo = new Command(['demo', '--once']);
    const line = await demo.line(/✓ oslo +starts/);
    // Both agents that join through oslo have joined, so the others stay one cluster.
    await demo.line(/✓ cairo +joins/);
    process.kill(Number(/process (\d+)/.exec(line)?.[1]), 'SIGKILL');
    const { code, stdout, stderr } = await demo.ended;
    expect(code).to.equal(1);
    expect(stdout).to.match(/✗ oslo +registers +receptionist +the process of oslo has ended\n/);
    expect(stdout).to.match(/✓ lima +registers +db\.example/);
    expect(stdout).to.match(/\n\d+ steps went wrong\.\n$/);
    expect(stderr).to.match(/^DEMO_FAILED: \d+ steps went wrong\n$/);
  });

  context('without --once', () => {
    let demo: Command;
    let pids: number[];

    beforeEach(async () => {
      demo = new Command(['demo']);
      pids = [];
      for (let i = 0; i < 5; i++)
        pids.push(Number(/process (\d+)/.exec(await demo.line(/process \d+/))?.[1]));
    });

    it('shows every step, and then answers the commands that it suggests until Ctrl-C', async () => {
      const [, host, port, name = ''] =
        /dig @(\S+) -p (\d+) (\S+) SRV$/.exec(await demo.line(/^ +dig /)) ?? [];
      const resolver = new Resolver();
      resolver.setServers([`${host}:${port}`]);
      expect((await resolver.resolveSrv(name)).map(({ port }) => port)).to.deep.equal([5432]);
      const commands: string[][] = [];
      for (const command of ['find', 'resolve', 'members', 'trace']) {
        const line = await demo.line(new RegExp(`^ +npx disgover ${command} `));
        commands.push(
          line
            .trim()
            .split(' ')
            .slice(2)
            // It goes on until it is interrupted.
            .filter((arg) => arg !== '--watch'),
        );
      }
      for (const command of commands)
        expect(await runQuickly(...command), command.join(' ')).to.include({ code: 0 });
      await demo.line(/Ctrl-C/);
      demo.signal('SIGINT');
      const { code, stdout, stderr } = await demo.ended;
      expect({ code, stderr }).to.deep.equal({ code: 130, stderr: '' });
      expect(pids.filter(isAlive)).to.deep.equal([]);
      expectEveryStep(stdout);
    });

    it('leaves no process behind when it is killed', async () => {
      demo.signal('SIGKILL');
      // They hold its stderr, which is closed when the last of them has ended.
      expect((await demo.ended).stderr).to.equal('');
    });

    it('can be interrupted in the middle', async () => {
      demo.signal('SIGINT');
      const { code, stdout, stderr } = await demo.ended;
      expect({ code, stderr }).to.deep.equal({ code: 130, stderr: '' });
      expect(stdout).not.to.include('✗');
      expect(pids.filter(isAlive)).to.deep.equal([]);
    });
  });
});
