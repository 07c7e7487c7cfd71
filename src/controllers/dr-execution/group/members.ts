/** Creates and follows the ordinary executions through which a group acts. Each is admitted under its own rules. */
import { createHash } from 'node:crypto';
import { API_VERSION } from '../../../api/v1alpha1/common.ts';
import {
  type DRExecutionStatus,
  drExecutionKind,
  drExecutionSpec,
  drExecutionStatus,
  type StepStatus,
} from '../../../api/v1alpha1/dr-execution.ts';
import type { GroupSpec } from '../../../api/v1alpha1/dr-execution-group.ts';
import { parseResource } from '../../../api/v1alpha1/parse.ts';
import { type Refusal, refuse } from '../../../domain/execution/admit.ts';
import { isEndPhase } from '../../../domain/execution/ended.ts';
import { moves } from '../../../domain/execution/move-kinds.ts';
import type { Observation } from '../../../domain/execution/reducer.ts';
import { pendingStep, subjectOf } from '../../../domain/execution/step-kinds.ts';
import { SLOT_TIME } from '../../../domain/region/group.ts';
import { currentNamespaces, type Ordered } from '../../../domain/region/order.ts';
import { minutes } from '../../../domain/time.ts';
import { createIfAbsent } from '../../../kube/create-if-absent.ts';
import { KubeError } from '../../../kube/errors.ts';
import type { ScenarioName } from '../../../replication/scenario.ts';
import { executionsOf } from '../../executions.ts';
import { resourceOf } from '../../resources.ts';
import type { ExecutionDeps } from '../deps.ts';
import { type Execution, gather } from '../gather.ts';

const EXECUTIONS = resourceOf(drExecutionKind);

export interface GroupPass {
  readonly execution: Execution;
  readonly group: GroupSpec;
  readonly steps: readonly StepStatus[];
  readonly order: ReadonlyMap<string, Ordered>;
  readonly deps: ExecutionDeps;
}

export function scenarioOfStep(step: StepStatus): ScenarioName {
  const [namespace = '', name = ''] = subjectOf(step).split('/');
  return { namespace, name };
}

/** The start of the step is published first, and a retry has another, so each attempt creates exactly one execution. */
function memberKey({ object }: Execution, step: StepStatus): ScenarioName {
  const { namespace, name } = scenarioOfStep(step);
  return {
    namespace,
    name: `${name}-${createHash('sha256').update(`${object.metadata.uid} ${step.startedAt}`).digest('hex').slice(0, 10)}`,
  };
}

/** @throws KubeError */
export async function memberStatus(
  step: StepStatus,
  { execution, deps }: GroupPass,
  signal: AbortSignal,
): Promise<DRExecutionStatus | undefined> {
  const object = await (deps.cachedObjective ?? deps.objective).get(
    EXECUTIONS,
    memberKey(execution, step),
    signal,
  );
  return object && parseResource(object, { spec: drExecutionSpec, status: drExecutionStatus }).status;
}

/** @throws KubeError */
export async function observeMember(
  step: StepStatus,
  pass: GroupPass,
  signal: AbortSignal,
): Promise<Observation> {
  const status = await memberStatus(step, pass, signal);
  if (status?.phase === 'Succeeded') return { kind: 'done', message: status.message ?? '' };
  if (status !== undefined && !isEndPhase(status.phase)) {
    // Details are worth a write of the whole journal only for an execution that is slow.
    const isSlow = pass.deps.clock.now() - Date.parse(step.appliedAt ?? '') > SLOT_TIME;
    return { kind: 'waiting', message: `DRExecution ${step.token}${isSlow ? `: ${status.message}` : ''}` };
  }
  const overtaken = status?.phase === 'Failed' ? undefined : await movedByOthers(step, pass, signal);
  return (
    overtaken ?? {
      kind: 'failed',
      message: `DRExecution ${step.token}: ${status?.message ?? 'it was deleted, or another move has failed'}`,
    }
  );
}

/** An automatic failover or a user may move the scenario at the same time. */
async function movedByOthers(
  step: StepStatus,
  { execution, group, deps }: GroupPass,
  signal: AbortSignal,
): Promise<Observation | undefined> {
  if (!moves(execution.spec.kind)) return undefined;
  const others = await executionsOf(scenarioOfStep(step), deps.cachedObjective ?? deps.objective, signal);
  const [last] = others
    .filter(({ spec, status }) => moves(spec.kind) && status.startedAt !== undefined)
    .toSorted((a, b) => (b.status.startedAt ?? '').localeCompare(a.status.startedAt ?? ''));
  if (last === undefined) return undefined;
  const { phase, plan, message, finishedAt = '' } = last.status;
  if (phase === 'Running')
    return { kind: 'waiting', message: `DRExecution ${last.name} is already moving it` };
  const isSameWay =
    execution.spec.kind === 'Failback' ? last.spec.kind === 'Failback' : plan?.sourceRegion === group.region;
  // The scenario's status may have been a few seconds behind when the group was planned.
  const isRecent = Date.parse(finishedAt) > Date.parse(execution.status.startedAt ?? '') - minutes(1);
  return phase === 'Succeeded' && isSameWay && isRecent
    ? { kind: 'done', message: `DRExecution ${last.name}: ${message}` }
    : undefined;
}

/** @throws KubeError */
export async function startMember(
  step: StepStatus,
  pass: GroupPass,
  signal: AbortSignal,
): Promise<Observation> {
  const { execution, group, steps, order, deps } = pass;
  const {
    namespace,
    name,
    object,
    spec: { kind, recoveryPoint, skipPreflight, reason },
  } = execution;
  const metadata = { ...memberKey(execution, step) };
  const started = { kind: 'applied', message: `DRExecution ${metadata.name}`, token: metadata.name } as const;
  const overtaken = await movedByOthers(step, pass, signal);
  if (overtaken !== undefined) return overtaken.kind === 'done' ? overtaken : started;
  const tested = steps.flatMap((other) => order.get(subjectOf(other))?.scenario ?? []);
  const partOf = {
    namespace,
    name,
    uid: object.metadata.uid,
    ...(kind === 'Test' && { testNamespaces: [...new Set(tested.flatMap(currentNamespaces))] }),
  };
  const from = kind === 'Failover' || kind === 'Switchover' ? group.region : undefined;
  const spec = {
    scenario: scenarioOfStep(step).name,
    kind,
    from,
    recoveryPoint,
    skipPreflight,
    reason,
    partOf,
  };
  try {
    await createIfAbsent(
      { apiVersion: API_VERSION, kind: drExecutionKind.kind, metadata, spec },
      deps.objective,
      signal,
    );
    return started;
  } catch (error) {
    if (!(error instanceof KubeError) || error.retry !== 'never') throw error;
    return { kind: 'failed', message: error.message };
  }
}

/** @throws KubeError */
export async function cancelMember(step: StepStatus, pass: GroupPass, signal: AbortSignal): Promise<void> {
  const status = await memberStatus(step, pass, signal);
  if (status !== undefined && !isEndPhase(status.phase))
    await pass.deps.objective.mergePatch(
      EXECUTIONS,
      memberKey(pass.execution, step),
      { spec: { control: { cancelled: true } } },
      signal,
    );
}

/** Nobody may join the namespaces of a joint test by naming it. @throws KubeError */
export async function checkMembership(
  { namespace, name, spec }: Execution,
  deps: ExecutionDeps,
  signal: AbortSignal,
): Promise<Refusal | undefined> {
  if (spec.partOf === undefined) return undefined;
  const found = await gather(spec.partOf, deps.cachedObjective ?? deps.objective, signal);
  const parent =
    found.kind === 'new' && found.execution.object.metadata.uid === spec.partOf.uid
      ? found.execution
      : undefined;
  const step = parent?.status.steps?.find(
    ({ id }) => id === pendingStep('Scenario', `${namespace}/${spec.scenario}`).id,
  );
  return parent?.spec.kind === spec.kind && step !== undefined && memberKey(parent, step).name === name
    ? undefined
    : refuse(
        'InvalidExecution',
        `DRExecution ${spec.partOf.name} in spec.partOf has ended, or did not create this execution`,
      );
}
