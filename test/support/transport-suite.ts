// The compliance suite for transports, with enough patience for a busy machine.

import { expect } from 'chai';
import { transportSuite } from '../../src/testing/transport-suite.js';

type Given = Parameters<typeof transportSuite>;

/** These tests dial a port that they have just released. The system may give it to a parallel test in between. */
const DIALS_RELEASED_PORT = /without a listener|a refused dial|no dial succeeds|listen leaves no listener/;

/** The suite skips a test that needs an optional feature. `skips` matches the titles for which that must happen. */
export function complies(create: Given[1], { skips, ...options }: Given[2] & { skips?: RegExp }): void {
  const runner: Given[0] = {
    describe,
    it: (title, fact) =>
      it(title, async function () {
        if (DIALS_RELEASED_PORT.test(title)) this.retries(1);
        let isSkipped = false;
        await fact({ skip: () => (isSkipped = true) });
        expect(isSkipped).to.equal(skips?.test(title) ?? false);
      }),
  };
  transportSuite(runner, create, { waitMs: 60_000, ...options });
}
