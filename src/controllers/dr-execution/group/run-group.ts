/**
 * Reconciles a DRExecution with `group`. Its journal has one step for each scenario, so the reducer orders, pauses,
 * retries and skips them. The steps have no timeout, because each scenario's own execution has them.
 * A finalizer turns its deletion into a cancellation, which ends only when its members have.
 */

import type { KubeObject } from '../../../api/object.ts';
import { truncate } from '../../../api/truncate.ts';
import type { StepStatus } from '../../../api/v1alpha1/dr-execution.ts';
import type { GroupSpec } from '../../../api/v1alpha1/dr-execution-group.ts';
import { storedExecution } from '../../../api/v1alpha1/stored.ts';
import { firstFew } from '../../../domain/base/first-few.ts';
import { millis, minutes, seconds, toRfc3339 } from '../../../domain/base/time.ts';
import { drTestId } from '../../../domain/data/transforms/test-namespaces.ts';
import { copyKeptUntil } from '../../../domain/executions/dr-test/timing.ts';
import type { Request } from '../../../domain/records/journal/control.ts';
import { isPlannedMove, moves } from '../../../domain/records/journal/plan-kind.ts';
import { type Observation, reduce, runningSteps } from '../../../domain/records/journal/reducer.ts';
import { hasBegun } from '../../../domain/records/journal/rollback.ts';
import { subjectOf } from '../../../domain/records/journal/step-kinds.ts';
import { directionOf } from '../../../domain/records/scenario/facts.ts';
import { neededInSource } from '../../../domain/views/region/connected.ts';
import { DEFAULT_AT_ONCE, dueMembers, isQueuedMember } from '../../../domain/views/region/group.ts';
import { removeDrTest } from '../../../recovery/dr-test/remove.ts';
import { after, done, type Next } from '../../../system/kube/controller/reconciler.ts';
import { KubeError } from '../../../system/kube/errors.ts';
import { EXECUTIONS } from '../../../system/kube/resource-types.ts';
import { orError } from '../../../system/runtime/deadline.ts';
import { inParallel } from '../../../system/runtime/parallel.ts';
import { hasFinalizer, setFinalizer } from '../../resources.ts';
import { keepPending, refuseExecution, waitForApproval } from '../admission/begin.ts';
import type { Cache } from '../cache.ts';
import { isOver } from '../decide.ts';
import type { ControllerDeps, ExecutionDeps } from '../deps.ts';
import type { Execution } from '../gather.ts';
import { isPaused } from '../running/running-status.ts';
import { publish } from '../status.ts';
import { admitMembers } from './admit-members.ts';
import { groupStatus } from './group-status.ts';
import {
  controlMembers,
  type GroupPass,
  observeMember,
  readMembers,
  scenarioOfStep,
  startMember,
} from './members.ts';
import { checkGroupJournal, planGroup } from './plan-group.ts';

/** @throws KubeError */
export async function runGroup(
  execution: Execution,
  group: GroupSpec,
  cache: Cache,
  shared: ControllerDeps,
  deps: ExecutionDeps,
  signal: AbortSignal,
): Promise<Next> {
  const { region, clock } = deps;
  if (region === undefined) throw new Error('only the operator can run a group');
  const { spec, status } = execution;
  const steps = status.steps ?? (await planGroup(execution, group, { ...deps, region }, signal));
  if ('rule' in steps) return refuseExecution(execution, steps, deps, signal);
  if (status.steps === undefined && spec.approval === 'Required' && spec.control?.approved !== true) {
    const keys = steps.filter(({ kind }) => kind === 'Scenario').map(subjectOf);
    const waiting = waitForApproval(execution, `start the ${spec.kind} of ${firstFew(keys, 5)}`);
    return keepPending(execution, { ...waiting, retryAfter: seconds(30) }, clock.now(), deps, signal);
  }
  if (!hasFinalizer(execution.object)) {
    await setFinalizer(deps.objective, EXECUTIONS, execution.object, true, signal);
    return after(millis(0));
  }
  const pass = { execution, group, steps, order: region.order(), deps };
  const isResumed = status.steps !== undefined && cache.run.isJournalCurrent !== true;
  const outdated = isResumed ? await checkGroupJournal(pass, signal) : undefined;
  if (outdated !== undefined)
    return refuseExecution({ ...execution, status: { ...status, conditions: [] } }, outdated, deps, signal);
  cache.run.isJournalCurrent = true;
  const cancelled = spec.control?.cancelled === true || isOvertaken(pass, region.watched.executions());
  const retries = Math.max(spec.control?.retry ?? 0, status.retries ?? 0);
  const isRetry = retries > (status.retries ?? 0) && !hasBegun(steps, 'Cleanup');
  const request = { ...spec.control, cancelled, isRetry };
  const journal = await advance(pass, request, cache, shared, signal);
  const isAtEnd = isOver(journal) && !isPaused(request);
  const next = { ...pass, steps: journal };
  const members = isAtEnd ? await readMembers(next, signal) : undefined;
  const result = { ...groupStatus(next, members, clock.now()), ...(retries > 0 && { retries }) };
  await publish(execution, result, deps, signal);
  return isAtEnd ? done : after(millis(300 + 2 * steps.length));
}

/** @returns the next journal. @throws KubeError */
async function advance(
  pass: GroupPass,
  wanted: Request,
  cache: Cache,
  shared: ControllerDeps,
  signal: AbortSignal,
): Promise<readonly StepStatus[]> {
  const { group, steps, order } = pass;
  const { spec } = pass.execution;
  const { clock } = pass.deps;
  const { cancelled = false, paused = false, isRetry = false } = wanted;
  if (spec.control?.moveNames === true) await controlMembers('moveNames', pass, signal);
  if (isRetry) await controlMembers('retry', pass, signal);
  // A member may still roll back, or be past its DNS cutover and finish. The result has to show which.
  const isStopping = cancelled && (await controlMembers('cancelled', pass, signal));
  const request = isStopping ? { paused: true } : wanted;
  const observations = new Map(await admitMembers(pass, cancelled || paused, cache, shared, signal));
  const running = runningSteps(steps);
  for (const step of running) {
    if (step.kind === 'Prepare') observations.set(step.id, { kind: 'done', message: 'the order is planned' });
    else if (step.kind === 'Cleanup') observations.set(step.id, await cleanUp(pass, shared, signal));
    else if (step.appliedAt !== undefined) {
      const observed = await observeMember(step, pass, signal);
      if (!cancelled || observed.kind !== 'failed') observations.set(step.id, observed);
    }
  }
  const next = (): readonly StepStatus[] => reduce(steps, { observations, request, now: clock.now() });
  const journal = next();
  if (cancelled || paused) return journal;
  const due = dueMembers(journal, order, { kind: spec.kind, group }, clock.now());
  const needed = isPlannedMove(spec.kind) ? neededInSource(journal, order) : undefined;
  const queued = new Set(journal.filter(isQueuedMember).map(({ id }) => id));
  const starting = running.filter(
    (step) => isQueuedMember(step) && queued.has(step.id) && due.has(subjectOf(step)),
  );
  await inParallel(starting, DEFAULT_AT_ONCE, async (step) =>
    observations.set(step.id, await startMember(step, needed?.get(subjectOf(step)), pass, signal)),
  );
  return next();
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
  pass: GroupPass,
  { clusters, clock }: ControllerDeps,
  signal: AbortSignal,
): Promise<Observation> {
  const { execution, steps, order } = pass;
  const kind =
    clock.now() - Date.parse(steps.at(-1)?.startedAt ?? '') < CLEANUP_TIMEOUT ? 'waiting' : 'failed';
  // It would create its namespaces again.
  if (await controlMembers('cancelled', pass, signal))
    return { kind, message: 'cancelling the tests of the skipped scenarios' };
  // An unreachable region must not block the deletion. Its leftovers are removed as those of any deleted test.
  if (execution.object.metadata.deletionTimestamp !== undefined)
    return { kind: 'done', message: 'continues after the deletion' };
  const until = copyKeptUntil(execution.spec, steps);
  if (until !== undefined) return { kind: 'done', message: `postponed until ${toRfc3339(until)}` };
  const id = drTestId(execution.object.metadata.uid ?? '');
  const places = (await readMembers(pass, signal)).map(({ step, status }) => {
    const scenario = order.get(subjectOf(step))?.scenario;
    const to = status?.plan?.recoveryRegion ?? (scenario && directionOf(scenario).to);
    return { to, key: scenarioOfStep(step), isAdmitted: status?.plan !== undefined };
  });
  // An admitted scenario is known to have access to its region.
  const admittedLast = places.toSorted((a, b) => Number(a.isAdmitted) - Number(b.isAdmitted));
  for (const [region, scenario] of new Map(admittedLast.map(({ to, key }) => [to, key]))) {
    if (region === undefined || region === pass.group.region) continue;
    const access = clusters.region(region, { ...scenario, execution: { drTestId: id } });
    const remaining =
      access.kind === 'unavailable'
        ? access.message
        : await orError(removeDrTest(access.cluster, id, signal), KubeError);
    const cause = remaining instanceof KubeError ? remaining.message : remaining;
    if (cause !== undefined)
      return { kind, message: `still removing the test from ${region}: ${truncate(cause, 200)}` };
  }
  return { kind: 'done', message: 'all DR test resources are removed' };
}
