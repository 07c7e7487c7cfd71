/** Combines a scenario's standing among the others with what the regions show into `status.ownership`. Pure. */

import type { DRScenarioStatus } from '../../../api/v1alpha1/dr-scenario.ts';
import type { ConditionUpdate } from '../../../domain/base/conditions.ts';
import { type Instant, toRfc3339 } from '../../../domain/base/time.ts';
import { placementAfter } from '../../../domain/executions/fencing/placement.ts';
import { isActive, type Shortfall, standsForNamespace } from '../../../domain/executions/ownership/owners.ts';
import { hasEnded } from '../../../domain/records/journal/ended.ts';
import { moves } from '../../../domain/records/journal/plan-kind.ts';
import {
  type NotOwner,
  OWNERSHIP_STATES,
  withRemedy,
} from '../../../domain/records/scenario/ownership-states.ts';
import { parsedScenarios } from '../../region-order.ts';
import { checkAcceptance } from '../decide.ts';
import type { FencingResult } from '../fencing/request.ts';
import type { ScenarioInputs } from '../inputs.ts';

/** A rejected spec neither affects other scenarios nor learns of them. */
const isAccepted = (inputs: ScenarioInputs): boolean =>
  inputs.parsed.status.acceptedSpec !== undefined || checkAcceptance(inputs).kind === 'accepted';

/** The standing follows from statuses, which do not show a move that has just been admitted or has just ended. */
export function confirmedStanding(
  inputs: ScenarioInputs,
  standing: NotOwner | undefined,
): NotOwner | undefined {
  const { executions, object, parsed } = inputs;
  const { placement, ownership } = parsed.status;
  if (standing === undefined || !isAccepted(inputs)) return undefined;
  const hasMoved = placementAfter(placement, executions, object.metadata.uid)?.epoch !== placement?.epoch;
  const isMoving = executions.some(
    (one) =>
      moves(one.spec.kind) &&
      (ownership?.state === standing.state ? one.status.phase === 'Running' : !hasEnded(one)),
  );
  return standing.state === 'TakenOver' && (hasMoved || isMoving) ? undefined : standing;
}

/** Whether the scenario takes over the fences that a deleted one has left in its namespaces. */
export const inheritsFences = (inputs: ScenarioInputs, standing: NotOwner | undefined): boolean =>
  standing === undefined &&
  isAccepted(inputs) &&
  parsedScenarios([inputs.object]).some((scenario) => isActive(scenario) && standsForNamespace(scenario));

type Finding = NotOwner & { readonly since?: string };

interface Findings {
  readonly standing: NotOwner | undefined;
  /** Undefined until this process has read the fences. */
  readonly fences: Pick<FencingResult, 'others'> | undefined;
  readonly deletion: Finding | undefined;
  readonly shortfall?: Shortfall | undefined;
  readonly successorAsOf?: string | undefined;
}

export function withOwnership(
  inputs: ScenarioInputs,
  { standing, fences, deletion, shortfall, successorAsOf }: Findings,
  now: Instant,
): ScenarioInputs {
  const before = inputs.parsed.status;
  const known = before.ownership;
  const wasObstructed = known?.state === 'Blocked' || known?.state === 'RunsElsewhere';
  const obstacle = fences === undefined && wasObstructed ? known : fences?.others?.obstacle;
  const found: readonly Finding[] = isAccepted(inputs)
    ? [standing, obstacle, deletion].filter((one) => one !== undefined)
    : [];
  const {
    state,
    message = '',
    since = toRfc3339(now),
    hasOnlyBucket,
  } = found.find((one) => OWNERSHIP_STATES[one.state].isLeftOut) ?? found.at(-1) ?? {};
  const ownership = state && {
    state,
    message,
    since: known?.state === state ? known.since : since,
    ...(hasOnlyBucket && { hasOnlyBucket }),
  };
  const status = {
    ...(state === 'TakenOver' ? withoutFences(before) : before),
    ownership,
    weakerThanPolicy: isAccepted(inputs) ? shortfall : undefined,
    successorAsOf,
  };
  return { ...inputs, parsed: { ...inputs.parsed, status } };
}

/** Its successor reports them. */
const withoutFences = (status: DRScenarioStatus): DRScenarioStatus => ({
  ...status,
  gates: undefined,
  fencingState: undefined,
  conditions: status.conditions?.filter(({ type }) => type !== 'Fenced'),
});

/** A current recovery point protects nothing if a failover would not use it. A duplicate's can still be used. */
export function notOwnerCondition({ ownership }: DRScenarioStatus): ConditionUpdate | undefined {
  if (ownership === undefined || ownership.state === 'Duplicate' || ownership.state === 'Ignored')
    return undefined;
  const message = withRemedy(ownership);
  return { type: 'Protected', status: 'False', reason: 'NotOwner', message };
}
