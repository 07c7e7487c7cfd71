/**
 * Joins the members of a database that each start as a primary, as soon as two of them run. Their operator may wait
 * for all of them and then elect any, and lets its Services send writes to each. No member is changed while it is the
 * only primary, so a database that keeps its roles is left alone.
 */
import { arrayAt, textAt } from '../../api/fields.ts';
import { type KubeObject, mainOwnerOf, objectKey } from '../../api/object.ts';
import { type Millis, millis, seconds } from '../../domain/base/time.ts';
import { parseHealth } from '../../domain/data/databases/health.ts';
import { rankPrimaries } from '../../domain/data/databases/leader.ts';
import { type Member, membersToJoin } from '../../domain/data/startup/members.ts';
import { MAX_PARALLEL_REQUESTS } from '../../system/kube/requests.ts';
import { inParallel } from '../../system/runtime/parallel.ts';
import type { Unfinished } from './after-start.ts';
import {
  isUntouched,
  runFor,
  runningInstance,
  runningMembers,
  type StartContext,
  timeSince,
} from './context.ts';
import { admitClients, holdOn } from './hold-clients.ts';

/** How long clients wait for the next member. One that cannot start must not keep the database down. */
export const maxStall = ({ stepTimeout }: StartContext): Millis =>
  millis(Math.min(seconds(60), stepTimeout / 4));

/**
 * Idempotent. Admits the clients once all members have joined. The step `verify` reports members that stay apart.
 * @returns what the clients still wait for. @throws KubeError
 */
export async function followPrimary(
  set: KubeObject,
  context: StartContext,
  signal: AbortSignal,
): Promise<readonly Unfinished[]> {
  const expected = membersToJoin(set, context);
  if (expected.length === 0 || context.onLostWrites === undefined) return [];
  const running = await runningMembers(expected, context, signal);
  if (running.length === 0) return [];
  // These Pods were only restarting when the hold began.
  const isProduction = running.some(({ pod }) => isUntouched(pod, context));
  const event = `joined ${running.map(({ pod, container }) => runningInstance(pod, container)).join()}`;
  const isDue = !isProduction && running.length > 1 && !context.memory.has(event);
  if (isDue && (await join(set, running, context, signal))) context.memory.set(event, context.clock.tick());
  const hold = await holdOn(set, context, signal);
  if (hold === undefined) return [];
  const key = objectKey(set);
  const isComplete = running.length === expected.length && context.memory.has(event);
  const limit = maxStall(context);
  if (!isProduction && !isComplete && timeSince(`running ${key} ${running.length}`, context) < limit)
    return [{ message: `${key} admits clients once its ${expected.length} members have joined` }];
  await admitClients(hold, context.cluster, signal);
  return [];
}

/** @returns whether all have answered, and at most one of them is still a primary */
async function join(
  set: KubeObject,
  running: readonly Member[],
  context: StartContext,
  signal: AbortSignal,
): Promise<boolean> {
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
  let isJoined = members.every(({ health }) => health.role !== undefined);
  if (leader === undefined) return isJoined;
  if (address === undefined) return false;
  for (const rival of rivals) {
    const peers = [`${leader.name} ${address}`];
    const result = await runFor(rival, { script: 'follow', mode: 'Stopped', peers }, context, signal);
    isJoined &&= result?.kind === 'printed';
    if (result?.lines.includes('discarded'))
      context.onLostWrites?.(
        `Pod ${rival.name} in ${set.metadata.namespace} started as a second primary, and accepted writes until it became a replica of ${leader.name}. Those writes are lost`,
      );
  }
  return isJoined;
}
