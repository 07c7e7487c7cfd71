/**
 * Finishes the start of a workload whose containers run, ready or not: runs AfterStart hooks and the script
 * `afterStart`, and lets the members start that were held back. It gives no verdict on a database. Once the Pods are
 * ready it waits only briefly, because one broken replica must not keep the rest of the application down.
 */

import { textAt } from '../../api/fields.ts';
import { type KubeObject, objectKey } from '../../api/object.ts';
import { firstFew } from '../../domain/base/first-few.ts';
import { millis, minutes, parseDuration, seconds } from '../../domain/base/time.ts';
import { parseHealth } from '../../domain/data/databases/health.ts';
import { expectedPods, type Member, membersIn } from '../../domain/data/startup/members.ts';
import { heldBy, isPlaceholder, wasExcluded } from '../../domain/data/startup/placeholder.ts';
import { selects } from '../../domain/data/volumes/pvc-users.ts';
import { podsOfWorkload } from '../../domain/data/workloads/unready-pods.ts';
import { isReady } from '../../domain/objects/nodes.ts';
import { hasTerminated } from '../../domain/objects/status.ts';
import { runScript } from '../../replication/databases/run-script.ts';
import { execTargetIn } from '../../replication/hooks/pods.ts';
import { listOf, MAX_PARALLEL_REQUESTS } from '../../system/kube/requests.ts';
import { PODS } from '../../system/kube/resource-types.ts';
import { inParallel } from '../../system/runtime/parallel.ts';
import {
  endPlaceholder,
  isUntouched,
  removeIfAllowed,
  runFor,
  runningInstance,
  type StartContext,
  timeSince,
} from './context.ts';

export interface Unfinished {
  readonly message: string;
  /** It waits for an administrator. */
  readonly isManual?: true;
}

/** How long ready Pods may fail their health check: before the others start, and before the step continues. */
const LEAD_TIME = seconds(20);
const SETTLE_TIME = seconds(60);
const MAX_HOOK_TIME = minutes(1);

const hasScript = ({ profile }: Member): boolean => (profile.afterStart ?? '') !== '';

export function needsFinishing(workload: KubeObject, context: StartContext): boolean {
  const pods = expectedPods(workload);
  return (
    context.hooks.some((hook) => pods.some((pod) => selects(hook, pod))) ||
    membersIn(pods, context).some(
      (one) => hasScript(one) || (one.profile.startFirst !== undefined && pods.length > 1),
    )
  );
}

/** It sends no request for a workload without hooks and databases. @throws KubeError */
export async function finishStart(
  workload: KubeObject,
  context: StartContext,
  signal: AbortSignal,
): Promise<readonly Unfinished[]> {
  if (!needsFinishing(workload, context)) return [];
  const expected = membersIn(expectedPods(workload), context);
  const { namespace = '' } = workload.metadata;
  const listed = await listOf(context.cluster, PODS, { namespace }, signal);
  const requeued = await requeueMembers(workload, listed, context, signal);
  if (requeued.length > 0) return [{ message: `starting ${firstFew(requeued, 3)}` }];
  const all = listed.filter((pod) => !hasTerminated(pod) && pod.metadata.deletionTimestamp === undefined);
  const servers = all.filter((pod) => !isPlaceholder(pod));
  const pods = servers.filter((pod) =>
    podsOfWorkload(workload, [pod]).some(({ metadata }) => metadata.name === pod.metadata.name),
  );
  const hooks = await runStartHooks(pods, context, signal);
  const holders = all.filter((pod) => expected.some(({ name }) => heldBy(pod).includes(name)));
  const members = membersIn(pods, context);
  const due = members.filter((one) => hasScript(one) || holders.length > 0);
  const states = await inParallel(due, MAX_PARALLEL_REQUESTS, async (member) => {
    const state = await finishMember(member, members, servers, context, signal);
    return state === undefined ? [] : [{ ...state, member }];
  });
  const unfinished = states.flat();
  const key = objectKey(workload);
  const manual = unfinished.filter(({ isManual }) => isManual).map(({ member }) => member);
  const held = holders.flatMap(heldBy);
  if (manual[0] !== undefined) {
    for (const event of ['started', 'leading']) context.memory.delete(`${event} ${key}`);
    const next = held.length === 0 ? '' : `; ${firstFew(held, 3)} will start afterwards`;
    const names = manual.map(({ name }) => name);
    const message = `waiting for you in Pod ${firstFew(names, 5)} (namespace ${namespace} of ${context.cluster.name}): ${manual[0].profile.manualStep}${next}`;
    return [{ message, isManual: true }, ...hooks];
  }
  if (holders.length > 0) {
    const names = expected.map(({ name }) => name).filter((name) => !held.includes(name));
    const leaders = pods.filter(
      (pod) => names.includes(pod.metadata.name) && textAt(pod, 'status', 'podIP') !== undefined,
    );
    const problem = unfinished.find(({ member }) => names.includes(member.name))?.message;
    // Raft members can be ready long before they have elected a leader.
    const areReady =
      leaders.every(isReady) && expected.every(({ profile }) => profile.startFirst !== 'Quorum');
    const isDue =
      leaders.length === new Set(names).size && areLateMembersDue(key, areReady, problem, context);
    if (isDue) for (const pod of holders) await endPlaceholder(pod, context.cluster, signal);
    const cause = problem === undefined ? '' : `: ${problem}`;
    const message = `${firstFew(held, 3)} will start after ${firstFew(names, 3)}, so that the newest copy leads${cause}`;
    return [{ message }, ...hooks];
  }
  const awaited = unfinished.filter(({ member }) => member.copy?.isHealthy !== false && isReady(member.pod));
  if (awaited.length === 0) return hooks;
  // Members that start in order become ready one by one, and each of them extends the wait.
  const waited = timeSince(`ready ${key} ${pods.filter(isReady).length}`, context);
  if (waited < Math.min(SETTLE_TIME, context.stepTimeout / 4)) return [...awaited.slice(0, 1), ...hooks];
  for (const { message } of awaited.slice(0, 1)) context.onGiveUp?.(`${key}: ${message}`);
  return hooks;
}

function areLateMembersDue(
  key: string,
  areReady: boolean,
  problem: string | undefined,
  context: StartContext,
): boolean {
  if (problem === undefined || (areReady && timeSince(`leading ${key}`, context) >= LEAD_TIME)) return true;
  if (timeSince(`started ${key}`, context) < context.stepTimeout / 2) return false;
  context.warn(
    `${key}: the newest copy was not healthy in time, so the other members started too. Check that all have the same data. Cause: ${problem}`,
  );
  return true;
}

const linesOf = (peers: readonly Member[], { profile }: Member): readonly string[] => [
  ...new Set(
    peers
      .filter((one) => one.profile === profile && runningInstance(one.pod, one.container) !== undefined)
      .map(({ name, pod }) => `${name} ${textAt(pod, 'status', 'podIP') ?? ''}`),
  ),
];

/**
 * Finds the members of the same cluster that have no record, as in a rollback or beside a restore of one shard, by the
 * cluster that their `health` prints. It does so even while the cluster is down.
 */
async function unrecordedPeers(
  member: Member,
  cluster: string,
  pods: readonly KubeObject[],
  context: StartContext,
  signal: AbortSignal,
): Promise<readonly Member[]> {
  const { memory, clock } = context;
  const candidates = pods
    .flatMap((pod) => membersIn([pod], context))
    .filter(({ profile, copy }) => profile === member.profile && copy?.cluster === undefined);
  const found = await inParallel(candidates, MAX_PARALLEL_REQUESTS, async (other) => {
    const instance = runningInstance(other.pod, other.container);
    if (instance === undefined) return [];
    if (!memory.has(`identified ${instance}`)) {
      const health = await runFor(other, { script: 'health', mode: 'Stopped' }, context, signal);
      const { cluster: own } = parseHealth(health?.lines ?? [], false);
      if (own !== undefined)
        for (const event of ['identified', `in ${own}`]) memory.set(`${event} ${instance}`, clock.tick());
    }
    return memory.has(`in ${cluster} ${instance}`) ? [other] : [];
  });
  return found.flat();
}

/** Peers come only from the member's namespace in this region, so a script cannot introduce a copy to production. */
async function finishMember(
  member: Member,
  siblings: readonly Member[],
  servers: readonly KubeObject[],
  context: StartContext,
  signal: AbortSignal,
): Promise<Unfinished | undefined> {
  const { name, pod, container, profile, copy } = member;
  if (isUntouched(pod, context)) return undefined;
  const instance = runningInstance(pod, container);
  if (instance === undefined) return { message: `container ${container} of Pod ${name} is not running` };
  const recorded = membersIn(servers, context).filter(
    (other) => copy?.cluster !== undefined && other.copy?.cluster === copy.cluster,
  );
  const known = [...siblings, ...recorded];
  const event = `finished ${profile.name} ${instance} ${linesOf(known, member).join()}`;
  if (context.memory.has(event)) return undefined;
  const mode = copy?.isLive === true ? 'Copy' : 'Stopped';
  const health = await runFor(member, { script: 'health', mode }, context, signal);
  // Waiting would only delay the application.
  if (health?.kind === 'failed' && health.notRun === 'refused')
    context.warn(`the ${profile.name} profile could not finish the start of Pod ${name}: ${health.problem}`);
  else if (health?.kind !== 'printed') {
    const { cluster } = parseHealth(health?.lines ?? [], false);
    const others = servers.filter((one) => !known.some((peer) => peer.pod === one));
    const found =
      cluster !== undefined && hasScript(member)
        ? await unrecordedPeers(member, cluster, others, context, signal)
        : [];
    const peers = linesOf([...known, ...found], member);
    const result = await runFor(member, { script: 'afterStart', mode, peers }, context, signal);
    if (profile.manualStep && result?.lines.includes('manual'))
      return { message: profile.manualStep, isManual: true };
    if (result !== undefined && result.kind !== 'printed')
      return { message: `script afterStart: ${result.problem}` };
    if (health !== undefined) return { message: `script health: ${health.problem}` };
    if (!isReady(pod)) return { message: `Pod ${name} is not ready` };
  }
  context.memory.set(event, context.clock.tick());
  return undefined;
}

/** A hook is repeated until it succeeds, because the server may not listen yet, and again if its container restarts. */
export async function runStartHooks(
  pods: readonly KubeObject[],
  context: StartContext,
  signal: AbortSignal,
): Promise<readonly Unfinished[]> {
  const { hooks, memory, clock, cluster } = context;
  const results = await inParallel(pods, MAX_PARALLEL_REQUESTS, async (pod) => {
    for (const { name, command = [], container, timeout, onFailure } of hooks.filter((hook) =>
      selects(hook, pod),
    )) {
      const target = execTargetIn(pod, container);
      const instance = target === undefined ? pod.metadata.uid : runningInstance(pod, target.container);
      if (instance === undefined || isUntouched(pod, context)) return [];
      const event = `hook ${name} ${instance}`;
      if (memory.has(event)) continue;
      const request = {
        command,
        timeout: millis(Math.min(parseDuration(timeout) ?? MAX_HOOK_TIME, MAX_HOOK_TIME)),
      };
      const result = target && (await runScript(target, request, cluster, signal));
      if (result?.kind !== 'printed') {
        const message = `hook ${name}: ${result?.problem ?? `Pod ${pod.metadata.name} has no container ${container}: correct the hook`}`;
        if (onFailure === 'Fail') return [{ message }];
        if (!isReady(pod)) continue;
        context.warn(message);
      }
      memory.set(event, clock.tick());
    }
    return [];
  });
  return results.flat();
}

/**
 * Deletes the unscheduled members whose placeholder has ended, so that their StatefulSet recreates them. Schedulers with
 * queueing hints, such as 1.34, ignore the end of another Pod's anti-affinity, and try again only after five minutes.
 * @returns their names
 */
async function requeueMembers(
  set: KubeObject,
  pods: readonly KubeObject[],
  { cluster, memory, clock }: StartContext,
  signal: AbortSignal,
): Promise<readonly string[]> {
  const held = new Set(pods.filter((pod) => !hasTerminated(pod)).flatMap(heldBy));
  const names = new Set(
    set.kind === 'StatefulSet' ? expectedPods(set).map(({ metadata }) => metadata.name) : [],
  );
  const requeued: string[] = [];
  for (const pod of pods.filter(wasExcluded)) {
    const [{ name }, event] = [pod.metadata, `requeued ${objectKey(pod)}`];
    if (!names.has(name) || held.has(name) || memory.has(event)) continue;
    if (await removeIfAllowed(pod, cluster, signal)) requeued.push(name);
    memory.set(event, clock.tick());
  }
  return requeued;
}

/** Lets all members start at once, for a step that cannot wait any longer. @throws KubeError */
export async function releaseMembers(
  set: KubeObject,
  context: StartContext,
  signal: AbortSignal,
): Promise<void> {
  const { cluster } = context;
  const list = () => listOf(cluster, PODS, { namespace: set.metadata.namespace ?? '' }, signal);
  const names = new Set(expectedPods(set).map(({ metadata }) => metadata.name));
  for (const pod of await list())
    if (heldBy(pod).some((name) => names.has(name))) await endPlaceholder(pod, cluster, signal);
  await requeueMembers(set, await list(), context, signal);
}
