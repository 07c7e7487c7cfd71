/**
 * Checks whether PVCs can be deleted and recreated, and whether their Pods would start again. Restores and planned moves
 * run these checks before they stop a Pod. They change nothing, and each finding ends with its remedy.
 */

import { isPresent, type KubeObject, objectKey } from '../../api/object.ts';
import { uniqueBy } from '../../domain/base/alike.ts';
import {
  findingAbout,
  fitsAfterDeletion,
  neededToRestart,
  whyBoundForGood,
} from '../../domain/executions/restore-checks.ts';
import { normalize } from '../../replication/objects/normalize.ts';
import { blockerFromError } from '../../replication/restore/blockers.ts';
import { isServerError } from '../../replication/restore/dry-run/answer.ts';
import { volumeOfClaim } from '../../replication/volumes/persistent-volumes.ts';
import type { Cluster } from '../../system/kube/cluster.ts';
import { KubeError } from '../../system/kube/errors.ts';
import { listOf, MAX_PARALLEL_REQUESTS } from '../../system/kube/requests.ts';
import { PVCS, RESOURCE_QUOTAS } from '../../system/kube/resource-types.ts';
import { orError } from '../../system/runtime/deadline.ts';
import { inParallel } from '../../system/runtime/parallel.ts';
import { liveObjects } from '../fencing/divergence/leftover-objects.ts';
import { memberOf, podsOf } from './hold.ts';
import { rebound } from './swap.ts';

type Findings = readonly string[];

export const checkEach = async (
  objects: readonly KubeObject[],
  check: (object: KubeObject) => Promise<Findings>,
): Promise<Findings> => (await inParallel(objects, MAX_PARALLEL_REQUESTS, check)).flat();

/** Only the deletion itself shows whether a controller removes its finalizer. */
export function finalizerFindings(pvc: KubeObject): Findings {
  const { finalizers, namespace, name } = normalize(pvc).metadata;
  return finalizers === undefined
    ? []
    : findingAbout(
        pvc,
        `it has to be recreated, and its Pods stay down until the finalizer ${finalizers.join(', ')} is removed`,
        `unless its controller does that, remove it with: kubectl -n ${namespace} edit pvc ${name}`,
      );
}

/** @returns why the API server rejects a request. @throws KubeError if it could not decide */
async function rejectionOf(request: Promise<unknown>): Promise<KubeError | undefined> {
  const error = await orError(request, KubeError);
  if (!(error instanceof KubeError) || error.code === 'AlreadyExists') return undefined;
  if (isServerError(error) || error.code === 'Conflict') throw error;
  return error;
}

/** @throws KubeError */
export async function deletionFindings(
  cluster: Cluster,
  pvc: KubeObject,
  signal: AbortSignal,
): Promise<Findings> {
  const error = await rejectionOf(cluster.remove(PVCS, pvc.metadata, signal, { dryRun: true }));
  return error === undefined ? [] : [blockerFromError(objectKey(pvc), error).message];
}

/** Whether admission accepts an object in place of a similar one. @throws KubeError */
export async function replacementFindings(
  cluster: Cluster,
  object: KubeObject,
  signal: AbortSignal,
): Promise<Findings> {
  const error = await rejectionOf(cluster.create(object, signal, { dryRun: true }));
  // The copy of a running Pod already has the sidecars that a webhook injects again.
  if (error === undefined || error.message.includes('Duplicate value')) return [];
  const { namespace = '' } = object.metadata;
  const quotas = () => listOf(cluster, RESOURCE_QUOTAS, { namespace }, signal);
  if (error.denial === 'quota' && fitsAfterDeletion(error.message, await quotas())) return [];
  return [blockerFromError(objectKey(object), error).message];
}

/** The keys of the objects that do not exist, or are being deleted. @throws KubeError */
export async function missingAmong(
  cluster: Cluster,
  keys: readonly string[],
  signal: AbortSignal,
): Promise<readonly string[]> {
  const missing = new Set(keys);
  for (const { key, object } of await liveObjects(cluster, [...missing], signal))
    if (object.metadata.deletionTimestamp === undefined) missing.delete(key);
  return [...missing];
}

/** @throws KubeError */
async function restartFindings(cluster: Cluster, pod: KubeObject, signal: AbortSignal): Promise<Findings> {
  const normal = normalize(pod);
  const missing = await missingAmong(cluster, neededToRestart(normal), signal);
  if (missing.length > 0)
    return findingAbout(
      pod,
      `it would not start again, because ${missing.join(', ')} is missing or being deleted`,
      'restore or recreate that first',
    );
  // Blocking an owner's deletion needs a permission that only its controller has.
  const ownerReferences = (pod.metadata.ownerReferences ?? []).map((owner) => ({
    ...owner,
    blockOwnerDeletion: false,
  }));
  const successor = { ...normal, metadata: { ...normal.metadata, ownerReferences } };
  return replacementFindings(cluster, successor, signal);
}

/** What would make a swap of these PVCs fail, or leave the application down. @throws KubeError */
export async function swapFindings(
  cluster: Cluster,
  pvcs: readonly KubeObject[],
  signal: AbortSignal,
): Promise<Findings> {
  const ofPvcs = await checkEach(pvcs, async (pvc) => {
    const volume = await volumeOfClaim(pvc, cluster, signal);
    if (volume === undefined || volume.metadata.deletionTimestamp !== undefined)
      return findingAbout(
        pvc,
        'its PersistentVolume is being deleted, so it could not be put back',
        'restore it with --copy-to',
      );
    const fresh = rebound(pvc, volume);
    const metadata = { ...fresh.metadata, ownerReferences: pvc.metadata.ownerReferences ?? [] };
    return [
      ...whyBoundForGood(pvc, volume),
      ...(await deletionFindings(cluster, pvc, signal)),
      ...(await replacementFindings(cluster, { ...fresh, metadata }, signal)),
    ];
  });
  const pods = (await podsOf(cluster, { pvcs, members: [] }, signal)).filter(isPresent);
  const samples = uniqueBy(pods, memberOf);
  return [...ofPvcs, ...(await checkEach(samples, (pod) => restartFindings(cluster, pod, signal)))];
}
