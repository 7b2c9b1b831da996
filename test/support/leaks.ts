// Fails a run that leaves a socket, timer or process open. A parallel run calls the hooks for each file.

import { setTimeout as sleep, setImmediate as turn } from 'node:timers/promises';

const STEP_MS = 50;
const PATIENCE_MS = 20_000;

let before: readonly string[] = [];

/** The resources that keep the process alive. A timer counts until its callback has returned. */
const resources = () => turn().then(() => process.getActiveResourcesInfo());

async function leaked(): Promise<string[]> {
  const now = await resources();
  for (const name of before) if (now.includes(name)) now.splice(now.indexOf(name), 1);
  return now;
}

export const mochaHooks = {
  async beforeAll(this: Mocha.Context) {
    // mocha's own timer would count.
    this.timeout(0);
    // Node opens these streams at their first use.
    void [process.stdout, process.stderr];
    before = await resources();
  },
  async afterAll(this: Mocha.Context) {
    this.timeout(0);
    for (let waitedMs = 0; waitedMs < PATIENCE_MS; waitedMs += STEP_MS) {
      if ((await leaked()).length === 0) return;
      await sleep(STEP_MS);
    }
    const file = this.test?.parent?.suites.at(-1)?.file;
    throw new Error(`these are still open after ${file}: ${await leaked()}`);
  },
};

// mocha gives a worker one second to exit. V8 may need longer to write the coverage.
process.once('exit', () => process.on('SIGTERM', () => {}));
