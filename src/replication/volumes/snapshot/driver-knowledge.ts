/**
 * Remembers which regions can read which drivers' snapshots, and when to check again. The state is in memory; after
 * a restart it is learnt from the newest recovery point or by another test. A negative result expires, because
 * storage may be connected later. A positive result does not: if a region stops reading snapshots, the capture must
 * fail instead of continuing without data.
 */
import { between, type Clock, minutes, type Tick } from '../../../domain/base/time.ts';
import type { SnapshotReadability } from '../../../domain/data/volumes/strategy.ts';
import { lateContents } from '../clean/late-contents.ts';
import { createSampleSchedule } from '../verify/sample-schedule.ts';

/** Retried rarely, because the application stays frozen while a capture waits for a group. */
const GROUP_RETRY_INTERVAL = minutes(60);
/** Each test costs a snapshot of every PVC that uses the driver. */
const RETEST_INTERVAL = minutes(10);

export interface RegionPair {
  /** Names of the regions. */
  readonly source: string;
  readonly recovery: string;
}

export type DriverKnowledge = ReturnType<typeof createDriverKnowledge>;

export function createDriverKnowledge(clock: Pick<Clock, 'tick'>) {
  const known = new Map<string, { readonly found: SnapshotReadability; readonly since: Tick }>();
  const keyOf = ({ source, recovery }: RegionPair, driver: string) =>
    JSON.stringify([source, recovery, driver]);
  const withoutGroups = new Map<string, Tick>();
  const lastEvaluated = new Map<string, Tick>();
  return {
    /** Whether to re-evaluate PVCs without data although nothing has changed. Returning true restarts the interval. */
    isDue: (scenario: string): boolean => {
      const [last, now] = [lastEvaluated.get(scenario), clock.tick()];
      if (last !== undefined && between(last, now) < RETEST_INTERVAL) return false;
      lastEvaluated.set(scenario, now);
      return true;
    },
    of: (pair: RegionPair, driver: string): SnapshotReadability => {
      const trial = known.get(keyOf(pair, driver));
      if (trial === undefined) return { kind: 'untried' };
      const isExpired = trial.found.kind !== 'yes' && between(trial.since, clock.tick()) >= RETEST_INTERVAL;
      return isExpired ? { kind: 'untried' } : trial.found;
    },
    learn: (
      pair: RegionPair,
      driver: string,
      found: Exclude<SnapshotReadability, { kind: 'untried' }>,
    ): void => {
      known.set(keyOf(pair, driver), { found, since: clock.tick() });
    },
    lateContents: lateContents(clock),
    samples: createSampleSchedule(clock),
    /** Whether to request group snapshots for a driver in a region. False for a while after one was not taken. */
    supportsGroups: (source: string, driver: string): boolean => {
      const since = withoutGroups.get(JSON.stringify([source, driver]));
      return since === undefined || between(since, clock.tick()) >= GROUP_RETRY_INTERVAL;
    },
    markGroupsUnsupported: (source: string, driver: string): void => {
      withoutGroups.set(JSON.stringify([source, driver]), clock.tick());
    },
  };
}
