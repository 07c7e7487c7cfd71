/**
 * Turns a recovery point into the steps of an execution and their dependencies. The reducer decides when each step
 * starts. The same point and DNS records always produce the same steps and IDs, so replanning after a crash gives
 * the same plan.
 */

import { at } from '../../api/fields.ts';
import type { KubeObject } from '../../api/object.ts';
import type { StepStatus } from '../../api/v1alpha1/dr-execution.ts';
import type { DRScenarioSpec } from '../../api/v1alpha1/dr-scenario.ts';
import type { PlannedReplicator, ReplicatorStatus } from '../../api/v1alpha1/dr-scenario-replicators.ts';
import { type Instant, instant, toRfc3339 } from '../base/time.ts';
import { clientUnits } from '../data/replicators/clients.ts';
import { drTestNamespace } from '../data/transforms/test-namespaces.ts';
import { type DnsDependencies, type PlannedPoint, runsToCompletion } from '../graph/dns-dependencies.ts';
import { cyclesAmong, type Edge } from '../graph/ordering/topology.ts';
import type { Unit } from '../graph/types.ts';
import { namespaceMapper, renameNamespaceInKey } from '../objects/namespace-mapping.ts';
import { fitsPlanned } from '../records/journal/journal-size.ts';
import { hasTimedOut } from '../records/journal/reducer.ts';
import { PREPARE, pendingStep, restoreStepId, subjectOf } from '../records/journal/step-kinds.ts';
import { replicatorMethodOf, replicatorsOf } from '../records/scenario/replicator-subjects.ts';
import type { Unfinished } from './admission/resume.ts';

/** The limits of the DRExecution status schema. A larger plan cannot be recorded, so it must not start. */
export const MAX_STEPS = 2048;
const MAX_ID_LENGTH = 600;

/** Why a recovery point cannot be planned, and the remedy. */
export interface PlanProblem {
  /** The affected unit, or the field of the scenario's spec. */
  readonly object: string;
  readonly cause: string;
  readonly remedy: string;
}

export type PlanResult =
  | { readonly kind: 'planned'; readonly steps: readonly StepStatus[] }
  | ({ readonly kind: 'unplannable'; readonly message: string } & PlanProblem);

/** The state of a run-once unit: finished, or still running when its step timed out. */
type Ran = 'ended' | 'begun';

/** The units of a recovery point, or of a preview of the source. */
export interface PlanInput {
  /** For messages: `recovery point dr-shop-20260301120000`. */
  readonly name: string;
  readonly units: readonly Unit[];
  readonly edges: readonly Edge[];
  /** The units that an earlier execution has run, by ID. */
  readonly ran?: ReadonlyMap<string, Ran>;
  /** The check names of a DR test. If absent, the plan has no check or cleanup steps. */
  readonly checks?: readonly string[];
}

/**
 * Plans these steps, all Pending: `prepare`, `restore/<unit>` per unit, `dns/<hostname>` per record, for a DR test
 * `check/<name>` per check and `cleanup`, and finally `report`. Steps list their dependencies in `needs`. Those of
 * `report`, and of a DNS record with an unknown backend, follow from the step's kind instead, because listing every
 * step would exceed the status size of a large execution.
 * The third parameter lists the units that each record waits for. By default that is all units.
 */
export function planSteps(
  input: PlanInput,
  hostnames: readonly string[],
  { units, aside }: DnsDependencies = NO_DNS_DEPENDENCIES,
  now: Instant = instant(0),
): PlanResult {
  const needs = new Map(input.units.map((unit) => [unit.id, new Set<string>()]));
  for (const { from, to } of input.edges) {
    const known = needs.get(from);
    if (known === undefined || !needs.has(to)) {
      const cause = `${input.name} orders ${from} after ${to}, but does not contain both`;
      return unplannable({ object: from, cause, remedy: 'choose another recovery point' });
    }
    known.add(to);
  }
  const restores = input.units.map(
    (unit): StepStatus => ({
      ...pendingStep('Restore', unit.id),
      needs: stepsFor(needs.get(unit.id) ?? []),
      ...(aside.has(unit.id) ? { aside: true } : {}),
      objects: unit.objects.length,
      ...stateAfter(input.ran?.get(unit.id), now),
    }),
  );
  const stepsWith = (known: DnsDependencies['units']): readonly StepStatus[] => [
    pendingStep('Prepare'),
    ...restores,
    ...hostnames.map((hostname): StepStatus => {
      const behind = known.get(hostname);
      return { ...pendingStep('DNS', hostname), ...(behind && { needs: stepsFor(behind) }) };
    }),
    ...(input.checks === undefined ? [] : [...input.checks.map(checkStep), pendingStep('Cleanup')]),
    pendingStep('Report'),
  ];
  const precise = stepsWith(units);
  // If the precise dependencies do not fit, making DNS wait for all units is better than refusing the failover.
  const steps = units.size === 0 || fitsPlanned(precise) ? precise : stepsWith(NO_DNS_DEPENDENCIES.units);
  const problem = sizeProblem(steps) ?? cycleProblem(steps);
  return problem === undefined ? { kind: 'planned', steps } : unplannable(problem);
}

export const checkStep = (name: string): StepStatus => pendingStep('Check', name);

/** A finished unit is not run again, even if its TTL has deleted it. A started unit is only checked. */
function stateAfter(ran: Ran | undefined, now: Instant): Partial<StepStatus> {
  if (ran === undefined) return {};
  const message = 'already run by an earlier execution; not run again';
  return ran === 'ended' ? { phase: 'Succeeded', message } : { appliedAt: toRfc3339(now), message };
}

const NO_DNS_DEPENDENCIES: DnsDependencies = { units: new Map(), aside: new Set() };

const stepsFor = (ids: Iterable<string>): string[] => [PREPARE, ...[...ids].toSorted().map(restoreStepId)];

const unplannable = (problem: PlanProblem): PlanResult => ({
  kind: 'unplannable',
  message: `${problem.cause}: ${problem.remedy}`,
  ...problem,
});

function sizeProblem(steps: readonly StepStatus[]): PlanProblem | undefined {
  if (steps.length > MAX_STEPS)
    return tooLarge(`an execution would have ${steps.length} steps, more than the limit of ${MAX_STEPS}`);
  const long = steps.find((step) => step.id.length > MAX_ID_LENGTH);
  if (long !== undefined) {
    const object = subjectOf(long);
    const remedy = 'give it a shorter name, or exclude it with resources.exclude';
    return { object, cause: 'its name is too long for a step ID', remedy };
  }
  if (fitsPlanned(steps)) return undefined;
  const cause = `a DRExecution with ${steps.length} steps and their dependencies would exceed the object size limit of 1.5 MiB`;
  return tooLarge(cause);
}

const tooLarge = (cause: string): PlanProblem => ({
  object: 'spec.resources',
  cause,
  remedy: 'split the scenario into several, by namespaces or labels',
});

function cycleProblem(steps: readonly StepStatus[]): PlanProblem | undefined {
  const needsById = new Map(steps.map(({ id, needs = [] }) => [id, needs]));
  const inCycles = new Set(cyclesAmong([...needsById.keys()], needsById).flat());
  const units = steps.filter(({ id }) => inCycles.has(id)).map(subjectOf);
  const cause = `dependency cycle between units ${units.slice(0, 5).join(', ')}`;
  return units[0] === undefined
    ? undefined
    : { object: units[0], cause, remedy: 'choose another recovery point' };
}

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

// Adds the replicators to the plan of an execution.

/** A DR test clones each replica, and a move promotes it. */
export type ReplicatorUse = { readonly drTestId: string } | { readonly isPlanned: boolean };

/** @param isUrgent whether the source is lost and the target must be unfenced first, which takes a few seconds */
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
    if (step.kind !== 'Restore') return step;
    const ids = links.filter(({ units }) => units.has(subjectOf(step))).map(({ id }) => id);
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
    const method = replicatorMethodOf(replicator);
    return { name, method, ...(safeAsOf !== undefined && { safeAsOf }), ...(estimated && { estimated }) };
  });
