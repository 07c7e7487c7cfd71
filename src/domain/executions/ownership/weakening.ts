/** Compares how well two scenarios protect an application. No phrase has a value, since another team may read it. Pure. */
import type { DRScenarioSpec } from '../../../api/v1alpha1/dr-scenario.ts';
import { parseDuration } from '../../base/time.ts';
import { isBucket } from '../../objects/point-format/store-url.ts';
import { DEFAULT_LOCK_HOURS, DEFAULT_RECENT, testInterval } from '../../records/scenario/defaults.ts';

const durationOr = (text: string | undefined, absent: number): number => parseDuration(text) ?? absent;
const MODES = { Manual: 0, AutomaticWithApproval: 1, Automatic: 2 } as const;

/** For each property, measures of which more is stronger. */
const PROPERTIES: Readonly<
  Record<string, (spec: DRScenarioSpec, next: DRScenarioSpec) => readonly number[]>
> = {
  'no bucket': ({ replication }) => [Number(isBucket(replication.store))],
  'less Object Lock': ({ replication: { store } }, next) => {
    // A period replaces the default lock, which a spec does not show.
    const usual = next.replication.store.s3?.objectLock && {
      period: `${DEFAULT_LOCK_HOURS}h`,
      mode: 'Compliance',
    };
    const lock = store.s3 && (store.s3.objectLock ?? usual);
    return [durationOr(lock?.period, 0), Number(lock?.mode === 'Compliance')];
  },
  'a less automatic failover': ({ failover }) => [MODES[failover.mode]],
  'a longer RPO': ({ objectives }) => [-durationOr(objectives.rpo, 0)],
  'a longer RTO': ({ objectives }) => [-durationOr(objectives.rto, 0)],
  'a shorter retention': ({ replication: { keep, retention } }) => [
    keep,
    retention.hourly ?? DEFAULT_RECENT.hourly,
    retention.daily ?? DEFAULT_RECENT.daily,
    retention.weekly,
    retention.monthly,
    durationOr(retention.maxAge, Infinity),
  ],
  'fewer scheduled DR tests': (spec) => [-(testInterval(spec) ?? Infinity)],
  'no warm standby': ({ replication }) => [Number(replication.standby === 'Warm')],
  'no pre-filled volumes': ({ replication }) => [Number(replication.volumes.mover?.prefill !== false)],
};

/** @returns what `next` has in place of the protection of `current`, or undefined if it is at least as strong */
export function weakeningOf(next: DRScenarioSpec, current: DRScenarioSpec): string | undefined {
  const weaker = Object.entries(PROPERTIES).filter(([, measure]) =>
    measure(next, next).some((value, index) => value < (measure(current, next)[index] ?? value)),
  );
  return weaker.length === 0 ? undefined : weaker.map(([phrase]) => phrase).join(', ');
}

/** A directory does not outlive the objective cluster. */
export const dropsBucket = (next: DRScenarioSpec, current: DRScenarioSpec): boolean =>
  isBucket(current.replication.store) && !isBucket(next.replication.store);
