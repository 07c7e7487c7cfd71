/** The two steps of a restore that need KubeVirt's controllers: importing a disk again, and starting a manual VM. */
import { controllerOf, isPresent, type KubeObject } from '../../api/object.ts';
import { isOurs, RECOVERY_POINT_ANNOTATION } from '../../api/ownership.ts';
import { seconds } from '../../domain/base/time.ts';
import { hasAnnotation, PRE_POPULATED } from '../../domain/graph/kubevirt/disks.ts';
import { needsStartRequest } from '../../domain/graph/kubevirt/instance-state.ts';
import { kindOf } from '../../domain/objects/kinds.ts';
import {
  CDI_GROUP,
  controllerNamed,
  DATA_VOLUME,
  siblingKey,
  VM,
} from '../../domain/objects/kubevirt/kinds.ts';
import { findOne } from '../../system/kube/requests.ts';
import { startVm } from '../../system/kube/start-vm.ts';
import type { ApplyOutcome } from '../apply-outcome.ts';
import { methodOf } from '../volumes/methods/methods.ts';
import { awaited } from './blockers.ts';
import type { ObjectRestore, RestoreContext } from './sessions.ts';

/** Counted from the creation of the DataVolume. After that the PVC is created empty, like any other. */
const IMPORTER_TIMEOUT = seconds(30);

export const isOwnedByDataVolume = (object: KubeObject): boolean =>
  kindOf(object) === 'PersistentVolumeClaim' && controllerNamed(object, DATA_VOLUME) !== undefined;

/**
 * Leaves a DataVolume's PVC that has no data to CDI, which only imports into a PVC that it has created.
 * @returns undefined if the object should be restored normally
 * @throws KubeError
 */
export async function awaitImporter(
  { target: { cluster }, point, operatorTimers: timers, key, captured }: ObjectRestore,
  existing: KubeObject | undefined,
  signal: AbortSignal,
): Promise<ApplyOutcome | undefined> {
  if (!isOwnedByDataVolume(captured)) return undefined;
  if (methodOf(point.manifest.volumes?.find(({ claim }) => claim === key)) !== undefined) return undefined;
  const dataVolume = await findOne(
    cluster,
    { group: CDI_GROUP, kind: 'DataVolume' },
    captured.metadata,
    signal,
  );
  if (dataVolume === undefined || hasAnnotation(dataVolume, PRE_POPULATED)) return undefined;
  const owner = siblingKey(captured, DATA_VOLUME);
  if (existing !== undefined) {
    const isImported = controllerOf(existing)?.uid === dataVolume.metadata.uid && isPresent(existing);
    const note = `has no data in the recovery point, so it is left to CDI, which imports it from the source of ${owner}`;
    return isImported ? { kind: 'applied', object: existing, note } : undefined;
  }
  if (timers === undefined || timers(owner) >= IMPORTER_TIMEOUT) return undefined;
  const cause = `waiting for CDI to create it for ${owner} in ${cluster.name}`;
  const remedy = 'Antipode creates it empty if that does not happen soon';
  return awaited(key, cause, remedy);
}

/**
 * Starts a restored VM with `runStrategy: Manual` that was running in the source. Idempotent.
 * @returns the object in its current state
 * @throws KubeError
 */
export async function startIfManual(
  { target: { cluster }, point, scenario, options }: RestoreContext,
  key: string,
  live: KubeObject,
  signal: AbortSignal,
): Promise<KubeObject> {
  if (kindOf(live) !== VM || !isOurs(live, scenario)) return live;
  const { name, objects } = point.manifest;
  // A selective restore does not start a VM that it found and left unchanged.
  const isWritten = live.metadata.annotations?.[RECOVERY_POINT_ANNOTATION] === name;
  if (options.overwrites !== undefined && !isWritten) return live;
  if (!needsStartRequest(live, objects.find((entry) => entry.key === key)?.instance)) return live;
  await startVm(cluster, live, signal);
  return (await findOne(cluster, live, live.metadata, signal)) ?? live;
}
