/**
 * Runs the preflight checks of a planned move, and prepares its volumes, before it stops the application. It changes
 * only pre-filled volumes and namespaces. controllers/preflight/table.ts lists the checks.
 */

import { isPresent, type KubeObject, parseRefKey } from '../../../api/object.ts';
import { isOurs } from '../../../api/ownership.ts';
import { between, fromRfc3339, instant, minutes, seconds } from '../../../domain/base/time.ts';
import { isReadAhead } from '../../../domain/data/mover/daily-read.ts';
import { isStandby } from '../../../domain/data/standby/annotation.ts';
import type { Observation } from '../../../domain/records/journal/reducer.ts';
import { visitDeployers } from '../../../recovery/gitops/find-deployers.ts';
import { isSuspendedByUser } from '../../../recovery/gitops/suspend.ts';
import type { OpenPoint } from '../../../replication/engine.ts';
import { createIfAbsent } from '../../../system/kube/requests.ts';
import { NAMESPACES, SERVICE_ACCOUNTS } from '../../../system/kube/resource-types.ts';
import { outcomeOf } from '../../../system/request-outcome.ts';
import { autoscalingOf, cannotTakeOver } from '../../preflight/checks/guards.ts';
import { gatherInputs, runChecks, runGuards, textOf } from '../../preflight/run.ts';
import { STAGES } from '../../preflight/table.ts';
import { stepState } from '../cache.ts';
import { deployerCheckOf } from './deployers.ts';
import { shouldGiveUp } from './give-up.ts';
import type { RestoreContext } from './in-region.ts';
import type { StepContext } from './step.ts';
import { awaiting, describeUnapplied, isUnapplied } from './unapplied.ts';

/** How long one pass sends dry-run requests. */
const DRY_RUN_BUDGET = seconds(10);

/** A comparison of volumes can take hours. Older results are checked again before the application is stopped. */
const MAX_RESULT_AGE = minutes(1);

/** @returns undefined if the move can proceed. @throws KubeError, StoreError */
export async function checkMovePreflight(
  context: RestoreContext,
  signal: AbortSignal,
): Promise<Observation | undefined> {
  const { cache, deps, world } = context;
  const obstacle = await runPendingChecks(context, signal);
  if (obstacle !== undefined || world.execution.spec.skipPreflight === true) return obstacle;
  const comparison = await comparePrefills(context, signal);
  // Captures pause meanwhile, so large volumes are read in both regions at once.
  const isLong = context.point.captured.volumes?.some(({ restic }) => restic && isReadAhead(restic));
  if (comparison !== undefined && (comparison.kind !== 'waiting' || isLong !== true)) return comparison;
  const isReady = await startMovers(context, signal);
  if (typeof isReady === 'object') return isReady;
  if (comparison !== undefined) return comparison;
  if (!isReady)
    return { kind: 'waiting', message: 'reading its volumes before it is stopped', isProgressing: true };
  for (const [name, passedAt] of cache.preflightPassed)
    if (between(passedAt, deps.clock.tick()) > MAX_RESULT_AGE) cache.preflightPassed.delete(name);
  return runPendingChecks(context, signal);
}

/** It only shortens the downtime, so the move continues without it. */
async function startMovers(context: RestoreContext, signal: AbortSignal): Promise<boolean | Observation> {
  const { world, mover, identity, point, options, cache, deps } = context;
  if (world.isDryRun === true || world.plan.move === undefined) return true;
  const source = deps.clusters.region(world.plan.move.from.region);
  if (source.kind === 'unavailable') return true;
  const request = {
    scenario: { ...identity, uid: world.plan.scenarioUid },
    copies: point.captured.volumes ?? [],
    volumes: options.volumes,
    readAhead: cache.readAhead,
  };
  // One failed request must not turn hours of reading into downtime.
  if (cache.readAhead.size > 0)
    return attemptCheck(mover.startMovers(request, source.cluster, signal), context, signal);
  const outcome = await outcomeOf(mover.startMovers(request, source.cluster, signal), signal);
  if (outcome.kind !== 'done')
    deps.log.warn({ error: outcome.error.message }, 'the movers start after the application has stopped');
  return outcome.kind !== 'done' || outcome.value;
}

/** Runs the stages that have not passed yet. @throws KubeError or StoreError, while it is worth retrying */
async function runPendingChecks(
  context: RestoreContext,
  signal: AbortSignal,
): Promise<Observation | undefined> {
  const { cache, deps, world } = context;
  for (const stage of world.execution.spec.skipPreflight === true ? (['access'] as const) : STAGES) {
    if (cache.preflightPassed.has(stage)) continue;
    const check =
      stage === 'target' ? checkTarget(context, signal) : runGuards('move', stage, context, signal);
    const obstacle = await attemptCheck(check, context, signal);
    if (obstacle !== undefined) return obstacle;
    cache.preflightPassed.set(stage, deps.clock.tick());
  }
  return undefined;
}

/** A check that could not run is repeated, and finally fails. @throws KubeError or StoreError, while it is worth retrying */
export async function attemptCheck<Result>(
  check: Promise<Result>,
  context: StepContext,
  signal: AbortSignal,
): Promise<Result | Observation> {
  const outcome = await outcomeOf(check, signal);
  if (outcome.kind === 'done') {
    stepState(context.cache, context.step).failingSince = undefined;
    return outcome.value;
  }
  if (!shouldGiveUp(outcome, context)) throw outcome.error;
  const subject =
    outcome.from === 'store' ? 'the final capture could not be stored' : 'the preflight checks could not run';
  return { kind: 'failed', message: `${subject}: ${outcome.error.message}` };
}

/** @throws KubeError */
async function checkTarget(context: RestoreContext, signal: AbortSignal): Promise<Observation | undefined> {
  const gathered = await gatherFor(context.point, context, signal);
  if ('kind' in gathered) return gathered;
  const { findings } = await runChecks('move', { ...gathered, context }, signal);
  const { doubt, standInDenial } = gathered.dryRun;
  const refusal =
    cannotTakeOver(context.target, findings.map(textOf)) ??
    (await runGuards('move', 'target', context, signal));
  const isOpen = refusal === undefined ? doubt !== undefined : gathered.dryRun.findings.length > 0;
  const obstacle =
    (isOpen ? await restoreNamespaces(context, refusal === undefined, signal) : undefined) ??
    refusal ??
    cannotTakeOver(context.target, standInDenial === undefined ? [] : [standInDenial]);
  context.cache.dryRun = undefined;
  return obstacle;
}

/** @returns an observation while objects remain for the dry run. @throws KubeError */
export async function gatherFor(point: OpenPoint, context: RestoreContext, signal: AbortSignal) {
  const { identity: scenario, restorer, cache } = context;
  const autoscaling = await autoscalingOf(context, signal);
  const target = { ...deployerCheckOf(context), point, scenario, autoscaling };
  return gatherInputs(target, restorer, DRY_RUN_BUDGET, cache, signal);
}

/** The hand-over compares only names, sizes and times, to keep the downtime short. @throws KubeError, StoreError */
async function comparePrefills(
  { mover, identity, target, point, world, options }: RestoreContext,
  signal: AbortSignal,
): Promise<Observation | undefined> {
  const since = fromRfc3339(world.execution.status.startedAt) ?? instant(0);
  const { volumes, guard } = options;
  const request = { scenario: identity, point, volumes, guard, since, isDryRun: world.isDryRun === true };
  const state = await mover.compareVolumes(request, target, signal);
  if (state?.kind !== 'failed') return state;
  // Captures pause during a move, so waiting would not repair a repository.
  return { kind: state.isDamaged === true ? 'failed' : 'blocked', message: state.message };
}

/** What a stand-in gets too, in the order of writing. A quota could reject the others. */
const KINDS = ['Namespace', 'ServiceAccount', 'LimitRange', 'ResourceQuota'];

/**
 * Restores namespaces and their rules before a planned move stops its source, because only the namespace itself shows
 * what a webhook or policy makes of its name. They stay if the move is refused, and the next one updates them.
 * @param mayCreate false if the move is about to be refused, perhaps by outdated rules that an earlier one has left
 * @returns an observation unless the last dry run stands. @throws KubeError
 */
async function restoreNamespaces(
  context: RestoreContext,
  mayCreate: boolean,
  signal: AbortSignal,
): Promise<Observation | undefined> {
  const { engine, point, identity, target, options, cache, world, deps } = context;
  const isSafe = mayCreate && !(await mayHaveDeployer(context, signal));
  const isLeft = (live: KubeObject): boolean =>
    isPresent(live) && isOurs(live, identity) && !isStandby(live) && world.plan.move?.fenced !== true;
  const objects = KINDS.flatMap((kind) =>
    point.manifest.objects.flatMap(({ key }) => (key.startsWith(`${kind}/`) ? key : [])),
  ).filter((key) => !point.object(key)?.metadata.ownerReferences?.length);
  const names: string[] = [];
  for (const { kind, name } of objects.flatMap((key) => parseRefKey(key) ?? [])) {
    if (kind !== NAMESPACES.kind || cache.earlyNamespaces.has(name)) continue;
    const live = await target.get(NAMESPACES, { name }, signal);
    if (live === undefined ? isSafe : isLeft(live)) names.push(name);
  }
  if (names.length === 0) return undefined;
  const keys = objects.filter((key) => names.includes(key.split('/')[1] ?? ''));
  const unapplied = (await engine.restore(point, keys, identity, target, options, signal)).filter(
    isUnapplied,
  );
  const refused = unapplied.filter(({ kind }) => kind === 'refused' || kind === 'foreign');
  if (unapplied.length > 0)
    return cannotTakeOver(target, refused.map(describeUnapplied)) ?? awaiting(unapplied);
  for (const namespace of names) {
    // The cluster creates it a moment later. Until then, no policy would see the dry run of a Pod.
    const metadata = { namespace, name: 'default' };
    if ((await target.get(SERVICE_ACCOUNTS, metadata, signal)) === undefined)
      await createIfAbsent({ apiVersion: 'v1', kind: 'ServiceAccount', metadata }, target, signal);
    cache.earlyNamespaces.add(namespace);
  }
  // Admission reads from caches, which lag behind.
  await deps.clock.sleep(seconds(1), signal);
  return { kind: 'waiting', message: `repeating the dry run in the namespaces in ${target.name}` };
}

/** The target is not fenced yet, so a deployer that waits for a namespace would start the application in it. */
async function mayHaveDeployer(context: RestoreContext, signal: AbortSignal): Promise<boolean> {
  const search = { ...deployerCheckOf(context), time: seconds(5) };
  const found = await visitDeployers(search, signal, async ({ object }) => isSuspendedByUser(object));
  return found.unseen.length > 0 || found.results.includes(false);
}
