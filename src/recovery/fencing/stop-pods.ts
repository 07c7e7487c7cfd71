/**
 * Stops a scenario's Pods in a way that lets them start again. Most have a controller that recreates them. A Job
 * would count a deleted Pod as failed, so it is suspended. A Pod without a controller is parked in a PodTemplate.
 */

import { at, definedFields, fieldsAt, numberAt, textAt } from '../../api/fields.ts';
import { controllerOf, type KubeObject } from '../../api/object.ts';
import {
  boundedName,
  PARKED_ANNOTATION,
  RECOVERY_POINT_ANNOTATION,
  UNFENCED_ANNOTATION,
  WAS_RUNNING_ANNOTATION,
} from '../../api/ownership.ts';
import type { Placement, Side } from '../../api/v1alpha1/placement.ts';
import { counted, firstFew } from '../../domain/base/first-few.ts';
import { fromRfc3339, type Millis, seconds, toRfc3339 } from '../../domain/base/time.ts';
import { belongsTo, type FencedSide } from '../../domain/executions/fencing/pod-membership.ts';
import {
  readsSkipLabel,
  SKIP_HOOK_LABEL,
  shortenedGracePeriod,
} from '../../domain/executions/fencing/stop-hooks.ts';
import { controllerNamed, KUBEVIRT_GROUP, runStrategyOf, VMI } from '../../domain/objects/kubevirt/kinds.ts';
import { hasTerminated } from '../../domain/objects/status.ts';
import { choicesOf, markChoices, withChoices } from '../../replication/objects/choices.ts';
import { normalize } from '../../replication/objects/normalize.ts';
import { offerChoices } from '../../replication/restore/offer-choices.ts';
import type { Cluster } from '../../system/kube/cluster.ts';
import { KubeError } from '../../system/kube/errors.ts';
import {
  createIfAbsent,
  listIn,
  MAX_PARALLEL_REQUESTS,
  removeExactly,
  typeOf,
} from '../../system/kube/requests.ts';
import { JOBS, POD_CONTROLLERS, POD_TEMPLATES, PODS } from '../../system/kube/resource-types.ts';
import { startVm } from '../../system/kube/start-vm.ts';
import { orError } from '../../system/runtime/deadline.ts';
import { inParallel } from '../../system/runtime/parallel.ts';
import { parkWebhooks, unparkWebhooks, webhookConfigurations } from './fail-open-webhooks.ts';
import { isIsolated } from './isolate-pods.ts';

// When its Pod is deleted, a KubeVirt VM shuts down, and only `runStrategy: Always` starts it again. The others are
// marked before, and started when their Pods may run again.

/** `typeFor` would send a request to every cluster that has no KubeVirt. */
const typeIn = (cluster: Cluster, kind: string, signal: AbortSignal) =>
  typeOf(cluster, { group: KUBEVIRT_GROUP, kind }, signal);

const isLauncherOf = (pod: KubeObject, { metadata }: KubeObject): boolean =>
  pod.metadata.deletionTimestamp === undefined &&
  pod.metadata.namespace === metadata.namespace &&
  controllerNamed(pod, VMI) === metadata.name;

const markPatch = (value: string | null) => ({
  metadata: { annotations: { [WAS_RUNNING_ANNOTATION]: value } },
});
const markOf = ({ metadata }: KubeObject): string | undefined =>
  metadata.annotations?.[WAS_RUNNING_ANNOTATION];

/** @param pods those that are about to be deleted. @throws KubeError */
async function markRunningVms(
  cluster: Cluster,
  side: Side,
  pods: readonly KubeObject[],
  signal: AbortSignal,
): Promise<void> {
  const launchers = pods.filter((pod) => controllerNamed(pod, VMI) !== undefined);
  const type = launchers.length === 0 ? undefined : await typeIn(cluster, 'VirtualMachine', signal);
  if (type === undefined) return;
  const running = (await listIn(cluster, type, side, signal)).filter(
    (vm) =>
      !['Always', 'Halted'].includes(runStrategyOf(vm)) && launchers.some((pod) => isLauncherOf(pod, vm)),
  );
  await inParallel(running, MAX_PARALLEL_REQUESTS, ({ metadata }) =>
    cluster.mergePatch(type, metadata, markPatch(String(metadata.generation)), signal),
  );
}

/** @returns false while one of them is still shutting down. @throws KubeError */
async function restartVms(cluster: Cluster, side: Side, signal: AbortSignal): Promise<boolean> {
  const type = await typeIn(cluster, 'VirtualMachine', signal);
  const instances = type && (await typeIn(cluster, 'VirtualMachineInstance', signal));
  if (type === undefined || instances === undefined) return true;
  const isOwn = belongsTo(side);
  const marked = (await listIn(cluster, type, side, signal))
    .filter((vm) => markOf(vm) !== undefined)
    // A PVC restore names the owner of the Pod, which is the instance.
    .filter((vm) => [vm, { ...vm, kind: instances.kind }].some(isOwn));
  const pods =
    marked.length === 0
      ? []
      : (await listIn(cluster, PODS, side, signal)).filter((pod) => !hasTerminated(pod));
  const started = await inParallel(marked, MAX_PARALLEL_REQUESTS, async (vm) => {
    // If its spec has changed since, that decides whether it runs.
    if (markOf(vm) === String(vm.metadata.generation) && !pods.some((pod) => isLauncherOf(pod, vm))) {
      const instance = await cluster.get(instances, vm.metadata, signal);
      if (instance !== undefined && !hasTerminated(instance)) return false;
      // KubeVirt refuses to start a VM that runs once, but creates its instance if there is none.
      if (runStrategyOf(vm) !== 'Once') await startVm(cluster, vm, signal);
      else if (instance !== undefined) await removeExactly(cluster, instances, instance, signal);
    }
    await cluster.mergePatch(type, vm.metadata, markPatch(null), signal);
    return true;
  });
  return started.every(Boolean);
}

export const isParked = ({ metadata }: KubeObject): boolean =>
  metadata.annotations?.[PARKED_ANNOTATION] !== undefined;

/** Returns the name of the PodTemplate in which a Pod is parked. */
export const parkedName = (pod: string): string => boundedName(`antipode-parked-${pod}`, 253);

/** Omits the isolated ones. @throws KubeError */
export async function livePods(
  cluster: Cluster,
  side: FencedSide,
  signal: AbortSignal,
): Promise<readonly KubeObject[]> {
  return (await listIn(cluster, PODS, side, signal))
    .filter(belongsTo(side))
    .filter((pod) => !hasTerminated(pod) && !isIsolated(pod));
}

/** Includes each Pod's node, because a Pod on a lost node terminates only when the node returns or is deleted. */
export function describeTerminating(pods: readonly KubeObject[]): string {
  const named = pods.map(
    (pod) =>
      `${pod.metadata.namespace}/${pod.metadata.name} on ${textAt(pod, 'spec', 'nodeName') ?? 'no node'}`,
  );
  return `waiting for ${counted(pods.length, 'Pod')} to terminate: ${firstFew(named, 3)}`;
}

/** Deletes Pods gracefully, never by force, so that a deleted Pod is known to have stopped. @throws KubeError */
export async function terminatePods(
  cluster: Cluster,
  side: Side,
  pods: readonly KubeObject[],
  signal: AbortSignal,
  stepTimeout?: Millis,
): Promise<void> {
  await parkWebhooks(cluster, side, pods, signal);
  try {
    await markRunningVms(cluster, side, pods, signal);
  } finally {
    // KubeVirt's webhook may be down in a region that has just returned. That must not keep Pods running.
    await deletePods(cluster, side, pods, signal, stepTimeout);
  }
}

async function deletePods(
  cluster: Cluster,
  side: Side,
  pods: readonly KubeObject[],
  signal: AbortSignal,
  stepTimeout?: Millis,
): Promise<void> {
  const controllerUids = new Set(pods.map((pod) => controllerOf(pod)?.uid));
  const jobs = (await listIn(cluster, JOBS, side, signal)).filter(({ metadata }) =>
    controllerUids.has(metadata.uid),
  );
  const running = jobs.filter((job) => at(job, 'spec', 'suspend') !== true);
  await inParallel(running, MAX_PARALLEL_REQUESTS, (job) => suspend(cluster, job, true, signal));
  await inParallel(pods, MAX_PARALLEL_REQUESTS, async (pod) => {
    const controller = controllerOf(pod);
    const { uid, deletionTimestamp } = pod.metadata;
    const gracePeriodSeconds = shortenedGracePeriod(pod, stepTimeout);
    if (deletionTimestamp === undefined) {
      if (jobs.some(({ metadata }) => metadata.uid === controller?.uid)) return;
      if (readsSkipLabel(pod) && !(await skipStopHook(cluster, pod, signal))) return;
      if (controller === undefined) await createIfAbsent(parked(pod), cluster, signal);
    } else if (gracePeriodSeconds === undefined) return;
    await cluster.remove(PODS, pod.metadata, signal, definedFields({ uid, gracePeriodSeconds }));
  });
}

/** When the Pod got the label that ends its stop hook, by its API server's clock. */
const HOOK_SKIPPED_ANNOTATION = 'antipode.dev/stop-hook-skipped-at';
/** The kubelet needs a moment to write a label to the Pod's volume. */
const LABEL_DELAY = seconds(3);

/** @returns whether the Pod may be deleted now. A rejected label never keeps it running. @throws KubeError */
async function skipStopHook(
  cluster: Cluster,
  { metadata }: KubeObject,
  signal: AbortSignal,
): Promise<boolean> {
  const now = await cluster.time(signal);
  const since = fromRfc3339(metadata.annotations?.[HOOK_SKIPPED_ANNOTATION] ?? '');
  if (since !== undefined) return now === undefined || Math.abs(now - since) >= LABEL_DELAY;
  const annotations = now && { [HOOK_SKIPPED_ANNOTATION]: toRfc3339(now) };
  const patch = { metadata: { labels: { [SKIP_HOOK_LABEL]: 'true' }, annotations } };
  const patched = await orError(cluster.mergePatch(PODS, metadata, patch, signal), KubeError);
  if (patched instanceof KubeError && patched.status === undefined) throw patched;
  return patched instanceof KubeError || now === undefined;
}

function suspend(cluster: Cluster, { metadata }: KubeObject, isSuspended: boolean, signal: AbortSignal) {
  const annotations = { [PARKED_ANNOTATION]: isSuspended ? metadata.name : null };
  return cluster.mergePatch(
    JOBS,
    metadata,
    { metadata: { annotations }, spec: { suspend: isSuspended } },
    signal,
  );
}

/** The template keeps the Pod's labels, so that the scenario selects it in the Pod's place. */
export function parked(pod: KubeObject): KubeObject {
  const { metadata, spec } = normalize(pod);
  const { name, namespace = '', labels = {} } = pod.metadata;
  return {
    apiVersion: 'v1',
    kind: 'PodTemplate',
    metadata: { name: parkedName(name), namespace, labels, annotations: { [PARKED_ANNOTATION]: name } },
    template: {
      metadata: { labels, annotations: metadata.annotations },
      spec: { ...fieldsAt(spec), ...choicesOf(pod) },
    },
  };
}

export function podIn(template: KubeObject): KubeObject {
  const { namespace = '', labels = {}, annotations } = template.metadata;
  const name = annotations?.[PARKED_ANNOTATION] ?? '';
  const metadata = { ...fieldsAt(template, 'template', 'metadata'), namespace, name, labels };
  return { apiVersion: 'v1', kind: 'Pod', metadata, spec: at(template, 'template', 'spec') };
}

/** Resumes a parked Job, Pod or webhook, wherever it was parked. @returns the running object. @throws KubeError */
export async function unpark(cluster: Cluster, object: KubeObject, signal: AbortSignal): Promise<KubeObject> {
  if (object.kind === 'Job') return suspend(cluster, object, false, signal);
  if (object.kind.endsWith('WebhookConfiguration')) return unparkWebhooks(cluster, object, signal);
  if (object.kind !== 'PodTemplate') return object;
  const pod = podIn(object);
  const isRestored = object.metadata.annotations?.[RECOVERY_POINT_ANNOTATION] !== undefined;
  const wanted = isRestored ? { ...pod, spec: withChoices(chosenPodIn(object))['spec'] } : pod;
  const create = (candidate: KubeObject): Promise<KubeObject> => cluster.create(candidate, signal);
  return (await cluster.get(PODS, pod.metadata, signal)) ?? offerChoices(cluster, wanted, create, signal);
}

/** A parked Pod has a node only if its user chose one. */
export const chosenPodIn = (template: KubeObject): KubeObject =>
  markChoices(template, podIn(template), () => true);

/**
 * Restarts all Pods in the active region after it is unfenced.
 * @returns false while a parked Pod or a VM is still terminating
 * @throws KubeError
 */
export async function wakePods(
  cluster: Cluster,
  placement: Pick<Placement, 'active' | 'epoch'>,
  signal: AbortSignal,
): Promise<boolean> {
  const isOwn = belongsTo(placement.active);
  const parkedOf = async (type: typeof JOBS) =>
    (await listIn(cluster, type, placement.active, signal)).filter(isParked);
  await nudgeControllers(cluster, placement, signal);
  await inParallel((await parkedOf(JOBS)).filter(isOwn), MAX_PARALLEL_REQUESTS, (job) =>
    unpark(cluster, job, signal),
  );
  const templates = (await parkedOf(POD_TEMPLATES)).filter((template) => isOwn(podIn(template)));
  const woken = await inParallel(templates, MAX_PARALLEL_REQUESTS, async (template) => {
    const pod = await unpark(cluster, template, signal);
    return (
      pod.metadata.deletionTimestamp === undefined && removeExactly(cluster, POD_TEMPLATES, template, signal)
    );
  });
  for (const configuration of await webhookConfigurations(cluster, placement.active, signal))
    if (isParked(configuration)) await unpark(cluster, configuration, signal);
  return (await restartVms(cluster, placement.active, signal)) && woken.every(Boolean);
}

/**
 * Annotates controllers that lack Pods. After minutes of denied requests, a controller retries only about every
 * 15 minutes, or when its object changes.
 * @throws KubeError
 */
export async function nudgeControllers(
  cluster: Cluster,
  { active, epoch }: Pick<Placement, 'active' | 'epoch'>,
  signal: AbortSignal,
): Promise<void> {
  const patch = { metadata: { annotations: { [UNFENCED_ANNOTATION]: String(epoch) } } };
  for (const type of POD_CONTROLLERS) {
    const short = (await listIn(cluster, type, active, signal)).filter(belongsTo(active)).filter(lacksPods);
    await inParallel(short, MAX_PARALLEL_REQUESTS, ({ metadata }) =>
      cluster.mergePatch(type, metadata, patch, signal),
    );
  }
}

export function lacksPods(controller: KubeObject): boolean {
  const counts = (field: string) => numberAt(controller, 'status', field);
  const wanted = numberAt(controller, 'spec', 'replicas') ?? counts('desiredNumberScheduled') ?? 0;
  return (counts('readyReplicas') ?? counts('numberReady') ?? 0) < wanted;
}
