/** A move takes the pre-filled volumes, even if it does not complete, so what was seen of them before it is void. Pure. */

import { fromRfc3339, type Instant, instant } from '../../../domain/base/time.ts';
import { moves } from '../../../domain/records/journal/plan-kind.ts';
import { hasBegun, wasRolledBack } from '../../../domain/records/journal/rollback.ts';
import type { ScenarioInputs } from '../inputs.ts';

/** @returns the start of the latest move that may have taken a pre-filled volume, or 0 without one */
export function lastMoveAt({ parsed, executions }: Pick<ScenarioInputs, 'parsed' | 'executions'>): Instant {
  const { placement, attemptedPlacement } = parsed.status;
  // A move that has ended before it started a workload leaves no placement.
  const begun = executions
    .filter(
      ({ spec, status: { steps = [] } }) =>
        moves(spec.kind) && (hasBegun(steps, 'Clear') || hasBegun(steps, 'Restore')),
    )
    .map(({ status }) => status);
  const all = [...begun, attemptedPlacement, placement?.standby === true ? undefined : placement];
  return instant(Math.max(...all.map((move) => fromRfc3339(move?.startedAt ?? '') ?? 0)));
}

export function lastRollbackAt({ executions }: Pick<ScenarioInputs, 'executions'>): Instant {
  const ends = executions.map(
    ({ status }) => (wasRolledBack(status) && fromRfc3339(status.finishedAt ?? '')) || 0,
  );
  return instant(Math.max(0, ...ends));
}
