/**
 * Schedules a scenario's sample restores and remembers their results. A failure stays in effect until a later sample
 * succeeds; it does not expire. The state is in memory, so the first recovery point after a restart is sampled.
 */

import { between, type Clock, type Millis, millis, minutes, type Tick } from '../../../domain/base/time.ts';
import type { PointVolume } from '../../../domain/objects/point-format/point.ts';
import type { ScenarioName } from '../../scenario.ts';
import type { SampleResult } from './sample-restore.ts';

/** Samples are kept apart for each recovery region, method and driver of a scenario. */
export const sampleKey = (
  { namespace, name }: ScenarioName,
  region: string,
  { strategy, snapshot }: Pick<PointVolume, 'strategy' | 'snapshot'>,
): string => [`${namespace}/${name}`, region, strategy, snapshot?.driver].join(' ');

export type SampleSchedule = ReturnType<typeof createSampleSchedule>;

interface SampleState {
  /** The number of successful samples. */
  readonly round: number;
  readonly at: Tick;
  readonly result: SampleResult;
}

export function createSampleSchedule(clock: Pick<Clock, 'tick'>) {
  const known = new Map<string, SampleState>();
  return {
    /** Returns the number of successful samples, which selects the next PVC; undefined if no sample is due. */
    due: (key: string): number | undefined => {
      const last = known.get(key);
      if (last === undefined) return 0;
      return between(last.at, clock.tick()) < INTERVAL_AFTER[last.result.kind] ? undefined : last.round;
    },
    ended: (key: string, sampled: SampleResult): void => {
      const { round, result } = known.get(key) ?? { round: 0, result: undefined };
      const keepsFailure = sampled.kind === 'unknown' && result?.kind === 'failed';
      known.set(key, {
        // The same PVC is sampled until its restore succeeds.
        round: sampled.kind === 'filled' ? round + 1 : round,
        at: clock.tick(),
        result: keepsFailure ? result : sampled,
      });
    },
    /** Returns the result in effect; undefined before the first sample. */
    result: (key: string): SampleResult | undefined => known.get(key)?.result,
    forget: (scenario: string): void => {
      for (const key of known.keys()) if (key.split(' ')[0] === scenario) known.delete(key);
    },
  };
}

const INTERVAL_AFTER: Readonly<Record<SampleResult['kind'], Millis>> = {
  // A sample briefly costs a whole volume in the recovery region.
  filled: minutes(60),
  // It may have used up its whole timeout, so it is not repeated for every capture.
  unknown: minutes(10),
  // No recovery point counts while a failure is in effect, so the next one is sampled at once to detect a fix.
  failed: millis(0),
};
