/** Attends to what a restore step waits for: watches it, starts the Pods that it holds back, and explains the wait. */
import { type KubeObject, objectKey } from '../../../api/object.ts';
import { seconds } from '../../../domain/base/time.ts';
import { expectedPods, membersIn } from '../../../domain/data/startup/members.ts';
import { hasFailingProgram, whyPodsAreUnready } from '../../../domain/data/workloads/unready-pods.ts';
import { API_CLIENT_HINT, type ApiAccess } from '../../../domain/executions/dr-test/api-clients.ts';
import { WEBHOOK_KINDS } from '../../../domain/graph/infer/extension.ts';
import { kindOf } from '../../../domain/objects/kinds.ts';
import { WORKLOAD_KINDS } from '../../../domain/objects/pod-template.ts';
import { conditionOf } from '../../../domain/objects/status.ts';
import { readinessBatchTime, stepTimeoutOf } from '../../../domain/records/journal/pacing.ts';
import { isDrTestPoint } from '../../../replication/points/dr-test-point.ts';
import { startMembersTogether } from '../../../replication/restore/joint-start.ts';
import type { Cluster } from '../../../system/kube/cluster.ts';
import { keyText } from '../../../system/kube/controller/reconciler.ts';
import { listOf } from '../../../system/kube/requests.ts';
import { EVENTS, PODS } from '../../../system/kube/resource-types.ts';
import { classifyFailure } from '../../../system/request-outcome.ts';
import { stepState } from '../cache.ts';
import type { WatchRequest } from '../running/readiness-watches.ts';
import type { RestoreContext } from './in-region.ts';
import { profilesIn } from './step.ts';

/** A shorter wait is not worth listing Pods and Events for. */
const EXPLAIN_AFTER = seconds(10);

/** @returns details for the step's message. Errors are among them, because the workload may still become ready. */
export async function attendToWorkload(
  workload: KubeObject,
  { reader: { cluster }, point, age, world, deps }: RestoreContext,
  signal: AbortSignal,
): Promise<readonly string[]> {
  if (!WORKLOAD_KINDS.includes(kindOf(workload))) return [];
  const hasData = (pvc: KubeObject): boolean =>
    (point.manifest.volumes ?? []).some(
      ({ claim, strategy }) => claim === objectKey(pvc) && strategy !== 'Exclude',
    );
  const start = { hasData, spec: world.acceptedSpec, now: deps.clock.now() };
  const failure = await startMembersTogether(workload, start, cluster, signal).catch(
    failureTo('start its Pods together', signal),
  );
  const apiAccess = isDrTestPoint(point) ? point.apiClients.get(objectKey(workload)) : undefined;
  return [
    ...(typeof failure === 'string' ? [failure] : []),
    ...(await explainWait(workload, cluster, { age, world, apiAccess }, signal)),
  ];
}

const failureTo = (action: string, signal: AbortSignal) => (error: unknown) => {
  const failure = classifyFailure(error);
  if (signal.aborted || failure === undefined) throw error;
  return `cannot ${action}: ${failure.error.message}`;
};

type Wait = Pick<RestoreContext, 'age' | 'world'> & { readonly apiAccess?: ApiAccess | undefined };

/** Explains why the Pods of a workload are not ready. */
export async function explainWait(
  workload: KubeObject,
  cluster: Cluster,
  { age, world, apiAccess }: Wait,
  signal: AbortSignal,
): Promise<readonly string[]> {
  if (age < EXPLAIN_AFTER) return [];
  const { namespace = '' } = workload.metadata;
  const isOverdue = age >= stepTimeoutOf(world.plan) / 2;
  const explain = async () => {
    const pods = await listOf(cluster, PODS, { namespace }, signal);
    const warnings = await listOf(cluster, EVENTS, { namespace, fieldSelector: 'type=Warning' }, signal);
    // A confined client reaches the API server, so that is not what its init containers wait for.
    const suspects = pods.filter(
      (pod) => apiAccess === 'wide' || conditionOf(pod, 'Initialized')?.status !== 'False',
    );
    return [
      whyPodsAreUnready(workload, pods, warnings),
      apiAccess && hasFailingProgram(workload, suspects, isOverdue) ? API_CLIENT_HINT : undefined,
    ];
  };
  // Where scripts cannot run, nothing else names the manual step.
  const profiles = profilesIn({ world }).filter(({ manualStep }) => manualStep);
  const [member] = membersIn(expectedPods(workload), { profiles, copies: [] });
  return [
    member && `once it runs: ${member.profile.manualStep}`,
    await explain().catch(failureTo('read its Pods and Events', signal)),
  ]
    .flat()
    .filter((detail) => detail !== undefined);
}

export type Awaited = Pick<WatchRequest, 'seen' | 'isSettled'>;

/** A webhook is ready when its Service is, without any change to its own configuration. */
const isWatchable = (awaited: Awaited | undefined): awaited is Awaited =>
  awaited !== undefined && !WEBHOOK_KINDS.includes(kindOf(awaited.seen));

/**
 * Subscribes a restore step to the objects that it waits for.
 * The subscriptions last until the step's next run. The step is polled instead if it waits for anything that cannot
 * be watched.
 * @param unready at least one; undefined for each object that is missing, or whose data is not ready
 * @throws KubeError
 */
export async function watchUnready(
  unready: readonly (Awaited | undefined)[],
  { step, world, cache, deps, target }: RestoreContext,
  signal: AbortSignal,
): Promise<void> {
  const { readinessWatches, executions } = deps;
  if (readinessWatches === undefined || !unready.every(isWatchable)) return;
  const requests = await Promise.all(
    unready.map(async (awaited) => {
      const type = await target.typeFor(awaited.seen, signal);
      return type?.verbs.includes('watch') === true ? { ...awaited, type, cluster: target } : undefined;
    }),
  );
  if (!requests.every((request) => request !== undefined)) return;
  const onSettled = (): void =>
    executions.addAfter(keyText(world.execution), readinessBatchTime(world.steps.length));
  stepState(cache, step).watches = requests.map((request) =>
    readinessWatches.watch({ ...request, onSettled }),
  );
}
