/** Reads the input of one pass from the objective cluster. */

import type { KubeObject } from '../../api/object.ts';
import {
  type DRExecutionSpec,
  type DRExecutionStatus,
  drExecutionKind,
  type StepStatus,
} from '../../api/v1alpha1/dr-execution.ts';
import {
  type DRScenarioSpec,
  type DRScenarioStatus,
  drScenarioKind,
} from '../../api/v1alpha1/dr-scenario.ts';
import { parseResource } from '../../api/v1alpha1/parse.ts';
import type { DRExecutionReason } from '../../api/v1alpha1/reasons/dr-execution.ts';
import { regionHealthKind } from '../../api/v1alpha1/region-health.ts';
import { isScheduledTest } from '../../api/v1alpha1/scheduled-test.ts';
import { storedExecution } from '../../api/v1alpha1/stored.ts';
import type { VolumeGuard } from '../../domain/data/mover/set-aside.ts';
import { regionFactsOf } from '../../domain/executions/admission/admission-facts.ts';
import type { RegionFacts } from '../../domain/executions/health/region-facts.ts';
import { isEndPhase } from '../../domain/records/journal/ended.ts';
import { type ExecutionPlan, isMove } from '../../domain/records/journal/plan-kind.ts';
import { fencesSource, hasBegun } from '../../domain/records/journal/rollback.ts';
import { oriented } from '../../domain/records/scenario/reverse-replication.ts';
import type { ScenarioIdentity } from '../../replication/scenario.ts';
import type { Cluster } from '../../system/kube/cluster.ts';
import type { Key } from '../../system/kube/controller/reconciler.ts';
import { EXECUTIONS, REGIONS, SCENARIOS } from '../../system/kube/resource-types.ts';
import { RELEASE_SERIES } from '../../system/version.ts';
import { type ExecutionView, executionsOf, startedSince } from '../executions.ts';
import { hasFinalizer, isGone } from '../resources.ts';
import { messagesOf } from './kinds/messages.ts';

export interface Execution {
  readonly object: KubeObject;
  readonly namespace: string;
  readonly name: string;
  readonly generation: number;
  readonly spec: DRExecutionSpec;
  readonly status: DRExecutionStatus;
}

type Tested = Pick<FoundScenario['status'], 'proven'>;

export interface RunningWorld {
  readonly kind: 'running';
  readonly execution: Execution;
  readonly plan: ExecutionPlan;
  readonly steps: readonly StepStatus[];
  readonly scenario:
    | ({ readonly kind: 'accepted'; readonly spec: DRScenarioSpec; readonly guard?: VolumeGuard } & Tested)
    /** The scenario exists, but `status.acceptedSpec` is currently missing. */
    | { readonly kind: 'unknown' }
    | Abandoned;
}

/** The reason why an execution ends early. */
export interface Abandoned {
  readonly kind: 'abandoned';
  readonly reason: DRExecutionReason;
  readonly message: string;
}

/** A running execution together with the scenario spec that applies to it. */
export interface ActWorld extends RunningWorld {
  readonly acceptedSpec: DRScenarioSpec;
  /** A group is checking whether this planned move could start. Only the prepare step runs, and changes nothing. */
  readonly isDryRun?: true;
}

export type World =
  | { readonly kind: 'gone' }
  | {
      readonly kind: 'ended';
      /** Whether the signed report still has to be written. */
      readonly owesEvidence: boolean;
      /** Set for an Inspect, which is deleted some time after this. */
      readonly expiresFrom?: string | undefined;
      /** The execution, while it still has its finalizer. */
      readonly held?: Execution;
    }
  | { readonly kind: 'invalid'; readonly object: KubeObject; readonly message: string }
  /** Neither admitted nor refused yet, or of a kind that never has a plan. */
  | { readonly kind: 'new'; readonly execution: Execution }
  | RunningWorld;

/** @throws KubeError when the objective cluster cannot be read */
export async function gather(
  key: Key,
  objective: Cluster,
  signal: AbortSignal,
  readScenario = scenarioOf,
): Promise<World> {
  const object = await objective.get(EXECUTIONS, key, signal);
  if (object === undefined || isGone(object)) return { kind: 'gone' };
  const parsed = parseResource(object, drExecutionKind);
  const { status } = parsed;
  // The status of another release may not parse, and would then look like that of a new execution.
  const ended = isEndPhase(storedExecution(object).status?.phase)
    ? { kind: 'ended' as const, owesEvidence: status.evidence?.state === 'Waiting' }
    : undefined;
  if (parsed.kind === 'invalid') return ended ?? { kind: 'invalid', object, message: parsed.message };
  const { generation, spec } = parsed;
  const { name, namespace = '', deletionTimestamp } = object.metadata;
  const stored = { object, namespace, name, generation, spec, status };
  const execution = cancelledIf(deletionTimestamp !== undefined, stored);
  if (ended !== undefined && spec.kind === 'Inspect') return { ...ended, expiresFrom: status.finishedAt };
  if (ended !== undefined) return hasFinalizer(object) ? { ...ended, held: execution } : ended;
  const { plan, steps } = status;
  if (status.phase !== 'Running' || plan === undefined || steps === undefined)
    return { kind: 'new', execution };
  const found = await readScenario(execution, objective, signal);
  const isDeleted = found?.isDeleted === true;
  const isUsable = !isDeleted || fencesSource(steps);
  const scenario = await effectiveScenario(execution, plan, isUsable ? found : undefined, objective, signal);
  return { kind: 'running', execution: cancelledIf(isDeleted, execution), plan, steps, scenario };
}

/** Treats deletion as cancellation. A move that simply stopped would leave both regions fenced. */
function cancelledIf(isDeleted: boolean, execution: Execution): Execution {
  const { spec } = execution;
  return isDeleted
    ? { ...execution, spec: { ...spec, control: { ...spec.control, cancelled: true } } }
    : execution;
}

async function effectiveScenario(
  execution: Execution,
  plan: ExecutionPlan,
  found: FoundScenario | undefined,
  objective: Cluster,
  signal: AbortSignal,
): Promise<RunningWorld['scenario']> {
  const messages = messagesOf(plan, execution.spec);
  const { steps = [] } = execution.status;
  if (found === undefined || found.uid !== plan.scenarioUid) {
    const message = `DRScenario ${execution.spec.scenario} was deleted during this execution; ${messages.orphaned(steps)}`;
    return { kind: 'abandoned', reason: 'ScenarioDeleted', message };
  }
  // A move that has begun to fence its source must finish or roll back, or the application would run nowhere.
  if (plan.series !== RELEASE_SERIES && !hasBegun(steps, 'Close')) {
    const message = `another version of Antipode started this execution, so ${RELEASE_SERIES} cannot continue it; ${messages.orphaned(steps)}. Check kubectl dr status ${execution.spec.scenario}, and start it again`;
    return { kind: 'abandoned', reason: 'OtherVersion', message };
  }
  // Workloads restored into a region that the application is leaving would run in both regions.
  const others = isMove(plan) ? [] : await otherExecutionsOf(execution, objective, signal);
  const failover = startedSince(execution.status, others)?.name;
  if (failover !== undefined) {
    const message = `DRExecution ${failover} is moving the application: ${messages.overtaken(steps, plan)}`;
    return { kind: 'abandoned', reason: 'FailoverBegan', message };
  }
  const requested = isScheduledTest(execution.object) && startedSince(execution.status, others, ['Test']);
  if (requested) {
    const message = `DRExecution ${requested.name} takes precedence: ${messages.overtaken(steps, plan)}`;
    return { kind: 'abandoned', reason: 'TestPostponed', message };
  }
  // A move keeps the direction in which it was planned.
  const { acceptedSpec: written, placement, vanished, volumes, proven } = found.status;
  const acceptedSpec = written && oriented(written, plan.move ?? placement);
  return acceptedSpec === undefined
    ? { kind: 'unknown' }
    : { kind: 'accepted', spec: acceptedSpec, guard: { vanished, volumes }, proven };
}

/** Lists the other executions of the same scenario. @throws KubeError */
export async function otherExecutionsOf(
  { namespace, name, spec }: Execution,
  objective: Cluster,
  signal: AbortSignal,
): Promise<readonly ExecutionView[]> {
  const all = await executionsOf({ namespace, name: spec.scenario }, objective, signal);
  return all.filter((other) => other.name !== name);
}

const NOT_OBSERVED = regionFactsOf({}, undefined);

/** @throws KubeError */
export async function regionFacts(
  name: string | undefined,
  objective: Cluster,
  signal: AbortSignal,
): Promise<RegionFacts> {
  const object = name === undefined ? undefined : await objective.get(REGIONS, { name }, signal);
  const parsed = object && parseResource(object, regionHealthKind);
  return parsed?.kind === 'valid' ? regionFactsOf(parsed.status, parsed.spec) : NOT_OBSERVED;
}

export const scenarioIdentity = (
  { namespace, spec }: Execution,
  { scenarioUid }: Pick<ExecutionPlan, 'scenarioUid'>,
): ScenarioIdentity => ({ namespace, name: spec.scenario, uid: scenarioUid });

export interface FoundScenario {
  readonly object: KubeObject;
  readonly isDeleted: boolean;
  readonly uid: string;
  /** The current spec, or undefined if it is invalid. Executions use the accepted spec in the status. */
  readonly newest: DRScenarioSpec | undefined;
  readonly status: DRScenarioStatus;
}

/** Returns undefined if the scenario does not exist. @throws KubeError */
export async function scenarioOf(
  { namespace, spec }: { readonly namespace: string; readonly spec: { readonly scenario: string } },
  objective: Cluster,
  signal: AbortSignal,
): Promise<FoundScenario | undefined> {
  const object = await objective.get(SCENARIOS, { namespace, name: spec.scenario }, signal);
  if (object === undefined || isGone(object)) return undefined;
  const parsed = parseResource(object, drScenarioKind);
  return {
    object,
    isDeleted: object.metadata.deletionTimestamp !== undefined,
    uid: object.metadata.uid ?? '',
    newest: parsed.kind === 'valid' ? parsed.spec : undefined,
    status: parsed.status,
  };
}
