/** Reports that the source region is lost. Pure. */
import type { DRScenarioSpec } from '../../api/v1alpha1/dr-scenario.ts';
import { elapsed, type Instant } from '../../domain/base/time.ts';
import { describeRejection, isRejecting } from '../../domain/executions/health/region-facts.ts';
import {
  type Observed,
  observedProblem,
  SOURCE_LOST,
} from '../../domain/records/scenario/observed-problems.ts';
import { type Decision, isFailedOver } from './decide.ts';
import type { ScenarioInputs } from './inputs.ts';

export function sourceProblem(
  { regions, parsed }: ScenarioInputs,
  decision: Pick<Decision, 'activeRegion' | 'running'>,
  spec: DRScenarioSpec,
  now: Instant,
): Observed | undefined {
  const { region } = spec.source;
  const source = regions.get(region);
  const isLeaving = decision.running !== undefined || isFailedOver(decision, spec);
  if (source === undefined || spec.suspend || isLeaving) return undefined;
  const { verdict, since = now, lostAfter } = source;
  if (verdict === 'Failed')
    return {
      reason: 'SourceFailed',
      message: `source region ${region} is marked Failed, so nothing is captured`,
    };
  if (verdict !== 'Unreachable') return undefined;
  if (isRejecting(source, now))
    return {
      reason: 'SourceRejects',
      message: `source region ${describeRejection(region, 'nothing is captured')}`,
    };
  // A region that changes from Failed to Unreachable has not returned.
  const wasLost = observedProblem(parsed.status, ...SOURCE_LOST) !== undefined;
  // An outage that a wrong clock has dated in the future has an unknown age.
  if (!wasLost && Math.abs(elapsed(since, now)) <= lostAfter) return undefined;
  return {
    reason: 'SourceUnreachable',
    message: `source region ${region} is unreachable, so nothing is captured and the application may be down`,
  };
}
