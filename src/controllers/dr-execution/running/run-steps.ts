/** Runs the due steps of a pass and computes the next journal from their observations. */

import type { StepStatus } from '../../../api/v1alpha1/dr-execution.ts';
import type { Findings } from '../../../api/v1alpha1/dr-execution-report.ts';
import { fromRfc3339 } from '../../../domain/base/time.ts';
import { mergeFindings } from '../../../domain/executions/findings.ts';
import { isOpen } from '../../../domain/records/journal/control.ts';
import { hasTrait } from '../../../domain/records/journal/plan-kind.ts';
import { type Observation, reduce, runningSteps } from '../../../domain/records/journal/reducer.ts';
import { canStillRollBack } from '../../../domain/records/journal/rollback.ts';
import { STEP_KINDS } from '../../../domain/records/journal/step-kinds.ts';
import { cancelRead } from '../../background-read.ts';
import { ageOf } from '../cache.ts';
import { limitsOf } from '../decide.ts';
import { regionFacts } from '../gather.ts';
import type { Pass } from '../steps/step.ts';
import { act, dueSteps } from './act.ts';
import { requestOf } from './running-status.ts';

export interface Journal {
  readonly steps: readonly StepStatus[];
  readonly findings: Findings | undefined;
  /** The observations that led to these steps. */
  readonly observations: ReadonlyMap<string, Observation>;
  /** Set if the final capture has replaced the plan. */
  readonly replanned: Extract<Observation, { kind: 'done' }>['replanned'];
}

/** @param isRetry whether failed steps are to be tried again. @throws KubeError, and the errors of `act` */
export async function runSteps(pass: Pass, isRetry: boolean, signal: AbortSignal): Promise<Journal> {
  const { world, cache, deps } = pass;
  const { runs } = cache.run;
  const running = runningSteps(world.steps);
  const due = dueSteps(running, cache, deps.clock.tick(), hasTrait(world.plan, 'stopsSourceFirst'));
  const observations = (await failIfTargetLost(due, pass, signal)) ?? (await act(due, pass, signal));
  const journal = nextJournal(pass, observations, isRetry);
  if (!journal.steps.some(({ id, phase }) => phase !== 'Running' && runs.has(id))) return journal;
  // A cancellation, skip or rollback would end a step in the middle of its run. That run could switch a DNS record or
  // start a workload afterwards, so wait for it and decide again.
  await runs.settle(running, signal);
  return nextJournal(pass, new Map([...observations, ...runs.collect()]), isRetry);
}

function nextJournal(
  { world, cache, deps: { clock } }: Pass,
  observations: Journal['observations'],
  isRetry: boolean,
): Journal {
  const { plan, steps, execution } = world;
  const tick = clock.tick();
  const copied = observations.get(STEP_KINDS.Capture.id);
  const replanned = copied?.kind === 'done' ? copied.replanned : undefined;
  const findings = mergeFindings([
    (cache.run.deferred ?? execution.status).findings,
    ...[...observations.values()].map((observed) => observed.findings),
  ]);
  const next = reduce(replanned?.steps ?? steps, {
    observations,
    ages: new Map(steps.map(({ id }) => [id, ageOf(cache, id, tick)])),
    limits: limitsOf(plan),
    request: { ...requestOf(plan, execution.spec.control), isRetry },
    now: clock.now(),
  });
  // An abandoned copy must not compete with the restore, or the rollback.
  if (next.some((step) => step.kind === 'Capture' && !isOpen(step) && step.phase !== 'Succeeded'))
    cancelRead(cache.run.finalCapture);
  return { steps: next, findings, observations, replanned };
}

/**
 * Ends the steps of a planned move whose target region has failed, so that it rolls back without waiting for a timeout.
 * @returns undefined while the move can continue
 * @throws KubeError
 */
async function failIfTargetLost(
  due: readonly StepStatus[],
  { world: { plan, steps, execution }, deps: { objective } }: Pass,
  signal: AbortSignal,
): Promise<ReadonlyMap<string, Observation> | undefined> {
  if (!hasTrait(plan, 'canRollBack') || due.length === 0 || !canStillRollBack(steps)) return undefined;
  const { verdict, since, message } = await regionFacts(plan.recoveryRegion, objective, signal);
  const startedAt = fromRfc3339(execution.status.startedAt);
  // An earlier verdict remains for `failure.recoverAfter` after the region has returned.
  if (verdict !== 'Failed' || since === undefined || startedAt === undefined || since < startedAt)
    return undefined;
  const failure = { kind: 'failed', message: `${plan.recoveryRegion} has failed: ${message}` } as const;
  return new Map(due.map(({ id }) => [id, failure]));
}
