/**
 * When its Pod is deleted, a KubeVirt VM shuts down, and only `runStrategy: Always` starts it again. The others are
 * marked before, and started when their Pods may run again.
 */
import { textAt } from '../../api/fields.ts';
import type { KubeObject } from '../../api/object.ts';
import { WAS_RUNNING_ANNOTATION } from '../../api/ownership.ts';
import type { Side } from '../../api/v1alpha1/placement.ts';
import { belongsTo } from '../../domain/executions/fencing/pod-membership.ts';
import { controllerNamed, KUBEVIRT_GROUP, runStrategyOf, VMI } from '../../domain/objects/kubevirt/kinds.ts';
import { hasTerminated } from '../../domain/objects/status.ts';
import type { Cluster } from '../../system/kube/cluster.ts';
import { listIn, MAX_PARALLEL_REQUESTS, removeExactly, typeOf } from '../../system/kube/requests.ts';
import { PODS } from '../../system/kube/resource-types.ts';
import { startVm } from '../../system/kube/start-vm.ts';
import { inParallel } from '../../system/runtime/parallel.ts';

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
export async function markRunningVms(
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
export async function restartVms(cluster: Cluster, side: Side, signal: AbortSignal): Promise<boolean> {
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
      if (
        instance !== undefined &&
        !['Succeeded', 'Failed'].includes(textAt(instance, 'status', 'phase') ?? '')
      )
        return false;
      // KubeVirt refuses to start a VM that runs once, but creates its instance if there is none.
      if (runStrategyOf(vm) !== 'Once') await startVm(cluster, vm, signal);
      else if (instance !== undefined) await removeExactly(cluster, instances, instance, signal);
    }
    await cluster.mergePatch(type, vm.metadata, markPatch(null), signal);
    return true;
  });
  return started.every(Boolean);
}
