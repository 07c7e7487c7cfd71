/** Reads the recovery region's storage setup: CSI drivers, StorageClasses and snapshot support. */

import { textAt } from '../../../api/fields.ts';
import { type KubeObject, objectKey } from '../../../api/object.ts';
import type { TransformSpec } from '../../../api/v1alpha1/dr-scenario-transforms.ts';
import { secretParametersOf } from '../../../domain/data/mover/secret-templates.ts';
import { defaultStorageClass } from '../../../domain/data/volumes/provisioning.ts';
import type { PvcFacts } from '../../../domain/data/volumes/strategy.ts';
import { storageClassOf } from '../../../domain/objects/storage-class.ts';
import type { Cluster } from '../../../system/kube/cluster.ts';
import { unlessUnreachable } from '../../../system/kube/errors.ts';
import { isServedNow, listOf } from '../../../system/kube/requests.ts';
import { STORAGE_CLASSES } from '../../../system/kube/resource-types.ts';
import { compiledTransforms, transformForRecovery } from '../../points/transformed-point.ts';
import { CSI_DRIVER, SNAPSHOT, SNAPSHOT_CLASS } from '../kinds.ts';

interface RecoveryStorage {
  readonly drivers: ReadonlySet<string>;
  readonly classes: readonly KubeObject[];
  /** Drivers that have a VolumeSnapshotClass. */
  readonly snapshotDrivers: ReadonlySet<string>;
  readonly problem: string | undefined;
}

const UNKNOWN_STORAGE: RecoveryStorage = {
  drivers: new Set(),
  classes: [],
  snapshotDrivers: new Set(),
  problem: undefined,
};

/** Returns no facts for an unreachable or unknown region. @throws KubeError if the region rejects a read */
export async function readRecoveryStorage(recovery: Cluster | undefined, signal: AbortSignal) {
  const unknown = { recovery: undefined, there: UNKNOWN_STORAGE };
  if (recovery === undefined) return unknown;
  const read = async () => ({ recovery, there: await recoveryFacts(recovery, signal) });
  return unlessUnreachable(recovery.name, read, () => unknown);
}

const provisionerOf = (storageClass: KubeObject): string => textAt(storageClass, 'provisioner') ?? '';

async function recoveryFacts(recovery: Cluster, signal: AbortSignal): Promise<RecoveryStorage> {
  const [drivers, classes, isServed] = await Promise.all([
    listOf(recovery, CSI_DRIVER, {}, signal),
    listOf(recovery, STORAGE_CLASSES, {}, signal),
    isServedNow(recovery, SNAPSHOT, signal),
  ]);
  const snapshotClasses = await listOf(recovery, SNAPSHOT_CLASS, {}, signal);
  return {
    drivers: new Set([...drivers.map(({ metadata }) => metadata.name), ...classes.map(provisionerOf)]),
    classes,
    snapshotDrivers: new Set(
      snapshotClasses.flatMap((snapshotClass) => textAt(snapshotClass, 'driver') ?? []),
    ),
    problem: isServed
      ? undefined
      : `${recovery.name} does not serve VolumeSnapshots: install its snapshot controller`,
  };
}

/** The PVC after the scenario's transforms. */
export function pvcInRecovery(pvc: KubeObject, transforms: readonly TransformSpec[]): KubeObject {
  const outcome = transformForRecovery([pvc], compiledTransforms(transforms)).outcomes.get(objectKey(pvc));
  return outcome?.kind === 'transformed' ? outcome.object : pvc;
}

/**
 * Returns the PVC's StorageClass in the recovery region; undefined if the class does not exist there yet and will
 * be restored with the recovery point.
 * @param pvc the PVC after the scenario's transforms
 */
export function recoveryClass(pvc: KubeObject, { classes }: RecoveryStorage): PvcFacts['recoveryClass'] {
  const name = storageClassOf(pvc)?.name ?? '';
  const found =
    name === '' ? defaultStorageClass(classes) : classes.find(({ metadata }) => metadata.name === name);
  if (found === undefined) return undefined;
  const hasPvcSecrets = secretParametersOf(found).length > 0;
  return { name: name === '' ? '(default)' : name, driver: provisionerOf(found), hasPvcSecrets };
}
