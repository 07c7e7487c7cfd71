/** Reproducible random numbers. The caller prints the seed. */

/** Returns a generator of numbers in [0, 1) that repeats for the same seed (mulberry32). */
export function randomFrom(seed: number): () => number {
  let state = seed >>> 0;
  return () => {
    state = (state + 0x6d2b79f5) >>> 0;
    let mixed = Math.imul(state ^ (state >>> 15), state | 1);
    mixed ^= mixed + Math.imul(mixed ^ (mixed >>> 7), mixed | 61);
    return ((mixed ^ (mixed >>> 14)) >>> 0) / 2 ** 32;
  };
}

/** The seed is fixed unless `SEED` is set, so that a failure can be reproduced. */
export const seedOf = (environment: NodeJS.ProcessEnv): number => Number(environment['SEED'] ?? 1);

/** Returns the number of random cases: `ANTIPODE_TEST_KILLS` if it is a positive integer, otherwise `usual`. */
export function countOf(environment: NodeJS.ProcessEnv, usual: number): number {
  const given = Number(environment['ANTIPODE_TEST_KILLS'] ?? Number.NaN);
  return Number.isInteger(given) && given > 0 ? given : usual;
}
