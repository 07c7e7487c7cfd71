/** Checks the members of replicated databases on both sides of a move. See domain/data/databases/leader.ts. */

import { textAt } from '../../../api/fields.ts';
import { parseRefKey } from '../../../api/object.ts';
import { truncate } from '../../../api/truncate.ts';
import { MAX_PVC_FINDINGS } from '../../../api/v1alpha1/dr-execution-report.ts';
import { firstFew } from '../../../domain/base/first-few.ts';
import { between, seconds } from '../../../domain/base/time.ts';
import {
  type CheckedMember,
  describeSplits,
  type MemberCheck,
  workedInSource,
} from '../../../domain/data/databases/cluster-health.ts';
import { parseHealth } from '../../../domain/data/databases/health.ts';
import { doubtsAboutWrites, membersBehind, replicaSetsIn } from '../../../domain/data/databases/leader.ts';
import { podOfDatabase } from '../../../domain/data/databases/recognise.ts';
import { databasesIn } from '../../../domain/data/databases/test-coverage.ts';
import { owningCustomResource } from '../../../domain/data/operators/operator-managed.ts';
import { type MemberCopy, memberCopies } from '../../../domain/data/startup/members.ts';
import { SKIP_PREFLIGHT_HINT } from '../../../domain/executions/admission/move-obstacle.ts';
import type { PointVolume } from '../../../domain/objects/point-format/point.ts';
import type { Observation } from '../../../domain/records/journal/reducer.ts';
import { hasSucceeded } from '../../../domain/records/journal/rollback.ts';
import { EXEC_CONCURRENCY } from '../../../replication/databases/find-databases.ts';
import { couldNotCheck, runOfProfile, type ScriptResult } from '../../../replication/databases/run-script.ts';
import { renamedBy } from '../../../replication/points/wanted-point.ts';
import type { Cluster } from '../../../system/kube/cluster.ts';
import { listOf } from '../../../system/kube/requests.ts';
import { PODS } from '../../../system/kube/resource-types.ts';
import { inParallel } from '../../../system/runtime/parallel.ts';
import { answerWithin } from '../../optional-read.ts';
import { openIfPrompt } from '../open-point.ts';
import type { RestoreContext } from './in-region.ts';
import { profilesIn, type StepContext } from './step.ts';

export const SCRIPT_TIMEOUT = seconds(30);
const MAX_PROBLEM = 400;
/** The Pods then stop anyway, and only the primary counts as complete. */
const MAX_DRAIN = seconds(15);
/** A pause ends by itself, so a primary whose deletion has failed for this long is drained again. */
const DRAIN_LIFETIME = seconds(30);

type Recorded = CheckedMember['source'];

export function checkOf(result: ScriptResult, source: Recorded): MemberCheck {
  if (result.kind === 'printed') return { kind: 'ran', health: parseHealth(result.lines, true) };
  const problem = truncate(`script health: ${result.problem}`, MAX_PROBLEM);
  if (result.kind === 'missing' || result.notRun === 'refused') return { kind: 'impossible', problem };
  // A login that worked in the source and is refused now suggests that the server has other data.
  if (couldNotCheck(result) && !workedInSource({ source })) return { kind: 'impossible', problem };
  const isUnjoined = result.lines.includes('antipode-unjoined');
  return result.notRun === undefined
    ? { kind: 'ran', health: parseHealth(result.lines, false), problem, isUnjoined }
    : { kind: 'unreachable', problem };
}

/** Returns the members that answer in the source, each with a function that runs its script `drain`. @throws KubeError */
async function checkInSource(
  members: readonly Recorded[],
  cluster: Cluster,
  context: StepContext,
  signal: AbortSignal,
) {
  const checked = await inParallel(members, EXEC_CONCURRENCY, async (source) => {
    const { namespace = '' } = parseRefKey(source.claim) ?? {};
    const pod = podOfDatabase(source, await listOf(cluster, PODS, { namespace }, signal));
    const profile = profilesIn(context).find(({ name }) => name === source.profile);
    if (pod === undefined || pod.metadata.deletionTimestamp !== undefined || profile === undefined) return [];
    const place = { namespace, name: pod.metadata.name, container: source.container };
    const input = { ...source, profile, mode: 'Copy', target: place, timeout: SCRIPT_TIMEOUT } as const;
    const run = (script: 'health' | 'drain', peers: readonly string[] = []) =>
      runOfProfile(script, { ...input, peers }, cluster, signal);
    const result = await run('health');
    const check = result && checkOf(result, source);
    const line = `${place.name} ${textAt(pod, 'status', 'podIP') ?? ''}`;
    return check?.kind === 'ran' ? { source, check, line, run } : [];
  });
  return checked.flat();
}

/** Only one part of a split database would lead in the target. @throws KubeError */
export async function checkNoSplit(
  source: Cluster,
  context: RestoreContext,
  signal: AbortSignal,
): Promise<Observation | undefined> {
  const { world, point } = context;
  const members = [...databasesIn(point.captured.volumes ?? []).values()].filter(
    ({ health }) => health?.role,
  );
  const renamed = renamedBy(world.plan.transforms ?? []);
  const isOperated = ({ claim, pod }: Recorded): boolean => {
    const key = `StatefulSet.apps/${parseRefKey(claim)?.namespace}/${pod.replace(/-\d+$/, '')}`;
    const set = point.object(renamed(key));
    return set !== undefined && owningCustomResource(set, point) !== undefined;
  };
  const splits = describeSplits(await checkInSource(members, source, context, signal), isOperated);
  if (splits.length === 0) return undefined;
  return {
    kind: 'failed',
    message: `in ${world.plan.sourceRegion}, ${firstFew(splits, 2, '; ')}. A move would keep the writes of only one part. Join the members, then run kubectl dr capture. ${SKIP_PREFLIGHT_HINT}`,
  };
}

/** Runs just before the source's Pods are deleted, and records which members have every write. */
export async function drainPrimaries(
  cluster: Cluster,
  context: StepContext,
  signal: AbortSignal,
): Promise<void> {
  const { world, cache, deps } = context;
  const { drainedAt } = cache.run;
  if (drainedAt !== undefined && between(drainedAt, deps.clock.tick()) < DRAIN_LIFETIME) return;
  const complete = new Set(world.execution.status.findings?.completeMembers);
  const drain = async (set: readonly Recorded[], bounded: AbortSignal): Promise<void> => {
    const members = await checkInSource(set, cluster, context, bounded);
    const primaries = members.filter(({ check }) => check.health.role === 'primary');
    const [primary, second] = primaries;
    if (primary !== undefined) for (const { claim } of set) complete.delete(claim);
    for (const { source } of primaries) complete.add(source.claim);
    // A failover does not run the preflight check that refuses this.
    const splits = second === undefined ? [] : describeSplits(members, () => false);
    const doubts = splits.map((split) => `In the source, ${split}. Only one of them keeps its writes`);
    recordDoubts(doubts, context);
    const replicas = members.filter(({ check: { health } }) => health.role === 'replica' && health.isHealthy);
    if (primary === undefined || second !== undefined || replicas.length === 0) return;
    const peers = replicas.map(({ line }) => line);
    const result = await primary.run('drain', peers);
    if (result?.kind === 'printed') for (const { source } of replicas) complete.add(source.claim);
  };
  await answerWithin(deps.clock, MAX_DRAIN, signal, async (bounded) => {
    const point = await openIfPrompt(context, bounded);
    const sets = replicaSetsIn(point?.captured.volumes, profilesIn(context));
    await inParallel(sets, EXEC_CONCURRENCY, (set) => drain(set, bounded));
  });
  cache.run.drainedAt = deps.clock.tick();
  if (complete.size > 0) context.record({ completeMembers: [...complete].slice(0, MAX_PVC_FINDINGS) });
}

/** Returns the source's PVCs of the members that may have lacked writes when this execution stopped them. */
const behindAtStop = (volumes: readonly PointVolume[] | undefined, context: Pick<StepContext, 'world'>) =>
  membersBehind(
    replicaSetsIn(volumes, profilesIn(context)),
    context.world.execution.status.findings?.completeMembers ?? [],
  );

/** The same for the restored PVCs. Without a final capture, the age of the recovery point covers the difference. */
export const restoredBehind = (context: Pick<RestoreContext, 'world' | 'point'>): readonly string[] =>
  hasSucceeded(context.world.steps, 'Close') && hasSucceeded(context.world.steps, 'Capture')
    ? behindAtStop(context.point.captured.volumes, context).map(
        renamedBy(context.world.plan.transforms ?? []),
      )
    : [];

/** The members of the source in a rollback, of which some may have stopped behind their primary. */
export function copiesAtStop(
  volumes: readonly PointVolume[] | undefined,
  context: Pick<StepContext, 'world'>,
): MemberCopy[] {
  const behind = behindAtStop(volumes, context);
  return memberCopies(volumes).map((copy) => ({ ...copy, isBehind: behind.includes(copy.claim) }));
}

/** Withdraws the claim that the move has lost nothing. */
function recordDoubts(doubts: readonly string[], { record }: StepContext): void {
  const notes = doubts.map((doubt) => `${doubt}. Each member's volume is in the recovery point`);
  if (notes.length > 0) record({ mayLackWrites: true, notes });
}

export const checkLeaders = (members: readonly CheckedMember[], context: RestoreContext): void =>
  recordDoubts(doubtsAboutWrites(members, restoredBehind(context)), context);

/** For a failover whose step `verify` has ended without an answer. */
export function doubtUncheckedLeaders(context: StepContext): void {
  const point = context.cache.point.opened;
  const behind = point === undefined ? [] : restoredBehind({ ...context, point });
  const doubt = `The member on ${firstFew(behind, 3)} may lack the last writes, and it could not be checked whether it is now the primary`;
  recordDoubts(behind.length === 0 ? [] : [doubt], context);
}
