// The compliance suite for transports, with enough patience for a busy machine.

import { transportSuite } from '../../src/testing/transport-suite.js';

type Given = Parameters<typeof transportSuite>;

export const complies = (create: Given[1], options: Given[2]): void =>
  transportSuite({ describe, it }, create, { waitMs: 60_000, ...options });
