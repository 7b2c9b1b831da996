// The examples with several processes. Each test kills or stops some of the processes.

import { setTimeout as sleep } from 'node:timers/promises';
import { expect } from 'chai';
import { ExampleProcesses } from '../support/example-processes.js';
import { until } from '../support/until.js';

const isOfOffice = (line: string) => line.startsWith('speaks for');

describe('the examples with several processes', () => {
  let processes: ExampleProcesses;
  beforeEach(() => {
    processes = new ExampleProcesses();
  });
  afterEach(() => processes.end());

  it('have a pool that continues with the remaining workers when one is killed', async () => {
    const first = await processes.startNode('workers/worker');
    const second = await processes.startNode('workers/worker', first.address);
    const pool = await processes.start('workers/pool', first.address, '20');
    const done: { readonly task: number; readonly isSecond: boolean }[] = [];
    let failures = 0;
    for await (const line of pool.lines) {
      const [, task, worker] = /^task-(\d+) is done by (\d+)$/.exec(line) ?? [];
      if (task === undefined) failures++;
      else done.push({ task: Number(task), isSecond: Number(worker) === second.child.pid });
      if (done.length === 4 && !second.child.killed) second.child.kill('SIGKILL');
    }
    expect(done.map(({ task }) => task)).to.deep.equal(Array.from({ length: 20 }, (_, i) => i + 1));
    expect(done.slice(0, 4).some(({ isSecond }) => isSecond)).to.equal(true);
    expect(done.slice(-5).some(({ isSecond }) => isSecond)).to.equal(false);
    expect(failures).to.equal(0);
  });

  it('have actors on several hosts that receive events until their host dies', async () => {
    const first = await processes.startNode('actors/lamp');
    const second = await processes.startNode('actors/lamp', first.address);
    const lampSwitch = await processes.start('actors/switch', first.address, '8');
    const told: string[] = [];
    for await (const line of lampSwitch.lines) {
      told.push(line);
      if (told.length === 2) second.child.kill('SIGKILL');
    }
    expect([told[0], told.at(-1)]).to.deep.equal(['2 lamps', '1 lamps break']);
  });

  it('have virtual actors that start at one host, and at another one after a kill', async () => {
    const first = await processes.startNode('actors/carts');
    const others = await Promise.all([1, 2, 3].map(() => processes.startNode('actors/carts', first.address)));
    const add = async ({ url }: typeof first) => (await fetch(`${url}/cart-42/apples`)).text();
    const ownersOf = (answers: string[]) => [
      ...new Set(answers.map((text) => Number(/process (\d+)/.exec(text)?.[1]))),
    ];
    const hosts = [first, ...others];
    const owners = ownersOf(await Promise.all(hosts.map(add)));
    expect(owners).to.have.length(1);
    hosts.find(({ child }) => child.pid === owners[0])?.child.kill('SIGKILL');
    // A request at the moment of the kill may have reached the cart, and then fails.
    await sleep(1_000);
    const living = hosts.filter(({ child }) => !child.killed);
    const successors = ownersOf(await Promise.all(living.map(add)));
    expect(successors).to.have.length(1);
    expect(living.map(({ child }) => child.pid)).to.include.members(successors);
  }).timeout(60_000);

  it('have counters that never decrease when the heralds are stopped and resumed', async () => {
    const first = await processes.startNode('replicated-counter');
    const others = await Promise.all(
      Array.from({ length: 5 }, () => processes.startNode('replicated-counter', first.address)),
    );
    const heralds = () => others.filter(({ said }) => /for (?!none)/.test(said.findLast(isOfOffice) ?? ''));
    const names = ['apples', 'pears', 'plums', 'figs', 'limes', 'dates'];
    const counts = new Map(names.map((name) => [name, 0]));
    /** Each name once more, as soon as its group has a herald. A former one may be asked, and answers nothing wrong. */
    const addAll = async (asked = first) => {
      for (const name of names) {
        let answer = '';
        for (let tries = 0; answer === '' && tries < 300; tries++) {
          const response = await fetch(`${tries === 0 ? asked.url : first.url}/${name}`, { method: 'POST' });
          if (response.ok) answer = await response.text();
          else await sleep(100);
        }
        // A stopped herald that wakes up counts for clients that have given up.
        expect(Number(answer), name).to.be.above(counts.get(name) as number);
        counts.set(name, Number(answer));
      }
    };
    await addAll();
    await until(() => heralds().length === 2);
    const stopped = heralds();
    for (const { child } of stopped) child.kill('SIGSTOP');
    await addAll();
    for (const { child } of stopped) child.kill('SIGCONT');
    for (const member of stopped) await addAll(member);
  });
});
