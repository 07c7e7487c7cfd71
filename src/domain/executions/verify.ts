/**
 * Decides what the step `verify` checks once the Pods are ready, and what its findings mean for the execution. Pure.
 *
 * A planned move has a working region to return to, and a DR test exists to find faults, so both require the state of
 * the source. A failover and a restore have no alternative: they fail only if something is seen to be broken.
 */
import type { StepStatus } from '../../api/v1alpha1/dr-execution.ts';
import type { DatabasesSpec } from '../../api/v1alpha1/dr-scenario-databases.ts';
import { firstFew } from '../base/first-few.ts';
import { type Millis, seconds } from '../base/time.ts';
import type { HealthFinding, HealthState } from '../data/databases/cluster-health.ts';
import { commandFor, profilesOf } from '../data/databases/profiles.ts';
import { databasesIn } from '../data/databases/test-coverage.ts';
import { type RestoredPoint, servicesToCheck } from '../data/readiness-baseline/endpoints.ts';
import { stepTimeoutOf } from '../records/journal/pacing.ts';
import { type ExecutionPlan, hasTrait, type PlanKind } from '../records/journal/plan-kind.ts';
import type { Observation } from '../records/journal/reducer.ts';
import { type Evidence, NEEDS_OPERATOR } from '../records/journal/serving.ts';
import { pendingStep } from '../records/journal/step-kinds.ts';
import { ownersToCompare } from './as-it-was.ts';

/** Lists the members of the restored databases whose profile has a health check. */
export function membersToCheck({ manifest }: RestoredPoint, spec: DatabasesSpec | undefined, kind: PlanKind) {
  const profiles = profilesOf(spec);
  const mode = kind === 'Test' ? 'Test' : 'Copy';
  return [...databasesIn(manifest.volumes ?? [])].flatMap(([id, source]) => {
    const profile = profiles.find(({ name }) => name === source.profile);
    const command = profile && commandFor('health', { ...source, profile, mode });
    return command === undefined ? [] : { id, source, command };
  });
}

/** A Restore leaves most workloads as they are, which may be stopped. */
export const ownersToCheck = (point: RestoredPoint, kind: PlanKind) =>
  kind === 'Restore' ? [] : ownersToCompare(point);

/** @returns no step if readiness is all that can be known */
export function verifySteps(
  point: RestoredPoint & { readonly withoutOperator?: { readonly services: readonly string[] } },
  spec: DatabasesSpec | undefined,
  kind: PlanKind,
): readonly StepStatus[] {
  const checks = [
    point.withoutOperator?.services ?? [],
    membersToCheck(point, spec, kind),
    servicesToCheck(point),
    ownersToCheck(point, kind),
  ];
  return checks.every(({ length }) => length === 0) ? [] : [pendingStep('Verify')];
}

export interface Verification {
  readonly findings: readonly HealthFinding[];
  /** Whether databases were checked, and no other restored PVC is in use. Its software could be down unnoticed. */
  readonly coversAllData: boolean;
}

/** How long a step waits for something that the execution can do without. */
export const graceOf = (plan: ExecutionPlan): number => Math.min(seconds(30), stepTimeoutOf(plan) / 2);
const REMEDY = "This is normal while the application starts. If it lasts, check the Pods' logs";

/**
 * A finding that must not stay keeps the step waiting until it times out.
 * @param waited the time since the step started, or last saw a broken database
 */
export function concludeVerification(
  { findings, coversAllData }: Verification,
  plan: ExecutionPlan,
  waited: Millis,
): Observation {
  const messages = (...states: readonly HealthState[]): readonly string[] =>
    states.flatMap((wanted) =>
      findings.filter(({ state }) => state === wanted).map(({ message }) => message),
    );
  // Only the operator may be able to form a cluster. The Check steps still read the data of each member.
  const unformed = messages('unjoined');
  const isEarly = waited < graceOf(plan);
  const awaited = [
    ...messages('broken'),
    ...(isEarly || hasTrait(plan, 'isOptional') ? messages('degraded', 'unreachable') : []),
    ...(isEarly ? [...messages('changed'), ...unformed] : []),
  ];
  if (awaited.length > 0) return { kind: 'waiting', message: `${firstFew(awaited, 3, '; ')}. ${REMEDY}` };
  const doubts = messages('degraded', 'changed', 'unreachable', 'unknown');
  const notes = [...doubts, ...messages('remark')];
  if (unformed.length > 0)
    notes.push(
      `The test omitted the operator, so only each member's data is checked: ${firstFew([...new Set(unformed)], 3, '; ')}. A failover needs the operator in this region`,
    );
  const passed = unformed.length > 0 ? NEEDS_OPERATOR : coversAllData ? 'Served' : 'Ready';
  return {
    kind: 'done',
    token: (doubts.length > 0 ? 'Doubtful' : passed) satisfies Evidence | typeof NEEDS_OPERATOR,
    message:
      firstFew([...notes, ...messages('healthy')], 3, '; ') || 'nothing that can be checked is running',
    notes,
  };
}
