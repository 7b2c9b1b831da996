import { expect } from 'chai';

const STEP_MS = 10;
const MAX_MS = 60_000;

/** Resolves as soon as the fact holds, which happens in other processes or over sockets. */
export async function until(fact: () => boolean | Promise<boolean>): Promise<void> {
  for (let waitedMs = 0; waitedMs < MAX_MS; waitedMs += STEP_MS) {
    if (await fact()) return;
    await new Promise((resolve) => setTimeout(resolve, STEP_MS));
  }
  expect.fail(`${fact} does not hold after ${MAX_MS} ms`);
}
