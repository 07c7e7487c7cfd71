/**
 * Gives a restored PVC the data of its recovery point, by setting its data source to a VolumeSnapshot that we import
 * from the storage. This replaces the PVC's original data source, which is obsolete.
 */
import { definedFields, fieldsAt, omit, textAt } from '../../../api/fields.ts';
import { type KubeObject, parseRefKey } from '../../../api/object.ts';
import { parseQuantity } from '../../../domain/base/quantity.ts';
import type { PointManifest, PointVolume } from '../../../domain/objects/point-format/point.ts';
import type { Cluster } from '../../../system/kube/cluster.ts';
import { listOf } from '../../../system/kube/requests.ts';
import { readsOnce } from '../../../system/kube/shared-read.ts';
import { anyClassOf } from '../choose/snapshot-class.ts';
import {
  contentName,
  ownerMetadataFor,
  type PointOwner,
  restoredName,
  SNAPSHOT,
  SNAPSHOT_CLASS,
  SNAPSHOT_GROUP,
} from '../kinds.ts';
import { createImport, groupOf, removeImportsOfOtherPoints } from './import.ts';
import type { NameConflict } from './name-conflict.ts';

/** The data sources for the PVCs of one recovery point in one target cluster. */
export type PvcDataSources = ReturnType<typeof pvcDataSources>;

/** @param manifest with the recovery region's names */
export function pvcDataSources(manifest: PointManifest, creator: PointOwner, target: Cluster) {
  const { name: point, volumes = [] } = manifest;
  const byClaim = new Map(volumes.map((volume) => [volume.claim, volume]));
  const [cleanOnce, listOnce] = [readsOnce<void>(), readsOnce<readonly KubeObject[]>()];
  return {
    /** Returns the PVC to create. It is unchanged if the recovery point has no snapshot of it. */
    filled: (key: string, claim: KubeObject): KubeObject => {
      const volume = byClaim.get(key);
      return volume?.snapshot === undefined
        ? claim
        : withSnapshotSource(claim, restoredName(manifest, target.name, claim.metadata), volume);
    },
    /** Imports the PVC's snapshot. Idempotent. @returns a name conflict, if any. @throws KubeError */
    provide: async (key: string, signal: AbortSignal): Promise<NameConflict | undefined> => {
      const volume = byClaim.get(key);
      const { namespace, name } = parseRefKey(key) ?? {};
      if (volume?.snapshot === undefined || namespace === undefined || name === undefined) return undefined;
      await cleanOnce('imports', signal, () => removeImportsOfOtherPoints(creator, point, target, signal));
      const classes = await listOnce('classes', signal, () => listOf(target, SNAPSHOT_CLASS, {}, signal));
      const snapshotImport = {
        snapshot: volume.snapshot,
        content: contentName('restore', point, { namespace, name }),
        ref: { namespace, name: restoredName(manifest, target.name, { name }) },
        marks: ownerMetadataFor(creator, 'restore', point),
        snapshotClass: anyClassOf(volume.snapshot.driver, classes),
        group: groupOf(volume, volumes),
      };
      return createImport(snapshotImport, target, signal);
    },
  };
}

/** @param source name of a VolumeSnapshot in the PVC's namespace */
export function withSnapshotSource(
  pvc: KubeObject,
  source: string,
  { snapshot }: Pick<PointVolume, 'snapshot'>,
): KubeObject {
  const from = { apiGroup: SNAPSHOT_GROUP, kind: SNAPSHOT.kind, name: source };
  // No volume is provisioned for a PVC with a selector.
  const spec = omit(fieldsAt(pvc, 'spec') ?? {}, ['selector']);
  const storage = largest(textAt(spec, 'resources', 'requests', 'storage'), snapshot?.restoreSize);
  const requests = { ...fieldsAt(spec, 'resources', 'requests'), ...definedFields({ storage }) };
  return {
    ...pvc,
    spec: {
      ...spec,
      resources: { ...fieldsAt(spec, 'resources'), requests },
      dataSource: from,
      // The API server would default this field. Setting it keeps the stored PVC equal to the requested one.
      dataSourceRef: from,
    },
  };
}

/** A volume must be at least as large as its snapshot, which may exceed the size that the PVC requests. */
function largest(requested: string | undefined, restoreSize: string | undefined): string | undefined {
  const [requestedBytes, snapshotBytes] = [requested, restoreSize].map(parseQuantity);
  if (requestedBytes === undefined || snapshotBytes === undefined) return requested ?? restoreSize;
  return snapshotBytes > requestedBytes ? restoreSize : requested;
}
