// @slow

import { fork } from 'node:child_process';
import { Resolver } from 'node:dns/promises';
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { expect } from 'chai';
import { built, Command, main, run } from '../support/command.ts';
import { endAll, runQuickly } from '../support/quick-command.ts';
import { until } from '../support/until.ts';

const steps = [
  ['starts', 'host-1', 'host-2', 'host-3', 'oslo'],
  ['add to', 'all', 'others'],
  ['fetches', 'caller', 'caller'],
  ['searches', 'model', 'model', 'model'],
  ['joins', 'lima', 'cairo', 'quito', 'delhi', 'lima'],
  ['registers', 'main', 'backup', 'blue', 'green', 'lima', 'lima', 'cairo', 'oslo', 'delhi'],
  ['asks for', 'delhi'],
  ['resolves', 'delhi'],
  ['offers', 'cairo', 'quito', 'delhi'],
  ['lists', 'oslo'],
  ['finds', 'caller', 'caller', 'caller', 'delhi'],
  ['find', 'all', 'all', 'all', 'all'],
  ['is killed', 'main', 'owner', 'lima'],
  ['miss', 'all'],
  ['fails', 'server'],
  ['recovers', 'server'],
];

/** An orphan that has ended stays a zombie where process 1 reaps none, as in some containers. */
function isAlive(pid: number): boolean {
  try {
    process.kill(pid, 0);
    return process.platform !== 'linux' || !readFileSync(`/proc/${pid}/stat`, 'utf8').includes(') Z ');
  } catch {
    return false;
  }
}

/** The demo kills one of its agents itself, and may do so at any moment. */
function killUnlessGone(pid: number): void {
  try {
    process.kill(pid, 'SIGKILL');
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== 'ESRCH') throw error;
  }
}

/** The process ids of the next hosts or agents that start. */
async function nextPids(demo: Command, count: number): Promise<number[]> {
  const pids = [];
  while (pids.length < count) pids.push(Number(/process (\d+)/.exec(await demo.line(/process \d+/))?.[1]));
  return pids;
}

function expectEveryStep(stdout: string): void {
  const lines = stdout.slice(0, stdout.indexOf('The agents run on.')).split('\n');
  expect(lines.filter((line) => line.includes('✗'))).to.deep.equal([]);
  for (const [does = '', ...who] of steps) {
    const found = lines.flatMap((line) => (line.includes(` ${does} `) ? /✓ (\S+) /.exec(line)?.[1] : []));
    expect(found.filter(Boolean), does).to.deep.equal(who);
  }
  for (const line of lines) {
    expect(line.length, line).to.be.at.most(100);
    // On a busy machine, the time of a step may need a further digit.
    if (line.includes('✓'))
      expect(line, line)
        .to.match(/\d\.\d ms$/)
        .and.to.have.length.within(98, 99);
  }
  expect(lines.slice(-2)).to.deep.equal(['Every step went right.', '']);
}

describe('disgover demo', () => {
  before(built);
  afterEach(endAll);

  it('prints an object for each step and exits with 0, with --once --json', async () => {
    const { code, stdout, stderr } = await run('demo', '--once', '--failures', '--json');
    expect({ code, stderr }).to.deep.equal({ code: 0, stderr: '' });
    const objects = stdout
      .trimEnd()
      .split('\n')
      .map((line) => JSON.parse(line));
    expect(objects).to.have.length(steps.flat().length - steps.length);
    for (const step of objects)
      expect(step).to.include({ ok: true }).and.to.include.keys('chapter', 'who', 'does', 'ms');
    const hops = objects.filter(({ does }) => does === 'asks for').map(({ hops }) => hops);
    expect(hops).to.deep.equal([1]);
    const [cold, cached, afterKill] = objects.filter(({ chapter, who }) => chapter === 1 && who === 'caller');
    expect([cold.result, cached.result]).to.deep.equal([
      'at main, from the network',
      'at main, from its cache',
    ]);
    expect(afterKill.result).to.match(/^at backup, \d+ ms after the kill$/);
  });

  it('shows the failed steps when an agent is killed, continues, and exits with 1', async () => {
    const demo = new Command(['demo', '--once', '--failures']);
    await demo.line(/Agents:/);
    // The second and the third agent join through oslo.
    const [oslo, ...others] = await nextPids(demo, 3);
    process.kill(oslo as number, 'SIGKILL');
    others.push(...(await nextPids(demo, 2)));
    await demo.line(/✓ lima +registers +db\.example/);
    // The remaining steps fail with less work if no agent answers their retries.
    for (const pid of others) killUnlessGone(pid);
    const { code, stdout, stderr } = await demo.ended;
    expect(code).to.equal(1);
    expect(stdout).to.match(/✗ oslo +registers +shop\.example +the process of oslo has exited\n/);
    expect(stdout).to.match(/✓ lima +registers +db\.example/);
    expect(stdout).to.match(/\n\d+ steps went wrong\.\n$/);
    expect(stderr).to.match(/^DEMO_FAILED: \d+ steps went wrong\n$/);
  });

  context('without --once', () => {
    let demo: Command;
    let pids: number[];

    beforeEach(async () => {
      demo = new Command(['demo', '--failures']);
      pids = await nextPids(demo, 2);
    });

    it('shows every step, and then answers the commands that it suggests until Ctrl-C', async () => {
      pids.push(...(await nextPids(demo, 8)));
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

    for (const [chapter, laterHosts] of Object.entries({ failover: 0, actors: 2 }))
      it(`leaves no process behind when it is killed in the chapter on ${chapter}`, async () => {
        pids.push(...(await nextPids(demo, laterHosts)));
        demo.signal('SIGKILL');
        expect((await demo.ended).stderr).to.equal('');
        await until(() => !pids.some(isAlive));
      });

    it('ends its processes and exits with 130 at Ctrl-C during the tour', async () => {
      pids.push(...(await nextPids(demo, 2)));
      demo.signal('SIGINT');
      const { code, stdout, stderr } = await demo.ended;
      expect({ code, stderr }).to.deep.equal({ code: 130, stderr: '' });
      expect(stdout).not.to.include('✗');
      expect(pids.filter(isAlive)).to.deep.equal([]);
    });
  });

  it('has agents that end if it has ended while they were loading', async () => {
    const agent = fork(main, ['demo-agent', '--http', '127.0.0.1:0'], { execArgv: [], stdio: 'ignore' });
    agent.disconnect();
    expect(await once(agent, 'exit')).to.deep.equal([0, null]);
  });
});
