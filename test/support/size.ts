// Tests that repeat their work have two sizes. `npm test` takes the quick one, and `npm run test:all` the full one.

const isFull = Boolean(process.env.DISGOVER_TEST_FULL);

/** A number of rounds, a list of seeds, or another size. Both sizes check the same fact. */
export const sized = <Size>(quick: Size, full: Size): Size => (isFull ? full : quick);
