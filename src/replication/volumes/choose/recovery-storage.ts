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
  /** The driver of each StorageClass, by class name; `''` is the default class. */
  readonly classes: ReadonlyMap<string, string>;
  /** The names of the classes that choose a CSI Secret by the PVC. */
  readonly withPvcSecrets: ReadonlySet<string>;
  /** Drivers that have a VolumeSnapshotClass. */
  readonly snapshotDrivers: ReadonlySet<string>;
  readonly problem: string | undefined;
}

const UNKNOWN_STORAGE: RecoveryStorage = {
  drivers: new Set(),
  classes: new Map(),
  withPvcSecrets: new Set(),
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

async function recoveryFacts(recovery: Cluster, signal: AbortSignal): Promise<RecoveryStorage> {
  const [drivers, classes, isServed] = await Promise.all([
    listOf(recovery, CSI_DRIVER, {}, signal),
    listOf(recovery, STORAGE_CLASSES, {}, signal),
    isServedNow(recovery, SNAPSHOT, signal),
  ]);
  const snapshotClasses = await listOf(recovery, SNAPSHOT_CLASS, {}, signal);
  const byName = classes.map((each) => [each.metadata.name, textAt(each, 'provisioner') ?? ''] as const);
  const defaultClass = defaultStorageClass(classes);
  return {
    drivers: new Set([
      ...drivers.map(({ metadata }) => metadata.name),
      ...byName.map(([, driver]) => driver),
    ]),
    classes: new Map([
      ...byName,
      ...(defaultClass === undefined ? [] : [['', textAt(defaultClass, 'provisioner') ?? ''] as const]),
    ]),
    withPvcSecrets: new Set(
      classes
        .filter((each) => secretParametersOf(each).length > 0)
        .flatMap((each) => (each === defaultClass ? ['', each.metadata.name] : each.metadata.name)),
    ),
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
export function recoveryClass(
  pvc: KubeObject,
  { classes, withPvcSecrets }: RecoveryStorage,
): PvcFacts['recoveryClass'] {
  const name = storageClassOf(pvc)?.name ?? '';
  const driver = classes.get(name);
  return driver === undefined
    ? undefined
    : { name: name === '' ? '(default)' : name, driver, hasPvcSecrets: withPvcSecrets.has(name) };
}
