/** Builds the `SourceAvailable` condition, which is present only while the source region is lost. Pure. */
import type { DRScenarioSpec } from '../../api/v1alpha1/dr-scenario.ts';
import { type ConditionUpdate, findCondition } from '../../domain/base/conditions.ts';
import { elapsed, type Instant } from '../../domain/base/time.ts';
import { describeRejection, isRejecting } from '../../domain/health/rejection.ts';
import { condition } from './condition.ts';
import { type Decision, isFailedOver } from './decide.ts';
import type { ScenarioInputs } from './inputs.ts';

const TYPE = 'SourceAvailable';

export function sourceCondition(
  { regions, parsed }: ScenarioInputs,
  decision: Pick<Decision, 'activeRegion' | 'running'>,
  spec: DRScenarioSpec,
  now: Instant,
): ConditionUpdate | undefined {
  const { region } = spec.source;
  const source = regions.get(region);
  const isLeaving = decision.running !== undefined || isFailedOver(decision, spec);
  if (source === undefined || spec.suspend || isLeaving) return undefined;
  const { verdict, since = now, lostAfter } = source;
  if (verdict === 'Failed')
    return condition(
      TYPE,
      'False',
      'SourceFailed',
      `source region ${region} is marked Failed, so nothing is captured`,
    );
  if (verdict !== 'Unreachable') return undefined;
  if (isRejecting(source, now))
    return condition(
      TYPE,
      'False',
      'SourceRejects',
      `source region ${describeRejection(region, 'nothing is captured')}`,
    );
  // A region that changes from Failed to Unreachable has not returned.
  const wasLost = findCondition(parsed.status.conditions, TYPE) !== undefined;
  // An outage that a wrong clock has dated in the future has an unknown age.
  if (!wasLost && Math.abs(elapsed(since, now)) <= lostAfter) return undefined;
  return condition(
    TYPE,
    'False',
    'SourceUnreachable',
    `source region ${region} is unreachable, so nothing is captured and the application may be down`,
  );
}
