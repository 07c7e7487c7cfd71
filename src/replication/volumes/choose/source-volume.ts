/**
 * Records a PVC's PersistentVolume in a recovery point. The recovery region uses the record to recognise a volume on
 * the same storage, and to recreate the PersistentVolume if it can reach that storage.
 */
import { fieldsAt } from '../../../api/fields.ts';
import type { KubeObject } from '../../../api/object.ts';
import type { DRScenarioSpec } from '../../../api/v1alpha1/dr-scenario.ts';
import { driverOf, driverProperties, withDriverConsistency } from '../../../domain/data/volumes/drivers.ts';
import { isProvisioned } from '../../../domain/data/volumes/folders.ts';
import { isShared, sharedReason } from '../../../domain/data/volumes/storage.ts';
import type { PointVolume, SourceVolume } from '../../../domain/objects/point-format/point.ts';
import { omit } from '../../objects/editing.ts';

/** Fields that tie a volume to its PVC and its region's nodes, or that decide what happens when the PVC is deleted. */
const CLUSTER_LOCAL_FIELDS: readonly string[] = [
  'claimRef',
  'nodeAffinity',
  'persistentVolumeReclaimPolicy',
  'volumeAttributesClassName',
];

export function sourceVolumeOf(volume: KubeObject): SourceVolume {
  return {
    name: volume.metadata.name,
    ...(isProvisioned(volume) && { provisioned: true as const }),
    spec: omit(fieldsAt(volume, 'spec') ?? {}, CLUSTER_LOCAL_FIELDS),
  };
}

/** Adds the PVC's source volume. An uncopied volume becomes `Shared` if both regions can reach its storage. */
export function withSource(
  volume: PointVolume,
  object: KubeObject | undefined,
  spec: DRScenarioSpec,
): PointVolume {
  if (object === undefined) return volume;
  const source = sourceVolumeOf(object);
  const usesSharedStorage = volume.strategy === 'Exclude' && isShared(source, spec.replication.volumes);
  const reason = sharedReason(source, spec.source.region, spec.recovery.region);
  return usesSharedStorage
    ? { ...volume, volume: source, strategy: 'Shared', reason }
    : withDriverConsistency(
        { ...volume, volume: source },
        driverProperties(driverOf(object), spec.replication.volumes),
      );
}
