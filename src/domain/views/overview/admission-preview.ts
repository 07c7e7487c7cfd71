/**
 * Evaluates the operator's admission rules for the CLI and the console. They see less than the operator, so they skip
 * the rules for which they lack evidence: a client may miss a refusal, but must never invent one. Pure.
 */

import type { DRExecutionSpec } from '../../../api/v1alpha1/dr-execution.ts';
import {
  type AdmissionFacts,
  regionFactsOf,
  scenarioFactsOf,
} from '../../executions/admission/admission-facts.ts';
import type { Evidence } from '../../executions/admission/admission-rules.ts';
import { violationsOf } from '../../executions/admission/admit.ts';
import type { Violation } from '../../executions/admission/violation.ts';
import { blocks } from '../../records/journal/move-kinds.ts';
import { activeRegionOf, isMoved, type ScenarioFacts } from '../../records/scenario/facts.ts';

export type Request = Pick<
  DRExecutionSpec,
  'kind' | 'from' | 'skipPreflight' | 'acceptEmpty' | 'leaveOut'
> & {
  readonly recoveryPoint?: string;
};

export function visibleFacts(
  { scenario, active, recovery, running, failed, now }: ScenarioFacts,
  request: Request,
): AdmissionFacts {
  const { acceptedSpec = scenario.spec } = scenario.status;
  const status = { ...scenario.status, acceptedSpec, activeRegion: activeRegionOf(scenario) };
  const executions = [running, failed].filter((execution) => execution !== undefined);
  const known = scenarioFactsOf({ uid: scenario.uid, status }, executions, request);
  const region = (name: string | undefined) =>
    regionFactsOf([active, recovery].find((each) => each?.name === name)?.status ?? {}, undefined);
  return {
    spec: { scenario: scenario.name, recoveryPoint: 'latest', reason: '', ...request },
    namespace: scenario.namespace,
    automatic: false,
    scenario: known,
    running: executions.filter(blocks(request.kind)).map(({ name }) => name),
    source: region(known.acceptedSpec?.source.region),
    recovery: region(known.acceptedSpec?.recovery.region),
    now,
  };
}

/** @returns why the operator would refuse the request; undefined if it may admit it, now or after waiting */
export function expectedRefusal(facts: ScenarioFacts, request: Request): Violation | undefined {
  const missing: Evidence[] = ['store'];
  if (facts.active === undefined) missing.push('health');
  if (mayBeUnfinished(facts)) missing.push('history');
  const [first] = violationsOf(visibleFacts(facts, request), missing);
  return first?.isTemporary === true ? undefined : first;
}

/** Whether the status leaves room for a failover that can be repeated. Only the executions would show it. */
function mayBeUnfinished({ scenario }: ScenarioFacts): boolean {
  const { placement, attemptedPlacement } = scenario.status;
  if (attemptedPlacement !== undefined) return true;
  if (placement === undefined) return isMoved(scenario);
  const { state, execution, departure } = placement;
  return state !== 'Whole' || execution === undefined || (departure?.leaveOut ?? []).length > 0;
}
