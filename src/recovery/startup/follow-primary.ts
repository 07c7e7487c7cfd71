/**
 * Joins the members of a database that each start as a primary, as soon as two of them run. Their operator may wait
 * for all of them and then elect any, while its Services send writes to each. No member is changed while it is the
 * only primary, so a database that keeps its roles is left alone.
 */
import { arrayAt, textAt } from '../../api/fields.ts';
import { type KubeObject, mainOwnerOf } from '../../api/object.ts';
import { parseHealth } from '../../domain/data/databases/health.ts';
import { rankPrimaries } from '../../domain/data/databases/leader.ts';
import { expectedPods, type Member, membersIn } from '../../domain/data/startup/members.ts';
import { listOf, MAX_PARALLEL_REQUESTS } from '../../system/kube/requests.ts';
import { PODS } from '../../system/kube/resource-types.ts';
import { inParallel } from '../../system/runtime/parallel.ts';
import { isUntouched, runFor, runningInstance, type StartContext } from './context.ts';

export const canFollow = ({ profile }: Member): boolean => (profile.follow ?? '') !== '';

/** Idempotent. The step `verify` reports members that stay apart. @throws KubeError */
export async function followPrimary(
  set: KubeObject,
  context: StartContext,
  signal: AbortSignal,
): Promise<void> {
  // Any other member may be empty, or have data of its own. A disconnected replica names no cluster.
  const expected = membersIn(expectedPods(set), context)
    .filter(canFollow)
    .filter(({ copy }) => copy?.cluster !== undefined || copy?.role === 'replica');
  const clusters = new Set(expected.flatMap(({ copy }) => copy?.cluster ?? []));
  // Members that were apart in the source may be shards.
  if (expected.length < 2 || clusters.size !== 1 || context.onLostWrites === undefined) return;
  const pods = await listOf(context.cluster, PODS, { namespace: set.metadata.namespace ?? '' }, signal);
  const running = expected.flatMap((member) => {
    const pod = pods.find(({ metadata }) => metadata.name === member.name);
    const instance = pod && runningInstance(pod, member.container);
    return pod === undefined || instance === undefined ? [] : { ...member, pod, instance };
  });
  const event = `joined ${running.map(({ instance }) => instance).join()}`;
  if (running.length < 2 || context.memory.has(event) || running.some(({ pod }) => isUntouched(pod, context)))
    return;
  const members = await inParallel(running, MAX_PARALLEL_REQUESTS, async (member) => {
    const result = await runFor(member, { script: 'health', mode: 'Stopped' }, context, signal);
    const status = arrayAt(member.pod, 'status', 'containerStatuses').find(
      (one) => textAt(one, 'name') === member.container,
    );
    return {
      ...member,
      health: parseHealth(result?.lines ?? [], result?.kind === 'printed'),
      isBehind: member.copy?.isBehind ?? member.copy?.isHealthy !== true,
      isExpected: member.copy?.role === 'primary' && mainOwnerOf(set) === undefined,
      startedAt: textAt(status, 'state', 'running', 'startedAt') ?? '',
    };
  });
  const [leader, ...rivals] = rankPrimaries(members);
  const address = textAt(leader?.pod, 'status', 'podIP');
  if (leader === undefined || address === undefined) return;
  let isJoined = members.every(({ health }) => health.role !== undefined);
  for (const rival of rivals) {
    const peers = [`${leader.name} ${address}`];
    const result = await runFor(rival, { script: 'follow', mode: 'Stopped', peers }, context, signal);
    isJoined &&= result?.kind === 'printed';
    if (result?.lines.includes('discarded'))
      context.onLostWrites(
        `Pod ${rival.name} in ${set.metadata.namespace} started as a second primary, and accepted writes until it became a replica of ${leader.name}. Those writes are lost`,
      );
  }
  if (isJoined) context.memory.set(event, context.clock.tick());
}
