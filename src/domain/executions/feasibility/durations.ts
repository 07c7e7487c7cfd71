/**
 * Extracts step durations from the journals of earlier executions. forecast.ts turns them into a prediction.
 *
 * Journal timestamps come from whichever replica was the leader, so a duration may be off by the clock skew between
 * replicas. That is acceptable for a forecast, the only consumer. Negative durations are discarded.
 */
import { parseRefKey, refKey } from '../../../api/object.ts';
import type { DRExecutionStatus, StepStatus } from '../../../api/v1alpha1/dr-execution.ts';
import { elapsed, fromRfc3339, type Millis } from '../../base/time.ts';
import { isRestore, kindOf } from '../../records/journal/plan-kind.ts';
import { subjectOf } from '../../records/journal/step-kinds.ts';
import { type DrTest, sourceNamespaceOf } from '../../records/scenario/test-namespace.ts';

/** The durations of one operation, newest first, at most {@link MAX_DURATION_SAMPLES}. */
export type Samples = readonly Millis[];

export interface UnitDurations {
  /** From the first attempt to the last object applied. */
  readonly apply: Samples;
  /** From the last object applied until all objects were ready. */
  readonly ready: Samples;
}

export interface Durations {
  readonly prepare: Samples;
  /** By unit id. */
  readonly units: ReadonlyMap<string, UnitDurations>;
  /** By hostname: from publishing the record until the authoritative servers return it. */
  readonly dns: ReadonlyMap<string, Samples>;
}

/** Older samples say little about the current application. */
export const MAX_DURATION_SAMPLES = 20;

/**
 * @param executions one scenario's executions, in any order; only successful steps are measured
 * @param recoveryRegion only executions that restored into this region count
 */
export function measuredDurations(
  executions: readonly DRExecutionStatus[],
  recoveryRegion: string,
): Durations {
  const prepare: Millis[] = [];
  const units = new Map<string, { apply: Millis[]; ready: Millis[] }>();
  const dns = new Map<string, Millis[]>();
  const add = (samples: Millis[], sample: Millis): void => {
    if (samples.length < MAX_DURATION_SAMPLES) samples.push(sample);
  };
  const newestFirst = executions.toSorted((a, b) => (b.startedAt ?? '').localeCompare(a.startedAt ?? ''));
  for (const { plan, steps = [] } of newestFirst) {
    if (plan?.recoveryRegion !== recoveryRegion || isRestore(plan)) continue;
    for (const step of steps) {
      const took = step.phase === 'Succeeded' ? phasesOf(step) : undefined;
      if (took === undefined) continue;
      const subject = plan.drill === undefined ? subjectOf(step) : unitOf(plan.drill, subjectOf(step));
      // A DR test's Prepare step also checks isolation, and a planned move's reads volumes. A failover does neither.
      if (step.kind === 'Prepare' && kindOf(plan) === 'Failover') add(prepare, took.whole);
      else if (step.kind === 'DNS') add(dns.getOrInsert(subject, []), took.whole);
      else if (step.kind === 'Restore') {
        const unit = units.getOrInsert(subject, { apply: [], ready: [] });
        add(unit.apply, took.apply);
        add(unit.ready, took.ready);
      }
    }
  }
  return { prepare, units, dns };
}

/**
 * Fills the gaps in `own` from another region, where the same application is a better guide than the built-in
 * estimates. It takes only the newest sample, so the forecast keeps its full margin and never counts as measured.
 */
export function withBorrowed(own: Durations, other: Durations): Durations {
  const units = [...other.units].map(
    ([id, { apply, ready }]) => [id, { apply: newest(apply), ready: newest(ready) }] as const,
  );
  const dns = [...other.dns].map(([hostname, samples]) => [hostname, newest(samples)] as const);
  return {
    prepare: own.prepare.length > 0 ? own.prepare : newest(other.prepare),
    units: new Map([...units, ...own.units]),
    dns: new Map([...dns, ...own.dns]),
  };
}

const newest = (samples: Samples): Samples => samples.slice(0, 1);

/** Maps a DR test's unit ID to the ID that a failover would use, unless transforms rename its namespace. */
function unitOf(drTest: DrTest, unit: string): string {
  const ref = parseRefKey(unit);
  const namespace = sourceNamespaceOf(drTest, ref?.namespace ?? '');
  return ref === undefined || namespace === undefined ? unit : refKey({ ...ref, namespace });
}

type Phases = Readonly<Record<'apply' | 'ready' | 'whole', Millis>>;

/** A step that was ready as soon as it was applied has no `appliedAt`, so all of its time counts as applying. */
function phasesOf({ startedAt, appliedAt, manualSince, finishedAt }: StepStatus): Phases | undefined {
  const started = fromRfc3339(startedAt);
  const finished = finishedAt === undefined ? undefined : fromRfc3339(manualSince ?? finishedAt);
  const applied = appliedAt === undefined ? finished : fromRfc3339(appliedAt);
  if (started === undefined || applied === undefined || finished === undefined) return undefined;
  if (applied < started || finished < applied) return undefined;
  const whole = elapsed(started, finished);
  return { apply: elapsed(started, applied), ready: elapsed(applied, finished), whole };
}
