/**
 * Checks the PVCs whose data is not in the recovery point: whether each has its own volume, is empty, or is waiting.
 * It also detects a PVC that Kubernetes has bound to an unrelated existing volume.
 */

import { at, fieldsAt, textAt } from '../../../api/fields.ts';
import { type KubeObject, parseRefKey } from '../../../api/object.ts';
import { SCENARIO_LABEL } from '../../../api/ownership.ts';
import { type PvcDataState, WAITED_FOR_LABEL } from '../../../domain/data/volumes/pvc-data-state.ts';
import { storageOf } from '../../../domain/data/volumes/storage.ts';
import { describeMissingVolume, type MissingVolume } from '../../../domain/data/volumes/volume-binding.ts';
import type { PointManifest, PointVolume } from '../../../domain/objects/point-format/point.ts';
import type { Cluster } from '../../../system/kube/cluster.ts';
import { keyText } from '../../../system/kube/controller/reconciler.ts';
import { getOne } from '../../../system/kube/requests.ts';
import { PERSISTENT_VOLUMES, PVCS } from '../../../system/kube/resource-types.ts';
import { predictVolumeBinding } from '../place/predict-binding.ts';
import type { VerificationTarget } from './shared-lists.ts';

/** @param key the refKey of a PVC without data in the recovery point. @throws KubeError */
export async function checkUncopiedPvc(
  manifest: PointManifest,
  key: string,
  { target, lists }: VerificationTarget,
  signal: AbortSignal,
): Promise<PvcDataState | undefined> {
  const { namespace = '', name = '' } = parseRefKey(key) ?? {};
  const pvc = (await lists.list(PVCS, { namespace }, signal)).get(keyText({ namespace, name }));
  if (pvc === undefined) return undefined;
  const volume = manifest.volumes?.find((entry) => entry.claim === key);
  if (textAt(pvc, 'status', 'phase') === 'Bound') return classifyBound(pvc, volume, target, signal);
  const waitedFor = textAt(pvc, 'spec', 'selector', 'matchLabels', WAITED_FOR_LABEL);
  if (waitedFor === undefined) return undefined;
  const { placement } = await predictVolumeBinding({ claim: pvc, volume }, lists, signal);
  const why = placement.kind === 'waits' ? placement.why : undefined;
  const missing: MissingVolume = { sourceVolume: volume?.volume, name: waitedFor, why };
  const { cause, remedy } = describeMissingVolume(missing, manifest, target.name);
  // Where the PVC was captured, a volume that is missing is gone. Elsewhere an administrator may still be creating it.
  const isGone = placement.kind === 'waits' && target.name === manifest.sourceRegion;
  return { kind: isGone ? 'refuted' : 'pending', message: `${cause}: ${remedy}` };
}

async function classifyBound(
  pvc: KubeObject,
  volume: PointVolume | undefined,
  target: Cluster,
  signal: AbortSignal,
): Promise<PvcDataState> {
  const boundVolume = await volumeOf(pvc, target, signal);
  const name = boundVolume?.metadata.name;
  if (boundVolume !== undefined && isOwn(boundVolume, volume))
    return { kind: 'kept', message: `it has its own volume, PersistentVolume ${name}`, isShared: true };
  if (boundVolume === undefined || !predates(boundVolume, pvc))
    return { kind: 'empty', message: volume?.reason ?? 'its data is not in the recovery point' };
  if (!isIntended(pvc, boundVolume)) return wrongVolume(boundVolume, target);
  const message = `it has PersistentVolume ${name}, which was reserved for it`;
  return { kind: 'kept', message, isShared: false };
}

/** Whether the volume is on the same storage as in the source, or Antipode recreated it for the PVC. */
function isOwn(boundVolume: KubeObject, volume: PointVolume | undefined): boolean {
  const id = storageOf(volume?.volume?.spec)?.id;
  const isSame = id !== undefined && id === storageOf(fieldsAt(boundVolume, 'spec'))?.id;
  return isSame || boundVolume.metadata.labels?.[SCENARIO_LABEL] !== undefined;
}

/** Reads a bound PVC's volume; undefined if its name shows that it was provisioned for the PVC. @throws KubeError */
async function volumeOf(
  pvc: KubeObject,
  target: Cluster,
  signal: AbortSignal,
): Promise<KubeObject | undefined> {
  const name = textAt(pvc, 'spec', 'volumeName') ?? '';
  if (name === '' || name === `pvc-${pvc.metadata.uid}`) return undefined;
  return getOne(target, PERSISTENT_VOLUMES, { name }, signal);
}

const predates = ({ metadata }: KubeObject, pvc: KubeObject): boolean =>
  (metadata.creationTimestamp ?? '') < (pvc.metadata.creationTimestamp ?? '');

/** Returns a failure if the PVC was bound to an unrelated existing volume. @throws KubeError */
export async function detectWrongVolume(
  pvc: KubeObject,
  target: Cluster,
  signal: AbortSignal,
): Promise<PvcDataState | undefined> {
  const boundVolume = await volumeOf(pvc, target, signal);
  const isUnrelated =
    boundVolume !== undefined && predates(boundVolume, pvc) && !isIntended(pvc, boundVolume);
  return isUnrelated ? wrongVolume(boundVolume, target) : undefined;
}

/** Whether the binding was intended: by the volume's claimRef, or by the label that the PVC waited for. */
const isIntended = (pvc: KubeObject, volume: KubeObject): boolean =>
  volume.metadata.annotations?.['pv.kubernetes.io/bound-by-controller'] === undefined ||
  at(pvc, 'spec', 'selector', 'matchLabels', WAITED_FOR_LABEL) !== undefined;

const wrongVolume = ({ metadata }: KubeObject, { name }: Cluster): PvcDataState => ({
  kind: 'refuted',
  message: `${name} bound the PVC to the unrelated, existing PersistentVolume ${metadata.name}: stop the workloads that use the PVC, delete the PVC there, and start again`,
});
