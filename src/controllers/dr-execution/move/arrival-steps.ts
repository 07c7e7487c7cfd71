/** Plans the steps of a move that follow from its recovery point: restore, verify, then switch DNS. Pure. */
import type { StepStatus } from '../../../api/v1alpha1/dr-execution.ts';
import type { DRScenarioSpec } from '../../../api/v1alpha1/dr-scenario.ts';
import type { Instant } from '../../../domain/base/time.ts';
import {
  afterReplicators,
  type PlanInput,
  type PlanResult,
  planSteps,
} from '../../../domain/executions/plan.ts';
import { membersToCheck, verifySteps } from '../../../domain/executions/verify.ts';
import { hostnamesOf } from '../../../domain/graph/dns/desired.ts';
import { dnsDependenciesOf, runsToCompletion } from '../../../domain/graph/dns-dependencies.ts';
import { PREPARE, pendingStep, restoreStepId } from '../../../domain/records/journal/step-kinds.ts';
import type { TransformedPoint } from '../../../replication/engine.ts';

export const isArrivalStep = ({ kind }: StepStatus): boolean =>
  ['Restore', 'Verify', 'VerifyData', 'DNS'].includes(kind);

interface Arrival extends Pick<PlanInput, 'ran'> {
  readonly isPlanned: boolean;
  readonly now?: Instant;
}

export function arrivalSteps(
  point: TransformedPoint,
  spec: DRScenarioSpec,
  { isPlanned, now, ...earlier }: Arrival,
): PlanResult {
  const { name, units, edges } = point.manifest;
  const needs = dnsDependenciesOf(spec.dns.records, point, spec.dns.moment);
  const planned = planSteps(
    { name: `recovery point ${name}`, units, edges, ...earlier },
    hostnamesOf(spec),
    // A planned move cannot roll back once a DNS record is switched, so each waits for everything.
    isPlanned ? { ...needs, units: new Map() } : needs,
    now,
  );
  if (planned.kind === 'unplannable') return planned;
  const stepsOf = (wanted: StepStatus['kind']) => planned.steps.filter(({ kind }) => kind === wanted);
  return {
    kind: 'planned',
    steps: [
      ...afterReplicators(stepsOf('Restore'), spec, point, { isPlanned }),
      ...verifySteps(point, spec.replication.databases, isPlanned ? 'PlannedMove' : 'Failover'),
      ...afterDatabases(stepsOf('DNS'), point, spec),
    ],
  };
}

/**
 * A record with a known backend does not wait for `verify`, because an unrelated workload could hold that up. It waits
 * for the databases, since nothing shows which of them the backend uses.
 */
function afterDatabases(
  records: readonly StepStatus[],
  point: TransformedPoint,
  { replication }: DRScenarioSpec,
): readonly StepStatus[] {
  const claims = new Set(
    membersToCheck(point, replication.databases, 'Failover').map(({ source }) => source.claim),
  );
  const hasBackend = ({ needs = [] }: StepStatus): boolean => needs.some((id) => id !== PREPARE);
  if (claims.size === 0 || !records.some(hasBackend)) return records;
  const { units, edges } = point.manifest;
  // An operator's PVCs are restored before the resource whose Pods use them.
  const users = [
    ...units.filter(({ objects }) => objects.some((key) => claims.has(key))).map(({ id }) => id),
    ...edges.filter(({ because }) => because.some(({ to }) => claims.has(to))).map(({ from }) => from),
  ].filter((id) => !runsToCompletion(point.object(id)));
  const check = { ...pendingStep('VerifyData'), needs: [PREPARE, ...new Set(users.map(restoreStepId))] };
  return [
    check,
    ...records.map((step) =>
      hasBackend(step) ? { ...step, needs: [...(step.needs ?? []), check.id] } : step,
    ),
  ];
}
