// Prints each failure when it happens, and otherwise only the progress. tools/test.mjs prints the summary.
// The results go to the file that DISGOVER_TEST_RESULTS names, as JSON.
import { writeFileSync } from 'node:fs';
import { relative } from 'node:path';
import mocha from 'mocha';

const { Base } = mocha.reporters;
const events = mocha.Runner.constants;
const PROGRESS_MS = 15_000;

export default class Reporter extends Base {
  constructor(runner, options) {
    super(runner, options);
    const failed = [];
    const skipped = [];
    const progress = setInterval(() => {
      console.log(`${process.env.DISGOVER_TEST_LANE ?? 'tests'}: ${this.stats.passes} passed so far`);
    }, PROGRESS_MS).unref();

    runner.on(events.EVENT_TEST_FAIL, (test, error) => {
      Base.list([test]);
      const file = test.file === undefined ? '' : `${relative('.', test.file)}: `;
      failed.push(`${file}${test.fullTitle()}\n${String(error.stack ?? error).slice(0, 1000)}`);
    });
    runner.on(events.EVENT_TEST_PENDING, (test) => skipped.push(test.fullTitle()));
    runner.once(events.EVENT_RUN_END, () => {
      clearInterval(progress);
      const path = process.env.DISGOVER_TEST_RESULTS;
      if (path) writeFileSync(path, JSON.stringify({ passed: this.stats.passes, failed, skipped }));
      else console.log(`${this.stats.passes} passed, ${failed.length} failed, ${skipped.length} skipped`);
    });
  }
}
