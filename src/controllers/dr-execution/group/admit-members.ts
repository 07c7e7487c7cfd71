/**
 * The Check step of a planned move: runs the admission and the prepare step of each connected scenario as a dry run,
 * under that scenario's access rules. No DRExecution is created, because a running move pauses its scenario's captures
 * and blocks its failover. The progress is only in memory, and a new process starts again.
 */
import type { StepStatus } from '../../../api/v1alpha1/dr-execution.ts';
import { firstFew } from '../../../domain/base/first-few.ts';
import { between, minutes, parseDuration, toRfc3339 } from '../../../domain/base/time.ts';
import { SKIP_PREFLIGHT_HINT } from '../../../domain/executions/admission/move-obstacle.ts';
import type { Observation } from '../../../domain/records/journal/reducer.ts';
import { PREPARE, subjectOf } from '../../../domain/records/journal/step-kinds.ts';
import { lacksRoom } from '../../../domain/records/scenario/order.ts';
import { checkedBy, dueChecks } from '../../../domain/views/region/connected.ts';
import { DEFAULT_AT_ONCE } from '../../../domain/views/region/group.ts';
import { inParallel } from '../../../system/runtime/parallel.ts';
import { decideStart } from '../admission/begin.ts';
import { gatherAdmission } from '../admission/gather-admission.ts';
import { type Cache, emptyCache, type MemberCheck, stopBackgroundWork } from '../cache.ts';
import { type ControllerDeps, depsFor, type ExecutionDeps } from '../deps.ts';
import { runSteps } from '../running/run-steps.ts';
import { type GroupPass, memberOf, movedByOthers, scenarioOfStep } from './members.ts';

/**
 * @param isHalted discards the progress, which would be outdated after a pause
 * @returns the observations of the Check steps that are due, by ID
 * @throws KubeError
 */
export async function admitMembers(
  pass: GroupPass,
  isHalted: boolean,
  { run: { memberChecks } }: Cache,
  shared: ControllerDeps,
  signal: AbortSignal,
): Promise<ReadonlyMap<string, Observation>> {
  const { atOnce = DEFAULT_AT_ONCE } = pass.group;
  const due = (isHalted ? [] : dueChecks(pass.steps, atOnce)).map((check) => ({
    id: check.id,
    members: checkedBy(check, pass.steps).map((step) => ({ step, attempt: `${step.id} ${check.startedAt}` })),
  }));
  const all = due.flatMap(({ members }) => members);
  const wanted = new Set(all.map(({ attempt }) => attempt));
  for (const [attempt, { work }] of memberChecks) {
    if (wanted.has(attempt)) continue;
    if (work !== undefined) await stopBackgroundWork(work.cache);
    memberChecks.delete(attempt);
  }
  // Each open check holds a recovery point in memory.
  const open = all
    .filter(({ attempt }) => !isFinal(memberChecks.get(attempt)?.result))
    .slice(0, DEFAULT_AT_ONCE);
  await inParallel(open, DEFAULT_AT_ONCE, async ({ step, attempt }) => {
    const work = memberChecks.get(attempt)?.work ?? { cache: emptyCache(), since: shared.clock.tick() };
    memberChecks.set(attempt, { work });
    const deps = depsFor({ ...scenarioOfStep(step), execution: { drTestId: undefined } }, shared);
    const result = await checkMember(step, pass, work, deps, signal);
    if (isFinal(result)) await stopBackgroundWork(work.cache);
    memberChecks.set(attempt, isFinal(result) ? { result } : { result, work });
  });
  return new Map(
    due.map(({ id, members }) => [
      id,
      combined(members.map(({ step, attempt }) => [subjectOf(step), memberChecks.get(attempt)?.result])),
    ]),
  );
}

const isFinal = (result: Observation | undefined): boolean =>
  result?.kind === 'done' || result?.kind === 'failed';

function combined(
  results: readonly (readonly [key: string, result: Observation | undefined])[],
): Observation {
  const linesOf = (kind: Observation['kind']): readonly string[] =>
    results.flatMap(([key, result]) => (result?.kind === kind ? `${key}: ${result.message}` : []));
  const [failed, passed] = [linesOf('failed'), linesOf('done')];
  const keys = results.map(([key]) => key);
  if (failed.length > 0) {
    const message = `${firstFew(keys, 3)} are connected, so none was stopped. ${firstFew(failed, 2, '; ')}`;
    return { kind: 'failed', message };
  }
  const tally = `${passed.length} of ${results.length} connected scenarios can move`;
  return {
    kind: passed.length === results.length ? 'done' : 'waiting',
    message: [tally, ...linesOf('waiting').slice(0, 1)].join('; '),
  };
}

/** @throws KubeError */
async function checkMember(
  step: StepStatus,
  pass: GroupPass,
  work: NonNullable<MemberCheck['work']>,
  deps: ExecutionDeps,
  signal: AbortSignal,
): Promise<Observation> {
  const overtaken = await movedByOthers(step, pass, signal);
  if (overtaken !== undefined) return overtaken;
  if (work.world === undefined) {
    const execution = memberOf(step, pass);
    const admission = await gatherAdmission(execution, deps, signal);
    const age = between(work.since, deps.clock.tick());
    const decision = await decideStart({ world: admission, execution, cache: work.cache, deps }, age, signal);
    const spec = admission.facts.scenario?.acceptedSpec;
    if (decision.kind === 'refused')
      return { kind: 'failed', message: `refused (${decision.rule}): ${decision.message}` };
    if (decision.kind === 'waiting') {
      const timeout = parseDuration(spec?.failover.stepTimeout) ?? minutes(5);
      return { kind: age < timeout ? 'waiting' : 'failed', message: decision.message };
    }
    if (spec === undefined) throw new Error('an execution was admitted without an accepted spec');
    const { plan } = decision;
    const scenario = pass.order.get(subjectOf(step))?.scenario;
    // Its own check sees the capacity that the scenarios before it have not taken yet.
    if (scenario !== undefined && lacksRoom(scenario) && execution.spec.skipPreflight !== true)
      return {
        kind: 'failed',
        message: `${plan.recoveryRegion} has no capacity for it after the scenarios before it: add nodes. ${SKIP_PREFLIGHT_HINT}`,
      };
    work.world = {
      kind: 'running',
      isDryRun: true,
      execution: { ...execution, status: { startedAt: toRfc3339(deps.clock.now()) } },
      plan,
      steps: decision.steps.map((one) => (one.id === PREPARE ? { ...one, phase: 'Running' } : one)),
      scenario: { kind: 'accepted', spec, proven: scenario?.status.proven },
      acceptedSpec: spec,
    };
  }
  const { steps } = await runSteps({ world: work.world, cache: work.cache, deps }, false, signal);
  const prepare = steps.find(({ id }) => id === PREPARE);
  // A journal in which a later step has started must never be kept, because the next pass would run that step.
  if (prepare?.phase === 'Running') {
    work.world = { ...work.world, steps };
    return { kind: 'waiting', message: prepare.message ?? 'running the preflight checks' };
  }
  const failed = steps.find(({ phase }) => phase === 'Failed');
  return { kind: failed === undefined ? 'done' : 'failed', message: failed?.message ?? '' };
}
