/** Finds the Jobs and other run-once units that an unfinished execution has already run. Pure. */

import { at } from '../../api/fields.ts';
import type { KubeObject } from '../../api/object.ts';
import { runsToCompletion } from '../graph/dns-dependencies.ts';
import { hasTimedOut } from '../records/journal/reducer.ts';
import { subjectOf } from '../records/journal/step-kinds.ts';
import type { Unfinished } from './admission/resume.ts';
import { type Ran } from './plan.ts';

/**
 * Returns the run-once units that must not run again, by unit ID, for the same point and region. An unfinished Job
 * counts only if it has a TTL, because its absence then means that it finished. Other Jobs still exist to be checked.
 */
export function ranBefore(
  { steps }: Unfinished,
  objectOf: (key: string) => KubeObject | undefined,
): ReadonlyMap<string, Ran> {
  return new Map(
    steps.flatMap((step): (readonly [string, Ran])[] => {
      const unit = subjectOf(step);
      const object = objectOf(unit);
      if (step.kind !== 'Restore' || !runsToCompletion(object)) return [];
      if (step.phase === 'Succeeded') return [[unit, 'ended']];
      const hasTtl = at(object, 'spec', 'ttlSecondsAfterFinished') !== undefined;
      return hasTtl && step.appliedAt !== undefined && hasTimedOut(step) ? [[unit, 'begun']] : [];
    }),
  );
}
