// The seed of property tests, fuzzers and random networks. mocha loads this file first. DISGOVER_TEST_SEED names another seed.

import * as fc from 'fast-check';

export const seed = Number(process.env.DISGOVER_TEST_SEED ?? 20_260_101);
if (!Number.isSafeInteger(seed)) throw new Error('DISGOVER_TEST_SEED must be a whole number');

fc.configureGlobal({ seed });
