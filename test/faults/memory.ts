/** Decides whether the operator's resident memory stayed flat during a soak test. Pure. */

/** Garbage collection moves the median by a few percent. */
const MAX_GROWTH = 1.1;
/** The chart's memory limit. */
const LIMIT_MIB = 512;

export interface MemoryVerdict {
  readonly isFlat: boolean;
  readonly message: string;
}

/**
 * Compares the last third of the samples with the second. The first third is ignored, because caches fill and code is
 * compiled during it.
 * @param samples resident memory in MiB, at regular intervals
 */
export function judgeMemory(samples: readonly number[]): MemoryVerdict {
  const third = Math.floor(samples.length / 3);
  const [before, after] = [median(samples.slice(third, 2 * third)), median(samples.slice(2 * third))];
  if (before === undefined || after === undefined)
    return { isFlat: false, message: `${samples.length} memory samples are too few` };
  const peak = Math.max(...samples);
  return {
    isFlat: after <= before * MAX_GROWTH && peak <= LIMIT_MIB,
    message: `resident memory: median ${before.toFixed(0)} MiB in the second third, ${after.toFixed(0)} MiB in the last, peak ${peak.toFixed(0)} MiB`,
  };
}

const median = (values: readonly number[]): number | undefined =>
  values.toSorted((a, b) => a - b)[Math.floor(values.length / 2)];
