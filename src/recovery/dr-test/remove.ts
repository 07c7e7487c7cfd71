/** Cleans up a DR test: its namespaces with their contents, and the data sources of its PVCs. */

import { arrayAt, at, textAt } from '../../api/fields.ts';
import type { KubeObject } from '../../api/object.ts';
import { KEPT_LABEL, ownMark, SCENARIO_LABEL, scenarioLabel } from '../../api/ownership.ts';
import { seconds } from '../../domain/base/time.ts';
import { drTestIdentity } from '../../domain/data/transforms/test-namespaces.ts';
import { isProvisioned } from '../../domain/data/volumes/folders.ts';
import { mayDelete } from '../../domain/executions/deletion/may-delete.ts';
import { DR_TEST_LABEL } from '../../domain/executions/dr-test/network-policies.ts';
import { CONTENT, GROUP_CONTENT, selectorOf } from '../../replication/volumes/kinds.ts';
import { settingsIn } from '../../replication/volumes/mover/access.ts';
import { removeStaging } from '../../replication/volumes/mover/cleanup.ts';
import { deleteVolume, discardVolumeOf } from '../../replication/volumes/persistent-volumes.ts';
import type { Cluster } from '../../system/kube/cluster.ts';
import { listOf, removeFinalizers, removeNamed } from '../../system/kube/requests.ts';
import { NAMESPACES, PERSISTENT_VOLUMES, PODS, PVCS } from '../../system/kube/resource-types.ts';
import { outcomeOf } from '../../system/request-outcome.ts';
import { inParallel } from '../../system/runtime/parallel.ts';

const PARALLEL = 16;
/** The time that an operator gets to remove its finalizer. One that ran in the namespace is already gone. */
const FINALIZER_TIME = seconds(15);
/** These wait for volumes, snapshots and load balancers, which would otherwise leak. */
const KUBERNETES_FINALIZER = /^([^/]+\.)?(kubernetes|k8s)\.io\//;

/** Lists the namespaces of one DR test, or of all if `id` is undefined. @throws KubeError */
export const listDrTestNamespaces = (
  target: Cluster,
  id: string | undefined,
  signal: AbortSignal,
): Promise<readonly KubeObject[]> =>
  listOf(
    target,
    NAMESPACES,
    { labelSelector: id === undefined ? DR_TEST_LABEL : `${DR_TEST_LABEL}=${id}` },
    signal,
  ).then((found) => found.filter((one) => ownMark(one, 'labels', DR_TEST_LABEL) !== undefined));

/**
 * Idempotent. It requests the deletions without waiting for them.
 * @returns a description of what remains and why, or undefined if nothing does
 * @throws KubeError
 */
export async function removeDrTest(
  target: Cluster,
  id: string,
  signal: AbortSignal,
): Promise<string | undefined> {
  const namespaces = await listDrTestNamespaces(target, id, signal);
  await inParallel(namespaces, PARALLEL, async ({ metadata: { name, uid, deletionTimestamp } }) => {
    if (deletionTimestamp !== undefined) return;
    const pvcs = await listOf(target, PVCS, { namespace: name }, signal);
    // The mover's volumes are older than the PVCs that they were handed to.
    await inParallel(pvcs, PARALLEL, (pvc) => discardVolumeOf(pvc, target, signal, isProvisioned));
    await target.remove(NAMESPACES, { name }, signal, uid === undefined ? {} : { uid });
  });
  // A namespace goes without this too, if slowly. The next call repeats what has failed.
  const remaining = await inParallel(namespaces, PARALLEL, async (namespace) => {
    const outcome = await outcomeOf(hasten(namespace, target, signal), signal);
    return `${describeRemaining(namespace)}${outcome.kind === 'refused' ? `: ${outcome.error.message}` : ''}`;
  });
  if (namespaces.length > 0) return remaining.join('; ');
  // Delete the data sources last, because the volumes may depend on them.
  await removeImports(target, id, signal);
  // An interrupted refill has retained them.
  const labelSelector = `${KEPT_LABEL}=${scenarioLabel(drTestIdentity(id))}`;
  for (const volume of await listOf(target, PERSISTENT_VOLUMES, { labelSelector }, signal))
    await deleteVolume(mayDelete(volume, { kind: 'Scratch' }), target, signal);
  if ((await settingsIn(target, signal)) !== undefined)
    await removeStaging(target, selectorOf({ owner: drTestIdentity(id) }, 'staging'), signal);
  return undefined;
}

/** Keeps grace periods and finalizers from delaying the deletion of a namespace. @throws KubeError */
async function hasten(deleted: KubeObject, target: Cluster, signal: AbortSignal): Promise<void> {
  const { name: namespace } = deleted.metadata;
  const pods = await listOf(target, PODS, { namespace }, signal);
  // Kubernetes starts on them five seconds after the namespace, each with its own grace period.
  for (const { metadata } of pods.filter((pod) => at(pod, 'metadata', 'deletionGracePeriodSeconds') !== 1))
    await target.remove(PODS, metadata, signal, { gracePeriodSeconds: 1 });
  // Unless the namespace changes, Kubernetes looks at it again only after half of the longest grace period.
  const annotations = { 'antipode.dev/remaining-pods': String(pods.length) };
  await target.mergePatch(NAMESPACES, deleted.metadata, { metadata: { annotations } }, signal);
  // Only the message of a condition names the kinds that remain.
  const words = ['pods.', ...describeRemaining(deleted).split(' ')];
  const types = (await target.discover(signal)).filter((one) =>
    words.includes(`${one.resource}.${one.group}`),
  );
  const limit = ((await target.time(signal)) ?? 0) - FINALIZER_TIME;
  for (const type of types)
    await inParallel(await listOf(target, type, { namespace }, signal), PARALLEL, async (object) => {
      if (Date.parse(object.metadata.deletionTimestamp ?? '') <= limit)
        await removeFinalizers(target, type, object, (one) => !KUBERNETES_FINALIZER.test(one), signal);
    });
}

/** Deletes the imported snapshot contents. The underlying snapshots are kept. @throws KubeError */
async function removeImports(target: Cluster, id: string, signal: AbortSignal): Promise<void> {
  const labelSelector = `${SCENARIO_LABEL}=${scenarioLabel(drTestIdentity(id))}`;
  for (const kind of [CONTENT, GROUP_CONTENT])
    await inParallel(
      await listOf(target, kind, { labelSelector }, signal),
      PARALLEL,
      ({ metadata: { name } }) => removeNamed(target, kind, { name }, signal),
    );
}

/** A namespace's conditions explain what blocks its deletion. */
function describeRemaining(namespace: KubeObject): string {
  const reasons = arrayAt(namespace, 'status', 'conditions')
    .filter((condition) => textAt(condition, 'status') === 'True')
    .flatMap((condition) => textAt(condition, 'message') ?? []);
  return [`namespace ${namespace.metadata.name}`, ...reasons].join(': ');
}
