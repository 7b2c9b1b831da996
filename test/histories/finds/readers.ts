// A few nodes keep each name in their caches, and find it again just over a second after it has changed. The other finds of a
// history are rare, so they seldom meet a cached result. Only half of the histories have such readers, because a find also mends
// the copies that it meets.

import { type Choose, chooser } from '../../support/choose.ts';
import { checkWatches, find } from './checks.ts';
import { names } from './history.ts';
import { NOTICE_MS } from './model.ts';
import type { FindScene } from './scene.ts';
import type { Machine } from './timeline.ts';

const READERS = 3;
const TICK_MS = 100;
/** The pauses after which an unchanged name is found again. It counts as in use after the shorter ones. */
const pausesMs = [4_000, 12_000, 25_000];

/** Runs until the history ends. */
export async function keepReading(scene: FindScene): Promise<never> {
  const choose = chooser(scene.history.seed + 0.0625e9);
  const reads = names.map((name) => ({ name, readers: [] as Machine[], readAt: -Infinity, dueAt: 0 }));
  for (; ; await scene.sleep(TICK_MS)) {
    const due = reads.filter(({ name, readAt, dueAt }) => dueAt <= scene.now || hasNews(scene, name, readAt));
    if (due.length > 0) checkWatches(scene);
    for (const read of due) {
      const { name } = read;
      read.readers = renewed(scene, choose, name, read.readers);
      read.readAt = scene.now;
      read.dueAt = scene.now + choose(pausesMs);
      for (const one of read.readers) void scene.call(one, `find ${name}`, () => find(scene, one, name, {}));
    }
  }
}

/** Replaces a reader that has stopped. Most are no holders, because a holder learns of a change without a notice. */
function renewed({ timeline, now }: FindScene, choose: Choose, name: string, last: Machine[]): Machine[] {
  const { running } = timeline;
  const readers = last.filter((one) => running.includes(one));
  if (readers.length === READERS) return readers;
  const others = running.filter((one) => !readers.includes(one));
  const isHolder = (one: Machine) => timeline.holdersOf(name, now, one.transports[0]).includes(one);
  const next =
    (readers.length < READERS - 1 && choose(others.filter((one) => !isHolder(one)))) || choose(others);
  return next === undefined ? readers : [...readers, next];
}

/** Whether a change of the name has become a second old since `readAt`. */
function hasNews(scene: FindScene, name: string, readAt: number): boolean {
  const isNews = (at: number) => readAt <= at + NOTICE_MS && at + NOTICE_MS < scene.now;
  return scene.entriesOf(name).some(({ sureAt, endedAt }) => isNews(sureAt) || isNews(endedAt));
}
