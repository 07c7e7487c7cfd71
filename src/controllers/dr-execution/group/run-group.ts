/**
 * Reconciles a DRExecution with `group`. Its journal has one step for each scenario, so the reducer orders, pauses,
 * retries and skips them. The steps have no timeout, because each scenario's own execution has them.
 */
import type { KubeObject } from '../../../api/object.ts';
import { truncate } from '../../../api/truncate.ts';
import type { StepStatus } from '../../../api/v1alpha1/dr-execution.ts';
import { type GroupSpec, MAX_JOINT_NAMESPACES } from '../../../api/v1alpha1/dr-execution-group.ts';
import { storedExecution } from '../../../api/v1alpha1/stored.ts';
import { copyKeptUntil } from '../../../domain/dr-test/kept-copy.ts';
import { drTestId } from '../../../domain/dr-test/namespace-names.ts';
import { type Refusal, refuse } from '../../../domain/execution/admit.ts';
import { fitsPlanned } from '../../../domain/execution/journal-size.ts';
import { moves } from '../../../domain/execution/move-kinds.ts';
import { SKIP_PREFLIGHT_HINT } from '../../../domain/execution/move-obstacle.ts';
import { MAX_STEPS } from '../../../domain/execution/plan.ts';
import { type Observation, reduce, runningSteps } from '../../../domain/execution/reducer.ts';
import { hasBegun } from '../../../domain/execution/rollback.ts';
import { subjectOf } from '../../../domain/execution/step-kinds.ts';
import { verdictsOf } from '../../../domain/failover-queue/snapshot.ts';
import { directionOf } from '../../../domain/overview/facts.ts';
import {
  DEFAULT_AT_ONCE,
  dueMembers,
  groupMembers,
  groupSteps,
  unknownPattern,
} from '../../../domain/region/group.ts';
import { currentNamespaces, specOf } from '../../../domain/region/order.ts';
import { millis, minutes, toRfc3339 } from '../../../domain/time.ts';
import { removeDrTest } from '../../../dr-test/remove.ts';
import { KubeError } from '../../../kube/errors.ts';
import { inParallel } from '../../../kube/parallel.ts';
import { after, done, type Next } from '../../../kube/reconciler.ts';

import { StoreError } from '../../../store/store.ts';
import { storeSpecKey } from '../../../store/stores.ts';
import { parsedScenarios } from '../../region-order.ts';
import { refuseExecution } from '../begin.ts';
import { isOver } from '../decide.ts';
import type { ControllerDeps, ExecutionDeps } from '../deps.ts';
import { checkNotRunBefore } from '../earlier-run.ts';
import type { Execution } from '../gather.ts';
import { isPaused } from '../running-status.ts';
import { publish } from '../status.ts';
import { groupStatus, reportSpecOf } from './group-status.ts';
import { cancelMember, type GroupPass, memberStatus, observeMember, startMember } from './members.ts';

const NO_LIMITS = { step: millis(Infinity), dns: millis(Infinity), check: millis(Infinity) };

/** @throws KubeError */
export async function runGroup(
  execution: Execution,
  group: GroupSpec,
  shared: ControllerDeps,
  deps: ExecutionDeps,
  signal: AbortSignal,
): Promise<Next> {
  const { region, clock } = deps;
  if (region === undefined) throw new Error('only the operator can run a group');
  const { spec, status } = execution;
  const steps = status.steps ?? (await planGroup(execution, group, { ...deps, region }, signal));
  if ('rule' in steps) return refuseExecution(execution, steps, deps, signal);
  const pass = { execution, group, steps, order: region.order(), deps };
  const cancelled = spec.control?.cancelled === true || isOvertaken(pass, region.watched.executions());
  const retries = Math.max(spec.control?.retry ?? 0, status.retries ?? 0);
  const request = {
    ...spec.control,
    cancelled,
    isRetry: retries > (status.retries ?? 0) && !hasBegun(steps, 'Cleanup'),
  };
  const observations = new Map<string, Observation>();
  const running = runningSteps(steps);
  for (const step of running) {
    if (step.kind === 'Prepare') observations.set(step.id, { kind: 'done', message: 'the order is planned' });
    else if (step.kind === 'Cleanup') observations.set(step.id, await cleanUp(pass, shared, signal));
    else if (cancelled) await cancelMember(step, pass, signal);
    else if (step.appliedAt !== undefined) observations.set(step.id, await observeMember(step, pass, signal));
  }
  const next = (): readonly StepStatus[] =>
    reduce(steps, { observations, ages: new Map(), limits: NO_LIMITS, request, now: clock.now() });
  const due =
    cancelled || request.paused === true
      ? new Set()
      : dueMembers(next(), pass.order, { kind: spec.kind, group }, clock.now());
  const starting = running.filter((step) => step.appliedAt === undefined && due.has(subjectOf(step)));
  await inParallel(starting, DEFAULT_AT_ONCE, async (step) =>
    observations.set(step.id, await startMember(step, pass, signal)),
  );
  const journal = next();
  const isAtEnd = isOver(journal) && !isPaused(request);
  const members = isAtEnd
    ? await inParallel(
        journal.filter(({ kind }) => kind === 'Scenario'),
        DEFAULT_AT_ONCE,
        async (step) => ({ step, status: await memberStatus(step, pass, signal) }),
      )
    : undefined;
  await publish(
    execution,
    { ...groupStatus(execution, journal, members, clock.now()), ...(retries > 0 && { retries }) },
    deps,
    signal,
  );
  return isAtEnd ? done : after(millis(300 + 2 * steps.length));
}

async function planGroup(
  execution: Execution,
  group: GroupSpec,
  deps: ExecutionDeps & Required<Pick<ExecutionDeps, 'region'>>,
  signal: AbortSignal,
): Promise<readonly StepStatus[] | Refusal> {
  const {
    namespace,
    spec: { kind },
  } = execution;
  const { watched, operatorNamespace } = deps.region;
  if (group.allNamespaces === true && namespace !== operatorNamespace)
    return refuse(
      'AccessDenied',
      `group.allNamespaces is allowed only in the namespace ${operatorNamespace}`,
    );
  const [request, scenarios] = [{ kind, namespace, group }, parsedScenarios(watched.scenarios())];
  const members = groupMembers(request, scenarios);
  const unknown = unknownPattern(request, scenarios);
  if (unknown !== undefined || members.length === 0)
    return refuse('ScenarioNotFound', unknown ?? `no selected scenario of ${group.region} needs a ${kind}`);
  const steps = groupSteps(kind, members);
  const namespaces = members.flatMap(({ scenario }) => currentNamespaces(scenario)).length;
  if (
    steps.length > MAX_STEPS ||
    !fitsPlanned(steps) ||
    (kind === 'Test' && namespaces > MAX_JOINT_NAMESPACES)
  )
    return refuse(
      'Unplannable',
      `${members.length} scenarios are too many for one execution: select some with group.only or group.matchLabels`,
    );
  // A manifest that stays in Git must not move a healthy region again. During an outage, the store may be down too.
  if (kind === 'Test' || verdictsOf(watched.regions()).get(group.region)?.verdict === 'Failed') return steps;
  try {
    for (const spec of new Map(
      members
        .map(({ scenario }) => reportSpecOf(namespace, scenario.namespace, specOf(scenario)))
        .map((one) => [storeSpecKey(deps.storePlace(one)), one]),
    ).values()) {
      const earlier = await checkNotRunBefore(execution, deps.store(spec), signal);
      if (earlier !== undefined) return earlier;
    }
  } catch (error) {
    if (!(error instanceof StoreError)) throw error;
    if (execution.spec.skipPreflight !== true)
      return refuse('StoreUnavailable', `${error.message}. ${SKIP_PREFLIGHT_HINT}`);
  }
  return steps;
}

/** A joint test gives way to the move of any of its scenarios. */
function isOvertaken(
  { execution: { spec, status }, steps }: GroupPass,
  executions: readonly KubeObject[],
): boolean {
  if (spec.kind !== 'Test' || status.startedAt === undefined) return false;
  const keys = new Set(steps.map(subjectOf));
  return executions
    .map(storedExecution)
    .some(
      (other) =>
        moves(other.spec?.kind ?? 'Test') &&
        keys.has(`${other.metadata.namespace}/${other.spec?.scenario}`) &&
        (other.status?.startedAt ?? '') >= (status.startedAt ?? ''),
    );
}

const CLEANUP_TIMEOUT = minutes(15);

async function cleanUp(
  { execution, steps, order }: GroupPass,
  { clusters, clock }: ControllerDeps,
  signal: AbortSignal,
): Promise<Observation> {
  const until = copyKeptUntil(execution.spec, steps);
  if (until !== undefined) return { kind: 'done', message: `postponed until ${toRfc3339(until)}` };
  const id = drTestId(execution.object.metadata.uid ?? '');
  const scenarios = steps.flatMap((step) => order.get(subjectOf(step))?.scenario ?? []);
  const kind =
    clock.now() - Date.parse(steps.at(-1)?.startedAt ?? '') < CLEANUP_TIMEOUT ? 'waiting' : 'failed';
  for (const [region, { namespace, name }] of new Map(
    scenarios.map((scenario) => [directionOf(scenario).to, scenario]),
  )) {
    if (region === execution.spec.group?.region) continue;
    const access = clusters.region(region, { namespace, name, execution: { drTestId: id } });
    const remaining =
      access.kind === 'unavailable'
        ? access.message
        : await removeDrTest(access.cluster, id, signal).catch((error: unknown) => {
            if (!(error instanceof KubeError)) throw error;
            return error.message;
          });
    if (remaining !== undefined)
      return { kind, message: `still removing the test from ${region}: ${truncate(remaining, 200)}` };
  }
  return { kind: 'done', message: 'all DR test resources are removed' };
}
