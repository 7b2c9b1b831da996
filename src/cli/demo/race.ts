// The demo's chapter on plain nodes: three hosts claim one actor, and a caller watches its owner crash.

import { type ChildProcess, fork } from 'node:child_process';
import { once } from 'node:events';
import { tcp } from '../../../transports/tcp/index.js';
import { Disgover } from '../../index.js';
import { transportText } from '../output/contact-text.js';
import type { Stage } from './stage.js';

const NAME = 'cart-42';
const HOSTS = 3;
/** Longest time for the chapter. Normally it takes five seconds. */
const CHAPTER_MS = 60_000;

interface Claimed {
  readonly isMine: boolean;
  /** The process of the owner. */
  readonly pid: number;
}

export async function race(stage: Stage): Promise<void> {
  stage.chapter(
    'One actor, three hosts, and no agent',
    'Plain nodes claim a name at the same moment. One wins, and the others get its contact.',
    'A caller watches the name, and learns that its owner has crashed.',
  );
  const caller = await Disgover.start({ transport: tcp(), expect: 1 });
  const signal = AbortSignal.timeout(CHAPTER_MS);
  const args = ['demo-host', transportText(caller.contact.transport)];
  const hosts = Array.from({ length: HOSTS }, () =>
    fork(process.argv[1] as string, args, { stdio: 'ignore' }),
  );
  const answerOf = async (host: ChildProcess) => (await once(host, 'message', { signal }))[0] as Claimed;
  const watch = caller.watch<{ pid: number }>({ name: NAME }, { signal });
  const sees = async (pid: number | undefined) => {
    for (let next = await watch.next(); !next.done; next = await watch.next())
      if (next.value?.data?.pid === pid)
        return { result: pid ? `at process ${pid}` : 'nothing: its host is gone' };
    throw new Error('the watch has not changed');
  };
  let owner: ChildProcess | undefined;
  try {
    await stage.step({ who: 'hosts', does: 'start' }, async () => {
      await Promise.all(hosts.map(answerOf));
      return { result: `${HOSTS} more processes` };
    });
    await stage.step({ who: 'hosts', does: 'claim', what: NAME }, async () => {
      for (const host of hosts) host.send(NAME);
      const answers = await Promise.all(hosts.map(answerOf));
      const winners = hosts.filter((_host, i) => answers[i]?.isMine);
      [owner] = winners;
      if (winners.length !== 1 || answers.some(({ pid }) => pid !== owner?.pid))
        throw new Error(`they were told ${JSON.stringify(answers)}`);
      return { result: `one winner: process ${owner?.pid}` };
    });
    await stage.step({ who: 'caller', does: 'sees', what: NAME }, () => sees(owner?.pid));
    await stage.step({ who: 'owner', does: 'is killed' }, async () => {
      if (!owner?.kill('SIGKILL')) throw new Error('no owner runs');
      return { result: `SIGKILL to process ${owner.pid}` };
    });
    await stage.step({ who: 'caller', does: 'sees', what: NAME }, () => sees(undefined));
  } finally {
    for (const host of hosts) host.kill('SIGKILL');
    await caller.close();
  }
}
