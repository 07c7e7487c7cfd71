/** Adds the data loss and the predicted time that `kubectl get` shows to a scenario's status. Pure. */
import type { DRScenarioStatus } from '../../api/v1alpha1/dr-scenario.ts';
import { formatDuration, type Instant, millis } from '../../domain/base/time.ts';
import { writesEndOf } from '../../domain/executions/health/observed-outage.ts';
import { currentCopies } from '../../domain/executions/protection/copies.ts';
import { describeLossLastingly } from '../../domain/executions/protection/loss.ts';
import { directionOf, isMoved } from '../../domain/records/scenario/facts.ts';
import type { ScenarioInputs } from './inputs.ts';

export function withFigures(
  status: DRScenarioStatus,
  { regions }: ScenarioInputs,
  now: Instant,
): DRScenarioStatus {
  const { acceptedSpec: spec, activeRegion = '', rto } = status;
  if (spec === undefined) return status;
  const scenario = { spec, status };
  const active = regions.get(activeRegion);
  const canFailOver = !isMoved(scenario) && regions.get(directionOf(scenario).to)?.verdict !== 'Failed';
  const time = canFailOver ? rto?.predictedP95Millis : undefined;
  return {
    ...status,
    loss: describeLossLastingly(currentCopies(scenario), {
      endedAt: active && writesEndOf(active, now),
      now,
    }),
    rto: rto && { ...rto, predicted: time === undefined ? undefined : formatDuration(millis(time)) },
  };
}
