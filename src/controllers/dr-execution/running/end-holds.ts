/**
 * Finishes the joining of a database whose step was cancelled, skipped or failed while it held the clients. Its members
 * start regardless, each perhaps as a primary, so the execution joins them before it admits the clients and ends.
 */
import type { Findings } from '../../../api/v1alpha1/dr-execution-report.ts';
import { seconds } from '../../../domain/base/time.ts';
import { objectsIn } from '../../../domain/data/platform/needs.ts';
import { memberCopies } from '../../../domain/data/startup/members.ts';
import { kindOf } from '../../../domain/records/journal/plan-kind.ts';
import { hasBegun } from '../../../domain/records/journal/rollback.ts';
import { maxStall } from '../../../recovery/startup/follow-primary.ts';
import { holdsOf, isHoldOf, liftHolds } from '../../../recovery/startup/hold-clients.ts';
import type { Cluster } from '../../../system/kube/cluster.ts';
import { listIn } from '../../../system/kube/requests.ts';
import { STATEFUL_SETS } from '../../../system/kube/resource-types.ts';
import { outcomeOf } from '../../../system/request-outcome.ts';
import { answerWithin } from '../../optional-read.ts';
import { copiesAtStop } from '../steps/replica-sets.ts';
import { finishAll, type StartingStep, startContext, unitStart } from '../steps/startup.ts';

/** A hold also expires, so a region that does not answer must not keep the execution from ending. */
const ANSWER_TIME = seconds(5);

export async function endHolds(
  context: Omit<StartingStep, 'step' | 'record'>,
  signal: AbortSignal,
): Promise<Pick<Findings, 'notes' | 'mayLackWrites'>> {
  const { world, cache, deps } = context;
  const { plan, steps, execution } = world;
  const { opened } = cache.point;
  const hasNone = opened !== undefined && memberCopies(opened.captured.volumes).length < 2;
  const holder = (['Reopen', 'Start', 'Restore', 'Clear'] as const).find((kind) => hasBegun(steps, kind));
  const step = steps.find(({ kind }) => kind === holder);
  const access = deps.clusters.region(holder === 'Reopen' ? plan.sourceRegion : plan.recoveryRegion);
  if (hasNone || step === undefined || kindOf(plan) === 'Test' || access.kind === 'unavailable') return {};
  const [{ cluster }, uid] = [access, execution.object.metadata.uid ?? ''];
  const ask = async <T>(request: (uid: string, cluster: Cluster, signal: AbortSignal) => Promise<T[]>) => {
    const answer = await answerWithin(deps.clock, ANSWER_TIME, signal, (soon) => request(uid, cluster, soon));
    if (answer.kind === 'answered') return answer.value;
    deps.log.warn({ execution: execution.name, error: answer.problem }, 'could not check for held clients');
    return [];
  };
  if ((await ask(holdsOf)).length === 0) return {};
  const found: Findings[] = [];
  await joinHeld({ ...context, step, record: (findings) => found.push(findings) }, cluster, signal);
  return {
    notes: [...new Set(found.flatMap(({ notes = [] }) => notes)), ...(await ask(liftHolds))],
    ...(found.some(({ mayLackWrites }) => mayLackWrites) && { mayLackWrites: true }),
  };
}

/** Returns once no hold is left, or after as long as clients wait for one member. */
async function joinHeld(context: StartingStep, target: Cluster, signal: AbortSignal): Promise<void> {
  const { step, cache, deps } = context;
  const point = cache.point.opened;
  if (point === undefined) return;
  const isRollback = step.kind === 'Reopen';
  const known = isRollback
    ? startContext(context, target, copiesAtStop(point.captured.volumes, context))
    : unitStart({ ...context, point, target });
  // The user has ended the step, so its hooks no longer run. The waits start again.
  const start = { ...known, hooks: [], memory: new Map() };
  // An operator may not have created or scaled its StatefulSet yet.
  const captured = isRollback ? [] : objectsIn(point).filter(({ kind }) => kind === 'StatefulSet');
  const round = async (bounded: AbortSignal): Promise<boolean> => {
    const holds = await holdsOf(start.executionUid, target, bounded);
    const namespaces = [...new Set(holds.flatMap(({ metadata }) => metadata.namespace ?? []))];
    const live = await listIn(target, STATEFUL_SETS, { namespaces }, bounded);
    const sets = holds.flatMap((hold) => [...captured, ...live].find((set) => isHoldOf(set, hold)) ?? []);
    await finishAll(sets, start, bounded);
    return sets.length === 0;
  };
  await answerWithin(deps.clock, maxStall(start), signal, async (bounded) => {
    for (;;) {
      const outcome = await outcomeOf(round(bounded), bounded);
      if (outcome.kind === 'done' && outcome.value) return;
      await deps.clock.sleep(seconds(1), bounded);
    }
  });
}
