/**
 * Verifies that a PVC restored from a snapshot has its data. On success it annotates the PVC and deletes the imported
 * snapshot objects. Until then they are kept, because verification depends on them.
 */

import { type KubeObject, parseRefKey } from '../../../api/object.ts';
import {
  classifyPvcData,
  DATA_ANNOTATION,
  type ExpectedSnapshot,
  type PvcDataState,
  snapshotAnnotationValue,
} from '../../../domain/data/volumes/pvc-data-state.ts';
import type { PointManifest, PointVolume } from '../../../domain/objects/point-format/point.ts';
import type { Cluster } from '../../../system/kube/cluster.ts';
import { getOne, typeOf } from '../../../system/kube/requests.ts';
import { PVCS } from '../../../system/kube/resource-types.ts';
import { removeImport } from '../fill/create-import.ts';
import { groupOf } from '../fill/import.ts';
import { contentName, restoredName, selectorOf } from '../kinds.ts';
import type { VerificationTarget } from './shared-lists.ts';
import { readSnapshotChain, readUnboundChain } from './snapshot-chain.ts';
import { detectWrongVolume } from './uncopied-pvcs.ts';

/** @throws KubeError */
export async function verifySnapshotRestore(
  volume: PointVolume,
  manifest: PointManifest,
  context: VerificationTarget,
  signal: AbortSignal,
): Promise<PvcDataState> {
  return (
    (await stillPending(volume, manifest, context, signal)) ??
    verifyFresh(volume, manifest, context.target, signal)
  );
}

/** @returns undefined if the recovery point has no snapshot of the PVC */
function expectedOf(
  { claim, snapshot }: PointVolume,
  manifest: PointManifest,
  region: string,
): ExpectedSnapshot | undefined {
  const { name: point } = manifest;
  const { namespace, name } = parseRefKey(claim) ?? {};
  if (snapshot === undefined || namespace === undefined || name === undefined) return undefined;
  return {
    snapshot: restoredName(manifest, region, { name }),
    content: contentName('restore', point, { namespace, name }),
    handle: snapshot.handle,
    annotationValue: snapshotAnnotationValue(snapshot),
  };
}

/**
 * Fast path for the common case that a PVC is still pending, which a few shared lists can show for many PVCs. Any
 * result that ends the wait must come from fresh reads instead.
 */
async function stillPending(
  volume: PointVolume,
  manifest: PointManifest,
  { target, lists }: VerificationTarget,
  signal: AbortSignal,
): Promise<PvcDataState | undefined> {
  const { name: point, scenario } = manifest;
  const expected = expectedOf(volume, manifest, target.name);
  const { namespace, name } = parseRefKey(volume.claim) ?? {};
  if (expected === undefined || namespace === undefined || name === undefined) return undefined;
  const contents = selectorOf({ owner: scenario }, 'restore', point);
  const chain = await readUnboundChain({ namespace, name }, expected, contents, lists, signal);
  const dataState = chain && classifyPvcData(chain, expected);
  return dataState?.kind === 'pending' ? dataState : undefined;
}

async function verifyFresh(
  volume: PointVolume,
  manifest: PointManifest,
  target: Cluster,
  signal: AbortSignal,
): Promise<PvcDataState> {
  const { volumes = [] } = manifest;
  const expected = expectedOf(volume, manifest, target.name);
  const { namespace = '', name = '' } = parseRefKey(volume.claim) ?? {};
  const claim = await getOne(target, PVCS, { namespace, name }, signal);
  if (expected === undefined || claim === undefined)
    return { kind: 'pending', message: 'the PVC was applied but no longer exists: something is deleting it' };
  const chain = await readSnapshotChain(claim, expected, target, signal);
  const dataState = classifyPvcData(chain, expected);
  if (dataState.kind !== 'proven') return dataState;
  if (claim.metadata.annotations?.[DATA_ANNOTATION] !== expected.annotationValue) {
    // Kubernetes may bind even a PVC with a data source to an existing volume.
    const wrongVolume = await detectWrongVolume(claim, target, signal);
    if (wrongVolume !== undefined) return wrongVolume;
    await markVerified(claim, expected, target, signal);
  }
  const { content, snapshot } = expected;
  const ref = { namespace, name: snapshot };
  // The policy is Retain, so the recovery point keeps its snapshot in the storage.
  await removeImport({ content, ref, group: groupOf(volume, volumes) }, target, signal);
  return dataState;
}

async function markVerified(
  claim: KubeObject,
  expected: ExpectedSnapshot,
  target: Cluster,
  signal: AbortSignal,
): Promise<void> {
  const type = await typeOf(target, PVCS, signal);
  const { namespace = '', name, uid, resourceVersion } = claim.metadata;
  if (type === undefined) return;
  // The uid and resourceVersion ensure that a recreated PVC with the same name is not marked as verified.
  const metadata = { uid, resourceVersion, annotations: { [DATA_ANNOTATION]: expected.annotationValue } };
  await target.mergePatch(type, { namespace, name }, { metadata }, signal);
}
