/** Adds the replicators to the plan of an execution. Pure. */
import type { StepStatus } from '../../api/v1alpha1/dr-execution.ts';
import type { DRScenarioSpec } from '../../api/v1alpha1/dr-scenario.ts';
import type { PlannedReplicator, ReplicatorStatus } from '../../api/v1alpha1/dr-scenario-replicators.ts';
import { clientUnits } from '../data/replicators/clients.ts';
import { drTestNamespace } from '../data/transforms/test-namespaces.ts';
import type { PlannedPoint } from '../graph/dns-dependencies.ts';
import { namespaceMapper, renameNamespaceInKey } from '../objects/namespace-mapping.ts';
import { PREPARE, pendingStep, subjectOf } from '../records/journal/step-kinds.ts';
import { replicatorMethodOf, replicatorsOf } from '../records/scenario/replicator-subjects.ts';

/** A DR test clones each replica, and a move promotes it. */
export type ReplicatorUse = { readonly drTestId: string } | { readonly isPlanned: boolean };

/** @param isUrgent whether the source is Failed and the target must be unfenced first, which takes a few seconds */
export function replicatorSteps(
  spec: DRScenarioSpec,
  use: ReplicatorUse,
  isUrgent: boolean,
): readonly StepStatus[] {
  return replicatorsOf(spec).flatMap(({ name, cloudNativePG }) => {
    if ('drTestId' in use) return [pendingStep('Clone', name)];
    const demotion = [pendingStep('PrepareDemotion', name), pendingStep('Demote', name)];
    const headStart = isUrgent && cloudNativePG !== undefined ? [pendingStep('StartPromotion', name)] : [];
    const first = use.isPlanned ? demotion : headStart;
    const needs = [PREPARE, ...first.slice(-1).map(({ id }) => id)];
    return [...first, { ...pendingStep('Promote', name), needs }];
  });
}

/** Makes the restore steps of each replicator's clients wait for it. */
export function afterReplicators(
  steps: readonly StepStatus[],
  spec: DRScenarioSpec,
  point: PlannedPoint,
  use: ReplicatorUse,
): readonly StepStatus[] {
  const rename =
    'drTestId' in use
      ? (namespace: string) => drTestNamespace(use.drTestId, namespace)
      : namespaceMapper(spec);
  const links = replicatorsOf(spec).map((replicator) => {
    const clients = replicator.clients?.map((key) => renameNamespaceInKey(key, rename));
    const { id } = pendingStep('drTestId' in use ? 'Clone' : 'Promote', replicator.name);
    return { id, units: new Set(clientUnits({ ...replicator, clients }, point)) };
  });
  return steps.map((step) => {
    const ids =
      step.kind === 'Restore'
        ? links.filter(({ units }) => units.has(subjectOf(step))).map(({ id }) => id)
        : [];
    return ids.length === 0 ? step : { ...step, needs: [...(step.needs ?? []), ...ids] };
  });
}

export const plannedReplicatorsOf = (
  spec: DRScenarioSpec,
  statuses: readonly ReplicatorStatus[] = [],
): PlannedReplicator[] =>
  replicatorsOf(spec).map((replicator) => {
    const { name } = replicator;
    const { safeAsOf, estimated } =
      statuses.find((status) => status.name === name && status.primary === spec.source.region) ?? {};
    return {
      name,
      method: replicatorMethodOf(replicator),
      ...(safeAsOf !== undefined && { safeAsOf }),
      ...(estimated && { estimated }),
    };
  });
