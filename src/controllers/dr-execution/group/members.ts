/** Creates and follows the ordinary executions through which a group acts. Each is admitted under its own rules. */

import { createHash } from 'node:crypto';
import { API_VERSION } from '../../../api/v1alpha1/common.ts';
import {
  type DRExecutionStatus,
  drExecutionKind,
  type StepStatus,
} from '../../../api/v1alpha1/dr-execution.ts';
import type { GroupSpec } from '../../../api/v1alpha1/dr-execution-group.ts';
import { parseResource } from '../../../api/v1alpha1/parse.ts';
import { minutes } from '../../../domain/base/time.ts';
import { type Refusal, refuse } from '../../../domain/executions/admission/admit.ts';
import { executionCause, isEndPhase } from '../../../domain/records/journal/ended.ts';
import { isPlannedMove, kindOf, moves } from '../../../domain/records/journal/plan-kind.ts';
import type { Observation } from '../../../domain/records/journal/reducer.ts';
import { isCommitted } from '../../../domain/records/journal/rollback.ts';
import { servingOf } from '../../../domain/records/journal/serving.ts';
import { pendingStep, subjectOf } from '../../../domain/records/journal/step-kinds.ts';
import {
  currentNamespaces,
  isRejected,
  type ScenarioObject,
} from '../../../domain/records/scenario/facts.ts';
import type { Ordered } from '../../../domain/records/scenario/order.ts';
import { asOf } from '../../../domain/views/region/earlier-time.ts';
import { DEFAULT_AT_ONCE, isDueFor, knownNamespaces, SLOT_TIME } from '../../../domain/views/region/group.ts';
import type { ScenarioName } from '../../../replication/scenario.ts';
import { KubeError } from '../../../system/kube/errors.ts';
import { createIfAbsent } from '../../../system/kube/requests.ts';
import { EXECUTIONS, SCENARIOS } from '../../../system/kube/resource-types.ts';
import { orRejection } from '../../../system/request-outcome.ts';
import { inParallel } from '../../../system/runtime/parallel.ts';
import { executionsOf } from '../../executions.ts';
import { parsedScenarios } from '../../region-order.ts';
import type { ExecutionDeps } from '../deps.ts';
import { type Execution, gather } from '../gather.ts';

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
  const attempt = createHash('sha256').update(`${object.metadata.uid} ${step.startedAt}`).digest('hex');
  return { namespace, name: `${name}-${attempt.slice(0, 10)}` };
}

/** @throws KubeError */
async function readMember(step: StepStatus, { execution, deps }: GroupPass, signal: AbortSignal) {
  const object = await deps.cachedObjective.get(EXECUTIONS, memberKey(execution, step), signal);
  return object && parseResource(object, drExecutionKind);
}

export interface Member {
  readonly step: StepStatus;
  /** Undefined if it was not created, or was deleted. */
  readonly status: DRExecutionStatus | undefined;
  /** The scenario's other executions in this group, which a retry has replaced. */
  readonly earlier?: readonly DRExecutionStatus[];
}

/** @throws KubeError */
export function readMembers(pass: GroupPass, signal: AbortSignal): Promise<readonly Member[]> {
  const { execution, steps, deps } = pass;
  const scenarios = steps.filter(({ kind }) => kind === 'Scenario');
  const mayHaveEarlier = isPlannedMove(execution.spec.kind) && execution.spec.control?.retry !== undefined;
  return inParallel(scenarios, DEFAULT_AT_ONCE, async (step) => {
    const status = (await readMember(step, pass, signal))?.status;
    if (!mayHaveEarlier) return { step, status };
    const earlier = (await executionsOf(scenarioOfStep(step), deps.objective, signal)).filter(
      ({ name, spec }) => spec.partOf?.uid === execution.object.metadata.uid && name !== step.token,
    );
    return { step, status, earlier: earlier.map((one) => one.status) };
  });
}

/** @throws KubeError */
export async function observeMember(
  step: StepStatus,
  pass: GroupPass,
  signal: AbortSignal,
): Promise<Observation> {
  const status = (await readMember(step, pass, signal))?.status;
  // Past its DNS cutover a failed move is not rolled back, so its dependents have to follow.
  const hasArrived =
    status?.phase === 'Failed' && status.plan?.move?.planned === true && isCommitted(status.steps ?? []);
  // In a failover, a broken database must not keep the applications that call it from starting.
  const isRestored =
    status?.plan !== undefined &&
    kindOf(status.plan) === 'Failover' &&
    status.phase === 'Failed' &&
    servingOf(status.steps ?? [])?.evidence === 'Refuted';
  if (status?.phase === 'Succeeded' || hasArrived || isRestored)
    return { kind: 'done', message: status.message ?? '' };
  if (status !== undefined && !isEndPhase(status.phase)) {
    // Details are worth a write of the whole journal only for an execution that is slow.
    const isSlow = pass.deps.clock.now() - Date.parse(step.appliedAt ?? '') > SLOT_TIME;
    return { kind: 'waiting', message: `DRExecution ${step.token}${isSlow ? `: ${status.message}` : ''}` };
  }
  if (status === undefined && (await hasMovedScenario(step, pass, signal)))
    return { kind: 'done', message: `DRExecution ${step.token} moved it, and was deleted` };
  const overtaken = status?.phase === 'Failed' ? undefined : await movedByOthers(step, pass, signal);
  const message = `DRExecution ${step.token}: ${status?.message ?? 'it was deleted, or another move has failed'}`;
  return overtaken ?? { kind: 'failed', cause: executionCause(status), message };
}

/** The scenario's placement outlives the execution. @throws KubeError */
async function hasMovedScenario(
  step: StepStatus,
  { execution, group, deps }: GroupPass,
  signal: AbortSignal,
): Promise<boolean> {
  const object = await deps.objective.get(SCENARIOS, scenarioOfStep(step), signal);
  return parsedScenarios(object === undefined ? [] : [object]).some(
    (scenario) =>
      scenario.status.placement?.execution === step.token &&
      !isDueFor({ kind: execution.spec.kind, group }, scenario),
  );
}

/** An automatic failover or a user may move the scenario at the same time. */
export async function movedByOthers(
  step: StepStatus,
  { execution, group, deps }: GroupPass,
  signal: AbortSignal,
): Promise<Observation | undefined> {
  if (!moves(execution.spec.kind)) return undefined;
  const others = await executionsOf(scenarioOfStep(step), deps.cachedObjective, signal);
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

const scenariosIn = ({ steps, order }: Pick<GroupPass, 'steps' | 'order'>): readonly ScenarioObject[] =>
  steps.flatMap((step) => order.get(subjectOf(step))?.scenario ?? []).filter((one) => !isRejected(one));

/** The execution that a step creates. */
export function memberOf(step: StepStatus, pass: GroupPass): Execution {
  const { execution, group, order } = pass;
  const { namespace, name, object } = execution;
  const { kind, recoveryPoint, skipPreflight, reason } = execution.spec;
  const own = order.get(subjectOf(step))?.scenario;
  const partOf = {
    namespace,
    name,
    uid: object.metadata.uid ?? '',
    ...(kind === 'Test' &&
      own && { testNamespaces: knownNamespaces(asOf(own, recoveryPoint), scenariosIn(pass)) }),
  };
  const from = kind === 'Failover' || kind === 'Switchover' ? group.region : undefined;
  const { namespace: team, name: scenario } = scenarioOfStep(step);
  // Its team can read the execution, so that must not name the PVCs of other teams.
  const acceptEmpty = execution.spec.acceptEmpty?.filter((pvc) => {
    const owners = scenariosIn(pass).filter((one) =>
      currentNamespaces(one).includes(pvc.split('/')[0] ?? ''),
    );
    return owners.length === 0 || owners.some((one) => one.namespace === team);
  });
  const spec = { scenario, kind, from, recoveryPoint, skipPreflight, acceptEmpty, reason, partOf };
  const metadata = { ...memberKey(execution, step) };
  return {
    ...metadata,
    object: { apiVersion: API_VERSION, kind: drExecutionKind.kind, metadata, spec },
    generation: 0,
    spec,
    status: {},
  };
}

/** @param neededBy a scenario for whose sake this one stays. @throws KubeError */
export async function startMember(
  step: StepStatus,
  neededBy: string | undefined,
  pass: GroupPass,
  signal: AbortSignal,
): Promise<Observation> {
  const { name, object } = memberOf(step, pass);
  const started = { kind: 'applied', message: `DRExecution ${name}`, token: name } as const;
  const overtaken = await movedByOthers(step, pass, signal);
  if (overtaken !== undefined) return overtaken.kind === 'done' ? overtaken : started;
  // An earlier pass may have created it without recording that.
  if (
    neededBy !== undefined &&
    (await pass.deps.objective.get(EXECUTIONS, object.metadata, signal)) === undefined
  )
    return { kind: 'failed', message: `not started, because ${neededBy} needs it and has not moved` };
  const created = await orRejection(createIfAbsent(object, pass.deps.objective, signal));
  return created instanceof KubeError ? { kind: 'failed', message: created.message } : started;
}

/**
 * Passes a request on to the members that have not ended, including those whose step was skipped.
 * @returns whether there are any
 * @throws KubeError
 */
export async function controlMembers(
  request: 'cancelled' | 'moveNames' | 'retry',
  pass: GroupPass,
  signal: AbortSignal,
): Promise<boolean> {
  const begun = pass.steps.filter(({ kind, startedAt }) => kind === 'Scenario' && startedAt !== undefined);
  const areOpen = await inParallel(begun, DEFAULT_AT_ONCE, async (step) => {
    const member = await readMember(step, pass, signal);
    if (member?.kind !== 'valid' || isEndPhase(member.status.phase)) return false;
    const { control = {} } = member.spec;
    const value = request === 'retry' ? (member.status.retries ?? 0) + 1 : true;
    const patch = { spec: { control: { [request]: value } } };
    if (control[request] !== value)
      await pass.deps.objective.mergePatch(EXECUTIONS, memberKey(pass.execution, step), patch, signal);
    return true;
  });
  return areOpen.includes(true);
}

type PartOf = NonNullable<Execution['spec']['partOf']>;

/** @returns undefined if it has ended or was deleted. @throws KubeError */
async function groupOf(
  partOf: PartOf,
  deps: ExecutionDeps,
  signal: AbortSignal,
): Promise<Execution | undefined> {
  const found = await gather(partOf, deps.cachedObjective, signal);
  return found.kind === 'new' && found.execution.object.metadata.uid === partOf.uid
    ? found.execution
    : undefined;
}

/**
 * The namespaces of all teams in a joint test, for its DNS proxy. They must not get into a member's spec or status.
 * @returns undefined if the test has ended
 * @throws KubeError
 */
export async function jointNamespaces(
  partOf: PartOf,
  deps: ExecutionDeps,
  signal: AbortSignal,
): Promise<readonly string[] | undefined> {
  const steps = (await groupOf(partOf, deps, signal))?.status.steps;
  return (
    steps && deps.region && scenariosIn({ steps, order: deps.region.order() }).flatMap(currentNamespaces)
  );
}

/** Nobody may join the namespaces of a joint test by naming it. @throws KubeError */
export async function checkMembership(
  { namespace, name, spec }: Execution,
  deps: ExecutionDeps,
  signal: AbortSignal,
): Promise<Refusal | undefined> {
  if (spec.partOf === undefined) return undefined;
  const parent = await groupOf(spec.partOf, deps, signal);
  const { id: own } = pendingStep('Scenario', `${namespace}/${spec.scenario}`);
  const step = parent?.status.steps?.find(({ id }) => id === own);
  if (parent?.spec.kind === spec.kind && step !== undefined && memberKey(parent, step).name === name)
    return undefined;
  const message = `DRExecution ${spec.partOf.name} in spec.partOf has ended, or did not create this execution`;
  return refuse('InvalidExecution', message);
}

/** Returns the scenarios that the group of this execution has yet to finish. @throws KubeError */
export async function unfinishedMembers(
  { spec }: Execution,
  deps: ExecutionDeps,
  signal: AbortSignal,
): Promise<ReadonlySet<string>> {
  const { steps = [] } = (spec.partOf && (await groupOf(spec.partOf, deps, signal)))?.status ?? {};
  return new Set(steps.filter(({ phase }) => phase === 'Pending' || phase === 'Running').map(subjectOf));
}
