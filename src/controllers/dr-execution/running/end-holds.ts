/**
 * Finishes the joining of a database whose step was cancelled, skipped or failed while it held the clients. Its members
 * start regardless, each perhaps as a primary, so the execution joins them before it admits the clients and ends.
 */
import type { KubeObject } from '../../../api/object.ts';
import type { Findings } from '../../../api/v1alpha1/dr-execution-report.ts';
import { millis, seconds } from '../../../domain/base/time.ts';
import { objectsIn } from '../../../domain/data/platform/needs.ts';
import { memberCopies } from '../../../domain/data/startup/members.ts';
import { mergeFindings } from '../../../domain/executions/findings.ts';
import { kindOf } from '../../../domain/records/journal/plan-kind.ts';
import { hasBegun } from '../../../domain/records/journal/rollback.ts';
import { type StartContext, timeSince } from '../../../recovery/startup/context.ts';
import { maxStall } from '../../../recovery/startup/follow-primary.ts';
import { holdsOf, isHoldOf, liftHolds } from '../../../recovery/startup/hold-clients.ts';
import type { Cluster } from '../../../system/kube/cluster.ts';
import { listIn } from '../../../system/kube/requests.ts';
import { STATEFUL_SETS } from '../../../system/kube/resource-types.ts';
import { withSecondAttempt } from '../../../system/request-outcome.ts';
import { answerWithin } from '../../optional-read.ts';
import { openIfPrompt } from '../open-point.ts';
import { copiesAtStop } from '../steps/replica-sets.ts';
import { finishAll, type StartingStep, startContext, unitStart } from '../steps/startup.ts';

/** A hold also expires, so a region that does not answer must not keep the execution from ending. */
const ANSWER_TIME = seconds(5);

export type HoldsAtEnd = Pick<Findings, 'notes' | 'mayLackWrites'> & {
  /** The execution must not end in this pass. */
  readonly isJoining?: boolean;
};

/**
 * Makes one attempt to join the held members. After as long as clients wait for one member, it lifts what is left.
 * @returns what all passes have found, because the status of any of them may not have been published
 */
export async function endHolds(
  context: Omit<StartingStep, 'step' | 'record'>,
  signal: AbortSignal,
): Promise<HoldsAtEnd> {
  const { world, cache, deps } = context;
  const { plan, steps } = world;
  const { opened } = cache.point;
  const hasNone = opened !== undefined && memberCopies(opened.captured.volumes).length < 2;
  const holder = (['Reopen', 'Start', 'Restore', 'Clear'] as const).find((kind) => hasBegun(steps, kind));
  const step = steps.find(({ kind }) => kind === holder);
  const access = deps.clusters.region(holder === 'Reopen' ? plan.sourceRegion : plan.recoveryRegion);
  if (hasNone || step === undefined || kindOf(plan) === 'Test' || access.kind === 'unavailable') return {};
  const ending = (cache.run.ending ??= { memory: new Map(), found: [] });
  const joining = { ...context, step, record: (findings: Findings) => ending.found.push(findings) };
  const start = { ...startContext(joining, access.cluster, []), memory: ending.memory };
  const isJoining = await joinOrLift(joining, start, signal);
  const { notes = [], mayLackWrites } = mergeFindings(ending.found) ?? {};
  return { isJoining, notes, ...(mayLackWrites && { mayLackWrites }) };
}

/** @returns whether members may still be joining */
async function joinOrLift(context: StartingStep, start: StartContext, signal: AbortSignal): Promise<boolean> {
  const { clock, log } = context.deps;
  const { cluster, executionUid: uid, memory } = start;
  const ask = <T>(request: (uid: string, cluster: Cluster, signal: AbortSignal) => Promise<T>) =>
    answerWithin(clock, ANSWER_TIME, signal, (soon) =>
      withSecondAttempt(() => request(uid, cluster, soon), soon),
    );
  const holds = await ask(holdsOf);
  if (holds.kind === 'failed')
    log.warn(
      { execution: context.world.execution.name, error: holds.problem },
      'could not check for held clients',
    );
  if (holds.kind === 'answered' ? holds.value.length === 0 : !memory.has('held')) return false;
  const left = millis(maxStall(start) - timeSince('held', start));
  if (left > 0) {
    if (holds.kind === 'answered')
      await answerWithin(clock, left, signal, (soon) => joinHeld(holds.value, context, start, soon));
    return true;
  }
  const lifted = await ask(liftHolds);
  if (lifted.kind === 'answered') context.record({ notes: lifted.value });
  else
    start.warn(
      `A NetworkPolicy antipode-joining-* in ${cluster.name} could not be lifted, so it may block the clients of a database until stepTimeout has passed: ${lifted.problem}. Check that only one member is the primary, and delete the Job of that name`,
    );
  return false;
}

/** @throws KubeError */
async function joinHeld(
  holds: readonly KubeObject[],
  context: StartingStep,
  { cluster: target, memory }: StartContext,
  signal: AbortSignal,
): Promise<void> {
  const point = await openIfPrompt(context, signal);
  if (point === undefined) return;
  const isRollback = context.step.kind === 'Reopen';
  const known = isRollback
    ? startContext(context, target, copiesAtStop(point.captured.volumes, context))
    : unitStart({ ...context, point, target });
  // An operator may not have created or scaled its StatefulSet yet.
  const captured = isRollback ? [] : objectsIn(point).filter(({ kind }) => kind === 'StatefulSet');
  const namespaces = [...new Set(holds.flatMap(({ metadata }) => metadata.namespace ?? []))];
  const live = await listIn(target, STATEFUL_SETS, { namespaces }, signal);
  const sets = holds.flatMap((hold) => [...captured, ...live].find((set) => isHoldOf(set, hold)) ?? []);
  // The user has ended the step, so its hooks no longer run. The waits start again.
  await finishAll(sets, { ...known, hooks: [], memory }, signal);
}
