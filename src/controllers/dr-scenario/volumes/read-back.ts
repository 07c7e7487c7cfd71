/** status.volumes[].readBack: when a PVC's stored data was last read, and whether that evidence still holds. Pure. */

import type { ReadBackStatus } from '../../../api/v1alpha1/dr-scenario-volumes.ts';
import { fromRfc3339, type Instant, instant, type Millis, toRfc3339 } from '../../../domain/base/time.ts';
import { dueAt, isOverdue, type Rotation } from '../../../domain/data/mover/rotation.ts';
import type { InspectedCopy } from './inspection.ts';

export interface ReadBackFacts {
  /** The status so far, which applies until the jobs have a result for the current copy. */
  readonly known: ReadBackStatus | undefined;
  readonly isNewCopy: boolean;
  readonly inspected: Pick<InspectedCopy, 'health' | 'damage'> | undefined;
  /** Of the pre-filled volume. `unknown` if it should exist and has not been refreshed. */
  readonly prefilled: Rotation | 'unknown' | undefined;
  /** Why the last check did not run. */
  readonly checkProblem: string | undefined;
  readonly period: Millis;
  readonly now: Instant;
}

export function readBackOf(facts: ReadBackFacts): ReadBackStatus | undefined {
  const { known, isNewCopy, inspected, checkProblem, period, now } = facts;
  const times = timesOf(facts);
  // A copy into a repository that is known to be damaged succeeds only after a repair.
  const knownDamage = known?.problem === 'Damaged' && !isNewCopy ? known.message : undefined;
  const damage = inspected === undefined ? knownDamage : inspected.damage;
  if (damage !== undefined) return { ...times, problem: 'Damaged', message: damage };
  const due = fromRfc3339(times.nextAt ?? '');
  if (due === undefined) return undefined;
  if (!isOverdue(due, period, now)) return times;
  const cause =
    checkProblem ??
    "Check that the recovery region runs mover Pods of the operator's version, or raise mover.checkPeriod";
  return {
    ...times,
    problem: 'Overdue',
    message: `a check of its stored data has been due since ${times.nextAt}. ${cause}`,
  };
}

function timesOf(facts: ReadBackFacts): Pick<ReadBackStatus, 'at' | 'nextAt'> {
  const { known, inspected, prefilled, period } = facts;
  const repository = inspected?.health.rotation;
  if (repository === undefined || prefilled === 'unknown') return { at: known?.at, nextAt: known?.nextAt };
  const rotations = prefilled === undefined ? [repository] : [repository, prefilled];
  const earliest = (times: readonly number[]): string => toRfc3339(instant(Math.min(...times)));
  const read = rotations.flatMap(({ readAt }) => readAt ?? []);
  return {
    at: read.length === rotations.length ? earliest(read) : undefined,
    nextAt: earliest(rotations.map((state) => dueAt(state, period))),
  };
}
