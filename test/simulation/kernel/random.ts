/** Seeded random numbers. Each user has a stream of its own, so that a draw in one place shifts no other. */
import { createHash } from 'node:crypto';

export interface Dice {
  /** In [0, 1). */
  readonly next: () => number;
  /** An integer; both limits are included. */
  between(low: number, high: number): number;
  chance(probability: number): boolean;
  /** @throws if there is no choice */
  pick<T>(choices: readonly T[]): T;
  /** An independent stream that depends only on the seed and `name`. */
  fork(name: string): Dice;
}

/** The generator is Mulberry32, which is in the public domain. */
export function dice(seed: string): Dice {
  let state = createHash('sha256').update(seed).digest().readInt32BE(0);
  const next = (): number => {
    state = (state + 0x6d2b79f5) | 0;
    let mixed = Math.imul(state ^ (state >>> 15), 1 | state);
    mixed = (mixed + Math.imul(mixed ^ (mixed >>> 7), 61 | mixed)) ^ mixed;
    return ((mixed ^ (mixed >>> 14)) >>> 0) / 2 ** 32;
  };
  const between = (low: number, high: number): number => low + Math.floor(next() * (high - low + 1));
  return {
    next,
    between,
    chance: (probability) => next() < probability,
    pick: (choices) => {
      const choice = choices[between(0, choices.length - 1)];
      if (choice === undefined) throw new Error('there is nothing to pick from');
      return choice;
    },
    fork: (name) => dice(`${seed}/${name}`),
  };
}
