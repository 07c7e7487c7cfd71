/**
 * After a restart, reading the fences and records of thousands of scenarios would delay every capture by a minute.
 * Scenarios that have nothing to do therefore begin in the order in which their captures are due. Pure.
 */

import { fromRfc3339, type Instant, type Millis, millis, minutes } from '../../domain/base/time.ts';
import { replicatorsOf } from '../../domain/records/scenario/replicator-subjects.ts';
import type { ScenarioInputs } from './inputs.ts';

const START_AT_ONCE = 50;
const MAX_DELAY = minutes(2);
const DELAY_FOR_EACH = millis(240);

/** @param position the number of scenarios that this process has seen before */
export function startDelay({ parsed: { status } }: ScenarioInputs, position: number, now: Instant): Millis {
  const dueIn = (fromRfc3339(status.replication?.nextAt ?? '') ?? now) - now;
  if (position < START_AT_ONCE || dueIn <= 0) return millis(0);
  return millis(dueIn / 2 < MAX_DELAY ? dueIn / 2 : (position * DELAY_FOR_EACH) % MAX_DELAY);
}

/** Asked on every event, so that an outage, an edit or an execution ends the delay. */
export function isQuiet({ object, parsed, regions, executions }: ScenarioInputs): boolean {
  const { status, generation } = parsed;
  const { acceptedSpec: spec } = status;
  return (
    spec !== undefined &&
    (status.phase === 'Protected' || status.phase === 'BackedUp') &&
    status.acceptedGeneration === generation &&
    status.placement === undefined &&
    object.metadata.deletionTimestamp === undefined &&
    replicatorsOf(spec).length === 0 &&
    [spec.source, spec.recovery].every(({ region }) => regions.get(region)?.verdict === 'Healthy') &&
    executions.every((execution) => execution.status.finishedAt !== undefined)
  );
}
