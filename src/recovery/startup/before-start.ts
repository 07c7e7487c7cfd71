/**
 * Prepares a clustered database while none of its members runs. Each call does the next step, and the decision is
 * recorded on a PVC before any file is changed, so it resumes anywhere.
 *
 *   placeholders run ─► read the files ─► record the seed ─► change the files ─► hold back late members ─► placeholders end
 */

import { z } from 'zod';
import { parseJson } from '../../api/fields.ts';
import { type KubeObject, objectKey } from '../../api/object.ts';
import { START_ANNOTATION_PREFIX } from '../../api/ownership.ts';
import { millis, minutes, seconds } from '../../domain/base/time.ts';
import {
  chooseSeed,
  claimsOf,
  expectedPods,
  type KnownDatabases,
  lateMembers,
  type Member,
  membersIn,
} from '../../domain/data/startup/members.ts';
import {
  heldBy,
  isPlaceholder,
  orderingPod,
  preparingPod,
  withAutopilotCpu,
} from '../../domain/data/startup/placeholder.ts';
import { IN_ORDER_ANNOTATION, startsInOrder } from '../../domain/data/workloads/joint-start.ts';
import { whyPodsAreUnready } from '../../domain/data/workloads/unready-pods.ts';
import { pvcPrefixes } from '../../domain/graph/infer/storage.ts';
import { hasTerminated, isScheduled } from '../../domain/objects/status.ts';
import { KubeError } from '../../system/kube/errors.ts';
import { listOf, MAX_PARALLEL_REQUESTS } from '../../system/kube/requests.ts';
import { EVENTS, PODS, PVCS } from '../../system/kube/resource-types.ts';
import { outcomeOf } from '../../system/request-outcome.ts';
import { inParallel } from '../../system/runtime/parallel.ts';
import { endPlaceholder, runFor, runningInstance, type StartContext, timeSince } from './context.ts';

export interface Preparation extends StartContext {
  /** Whether the PVC got its data from the recovery point that `copies` describes. */
  readonly isRestored: (pvc: KubeObject) => boolean;
  readonly isFenced?: boolean;
  /** The Pods must start now, prepared or not. */
  readonly isOverdue?: boolean;
  /** The members must not start unprepared, because the execution can fail without harm. */
  readonly isRequired?: boolean;
}

const startRecord = z.object({
  executionUid: z.string(),
  mode: z.enum(['Copy', 'Stopped']),
  seed: z.string().optional(),
  peers: z.array(z.string()),
  /** From `Prepared` on, a server may have changed the files. */
  state: z.enum(['Decided', 'Prepared', 'Skipped']),
});
type StartRecord = z.infer<typeof startRecord>;

/** The members of one StatefulSet and profile, as they are now. */
interface Group {
  readonly set: KubeObject;
  readonly first: Member;
  readonly members: readonly Member[];
  /** The first member's PVC, which has the record. */
  readonly pvc: KubeObject;
  readonly placeholders: readonly KubeObject[];
}

/** `isFailure`: waiting alone does not help. */
interface Wait {
  readonly message: string;
  readonly isFailure?: true;
}

/** An unprepared database may still work, and its health check will tell. One that never starts does not. */
const RETRY_TIME = seconds(30);
const MAX_ANSWER = 200;

const hasScript = ({ profile, copy }: Member): boolean =>
  (profile.beforeStart ?? '') !== '' && copy?.hasNoShell !== true;

export function clustersIn(set: KubeObject, known: KnownDatabases): readonly (readonly Member[])[] {
  if (pvcPrefixes(set).length === 0) return [];
  return [...Map.groupBy(membersIn(expectedPods(set), known), ({ profile }) => profile).values()].filter(
    (members) =>
      members.length > 1 && members.every((one) => hasScript(one) || one.profile.startFirst !== undefined),
  );
}

export interface Unprepared {
  readonly kind: 'waiting' | 'failed';
  readonly message: string;
}

/** @returns undefined once the StatefulSet's Pods may be created. @throws KubeError */
export async function prepareMembers(
  set: KubeObject,
  context: Preparation,
  signal: AbortSignal,
): Promise<Unprepared | undefined> {
  for (const members of clustersIn(set, context)) {
    const unprepared = await prepareCluster(set, members, context, signal);
    if (unprepared !== undefined)
      return { ...unprepared, message: `${objectKey(set)}: ${unprepared.message}` };
  }
  return undefined;
}

async function prepareCluster(
  set: KubeObject,
  expected: readonly Member[],
  context: Preparation,
  signal: AbortSignal,
): Promise<Unprepared | undefined> {
  const { cluster, executionUid } = context;
  const { namespace = '' } = set.metadata;
  const pods = await listOf(cluster, PODS, { namespace }, signal);
  const pvcs = new Map(
    (await listOf(cluster, PVCS, { namespace }, signal)).map((one) => [objectKey(one), one]),
  );
  const members = expected.filter(({ pod }) => claimsOf(pod).every((claim) => pvcs.has(claim)));
  const [first] = members;
  const pvc = first && pvcs.get(first.claim);
  if (first === undefined || pvc === undefined) return undefined;
  const names = new Set(expected.map(({ name }) => name));
  const placeholders = pods.filter((pod) => heldBy(pod).some((name) => names.has(name)));
  const group = { set, first, members, pvc, placeholders };
  const stored = startRecord.safeParse(parseJson(pvc.metadata.annotations?.[annotationOf(group)] ?? '')).data;
  const isUntouched =
    (pvc.metadata.annotations?.[annotationOf(group)] === undefined || stored?.state === 'Decided') &&
    stored?.mode !== 'Stopped';
  const isCopy =
    isUntouched &&
    members.some(({ copy }) => copy?.isLive === true) &&
    members.flatMap(({ claim }) => pvcs.get(claim) ?? []).every(context.isRestored);
  const record = stored?.executionUid === executionUid || isCopy ? stored : undefined;
  const skip = async (cause: string | undefined): Promise<undefined> => {
    if (cause !== undefined)
      context.warn(
        `${objectKey(set)} started without the preparation of the ${first.profile.name} profile: ${cause}. Check that its members have formed one cluster, with each other only`,
      );
    await save(group, { executionUid, mode: 'Stopped', peers: [], state: 'Skipped' }, context, signal);
    for (const pod of placeholders) await endPlaceholder(pod, cluster, signal);
  };
  if (record?.state === 'Skipped') return skip(undefined);
  const isInUse = pods.some(
    (pod) =>
      !isPlaceholder(pod) &&
      isScheduled(pod) &&
      (names.has(pod.metadata.name) || members.some(({ claim }) => claimsOf(pod).includes(claim))),
  );
  if (isInUse && record?.state === 'Prepared') return undefined;
  if (isInUse) return skip(isCopy ? 'a Pod was already using its PVCs' : undefined);
  const outcome = await outcomeOf(advance(group, record, isCopy, context, signal), signal);
  if (outcome.kind === 'unknown') throw outcome.error;
  const wait: Wait | undefined =
    outcome.kind === 'done' ? outcome.value : { message: outcome.error.message, isFailure: true };
  if (wait === undefined) return undefined;
  // A refusal before a slow image pull must not use up the retries of a script.
  const stage = placeholders.some((pod) => runningInstance(pod, first.container)) ? 'running' : 'starting';
  const hasFailed =
    wait.isFailure === true && timeSince(`failing ${stage} ${first.claim}`, context) >= RETRY_TIME;
  if (!hasFailed && context.isOverdue !== true) return { kind: 'waiting', message: wait.message };
  if (context.isRequired !== true) return skip(wait.message);
  for (const pod of placeholders) await endPlaceholder(pod, cluster, signal);
  return {
    kind: 'failed',
    message: `its members were not started, because they could not be prepared: ${wait.message}. Fix the cause. To do without the preparation, set beforeStart: '' in spec.replication.databases.profiles[${first.profile.name}] and annotate the StatefulSet with ${IN_ORDER_ANNOTATION}=true`,
  };
}

const annotationOf = ({ first }: Group): string => `${START_ANNOTATION_PREFIX}${first.profile.name}`;

async function save(
  group: Group,
  record: StartRecord,
  { cluster }: Preparation,
  signal: AbortSignal,
): Promise<void> {
  const { metadata } = group.pvc;
  const annotations = { [annotationOf(group)]: JSON.stringify(record) };
  await cluster.mergePatch(PVCS, metadata, { metadata: { uid: metadata.uid, annotations } }, signal);
}

async function advance(
  group: Group,
  found: StartRecord | undefined,
  isCopy: boolean,
  context: Preparation,
  signal: AbortSignal,
): Promise<Wait | undefined> {
  const { set, members, pvc, placeholders, first } = group;
  const { cluster, executionUid, stepTimeout, isFenced = false } = context;
  const lifetime = first.profile.manualStep ? millis(stepTimeout + minutes(30)) : stepTimeout;
  const settings = { executionUid, lifetime, isFenced, pvc };
  const wanted = new Map(
    members.every(hasScript) ? members.map((one) => [one, preparingPod(one, settings)]) : [],
  );
  const record =
    found?.state === 'Prepared'
      ? found
      : await prepareFiles(group, { wanted, found, isCopy }, context, signal);
  if ('message' in record) return record;
  const seed = members.find(({ name }) => name === record.seed);
  const needsAll = record.peers.some((line) => line.endsWith(' together'));
  const late = seed === undefined || needsAll || startsInOrder(set) ? [] : lateMembers(members, seed);
  const order = seed === undefined || late.length === 0 ? undefined : orderingPod(seed, late, settings);
  const wait =
    order &&
    ((await checkRelease(order, context, signal)) ??
      (await ensure(order, isScheduled, group, context, signal)));
  if (wait !== undefined) return wait;
  // Until they have ended, they use the quota and can be found through a headless Service.
  const spent = placeholders.filter(
    (pod) => pod.metadata.name !== order?.metadata.name && !hasTerminated(pod),
  );
  for (const pod of spent) await endPlaceholder(pod, cluster, signal);
  const ending = spent.find(isScheduled);
  return ending && { message: `waiting for Pod ${ending.metadata.name} to terminate` };
}

/** A held member that may not be deleted could stay Pending for longer than its step waits. */
async function checkRelease(
  { metadata }: KubeObject,
  { cluster }: Preparation,
  signal: AbortSignal,
): Promise<Wait | undefined> {
  const outcome = await outcomeOf(cluster.remove(PODS, metadata, signal, { dryRun: true }), signal);
  if (outcome.kind === 'done') return undefined;
  if (outcome.error.code !== 'Forbidden') throw outcome.error;
  return {
    message: `${outcome.error.message}: upgrade the chart in ${cluster.name} with hooks.enabled=true`,
    isFailure: true,
  };
}

async function ensure(
  wanted: KubeObject,
  isUsable: (pod: KubeObject) => boolean,
  { placeholders }: Group,
  { cluster }: Preparation,
  signal: AbortSignal,
): Promise<Wait | undefined> {
  const { namespace = '', name } = wanted.metadata;
  const pod = placeholders.find(({ metadata }) => metadata.name === name);
  if (pod === undefined) {
    await cluster.create(wanted, signal).catch((error: unknown) => {
      if (!(error instanceof KubeError) || error.denial !== 'admission') throw error;
      return cluster.create(withAutopilotCpu(wanted), signal);
    });
    return { message: `starting Pod ${name}` };
  }
  if (isUsable(pod)) return undefined;
  const events = await listOf(cluster, EVENTS, { namespace, fieldSelector: 'type=Warning' }, signal);
  const message = whyPodsAreUnready(pod, [], events) ?? `Pod ${name} has ended`;
  if (!hasTerminated(pod)) return { message };
  await endPlaceholder(pod, cluster, signal);
  return { message, isFailure: true };
}

interface FileWork {
  /** The placeholder of each member. Empty if the profile has no script to run. */
  readonly wanted: ReadonlyMap<Member, KubeObject>;
  readonly found: StartRecord | undefined;
  readonly isCopy: boolean;
}

async function prepareFiles(
  group: Group,
  { wanted, found, isCopy }: FileWork,
  context: Preparation,
  signal: AbortSignal,
): Promise<StartRecord | Wait> {
  const { members, placeholders } = group;
  const { cluster, copies, executionUid } = context;
  // Those of an earlier execution may have the volumes attached to other nodes.
  const names = new Set([...wanted.values()].map(({ metadata }) => metadata.name));
  for (const pod of placeholders.filter((one) => !names.has(one.metadata.name) && !hasTerminated(one)))
    await endPlaceholder(pod, cluster, signal);
  const waits = await inParallel([...wanted], MAX_PARALLEL_REQUESTS, ([{ container }, pod]) =>
    ensure(pod, (live) => runningInstance(live, container) !== undefined, group, context, signal),
  );
  const wait = waits.find((one) => one?.isFailure) ?? waits.find((one) => one !== undefined);
  if (wait !== undefined) return wait;
  const mode = found?.mode ?? (isCopy ? 'Copy' : 'Stopped');
  const run = async (
    which: readonly Member[],
    seed: 'ask' | 'yes' | 'no' | 'unknown',
    peers: readonly string[] = [],
  ): Promise<Wait | (readonly string[])[]> => {
    const results = await inParallel(which, MAX_PARALLEL_REQUESTS, async (member) => {
      const target = wanted.get(member)?.metadata.name;
      return target === undefined
        ? undefined
        : runFor(member, { script: 'beforeStart', target, mode, seed, peers }, context, signal);
    });
    const [problem] = results.flatMap((one) =>
      one === undefined || one.kind === 'printed' ? [] : one.problem,
    );
    return problem === undefined
      ? results.map((one) => one?.lines ?? [])
      : { message: `script beforeStart: ${problem}`, isFailure: true };
  };
  const answers = found === undefined ? await run(members, 'ask') : [];
  if ('message' in answers) return answers;
  const record: StartRecord = found ?? {
    executionUid,
    mode,
    seed: chooseSeed(members, { answers, isCopy, copies })?.name,
    peers: members.map(({ name }, index) => `${name} ${answers[index]?.at(-1)?.slice(0, MAX_ANSWER) ?? ''}`),
    state: 'Decided',
  };
  if (found === undefined && wanted.size > 0) await save(group, record, context, signal);
  // The seed comes last, so that it cannot found a cluster with members that still have their own history.
  const seeds = members.filter(({ name }) => name === record.seed);
  const others = await run(
    members.filter((one) => !seeds.includes(one)),
    seeds.length === 0 ? 'unknown' : 'no',
    record.peers,
  );
  const result = 'message' in others ? others : await run(seeds, 'yes', record.peers);
  if ('message' in result) return result;
  const prepared = { ...record, executionUid, state: 'Prepared' } as const;
  await save(group, prepared, context, signal);
  return prepared;
}
