/**
 * Gives a restored PVC the data of its recovery point, by setting its data source to a VolumeSnapshot that we import
 * from the storage. This replaces the PVC's original data source, which is obsolete.
 */
import { fieldsAt, textAt } from '../../../api/fields.ts';
import { type KubeObject, parseRefKey } from '../../../api/object.ts';
import { parseQuantity } from '../../../domain/base/quantity.ts';
import type { PointManifest, PointVolume } from '../../../domain/objects/point-format/point.ts';
import type { Cluster } from '../../../system/kube/cluster.ts';
import { omit } from '../../objects/editing.ts';
import {
  contentName,
  ownerMetadataFor,
  type PointOwner,
  restoredName,
  SNAPSHOT,
  SNAPSHOT_GROUP,
} from '../kinds.ts';
import { createImport, removeImportsOfOtherPoints } from './create-import.ts';
import { groupOf, type SnapshotImport, snapshotClassesByDriver } from './import.ts';
import type { NameConflict } from './name-conflict.ts';

/** The data sources for the PVCs of one recovery point in one target cluster. */
export interface PvcDataSources {
  /** Returns the PVC to create. It is unchanged if the recovery point has no snapshot of it. */
  filled(key: string, claim: KubeObject): KubeObject;
  /** Imports the PVC's snapshot. Idempotent. @returns a name conflict, if any. @throws KubeError */
  provide(key: string, signal: AbortSignal): Promise<NameConflict | undefined>;
}

/** @param manifest with the recovery region's names */
export function pvcDataSources(
  manifest: PointManifest,
  creator: PointOwner,
  target: Cluster,
): PvcDataSources {
  const { name: point, volumes = [] } = manifest;
  const byClaim = new Map(volumes.map((volume) => [volume.claim, volume]));
  const removeStaleImports = memoize((signal) => removeImportsOfOtherPoints(creator, point, target, signal));
  const classes = memoize((signal) => snapshotClassesByDriver(target, signal));
  return {
    filled: (key, claim) => {
      const volume = byClaim.get(key);
      return volume?.snapshot === undefined
        ? claim
        : withSnapshotSource(claim, restoredName(manifest, target.name, claim.metadata), volume);
    },
    provide: async (key, signal) => {
      const volume = byClaim.get(key);
      if (volume?.snapshot === undefined) return undefined;
      await removeStaleImports(signal);
      const snapshotImport = restoreImport(volume, manifest, creator, target.name, await classes(signal));
      return snapshotImport && createImport(snapshotImport, target, signal);
    },
  };
}

/** Shares the first caller's result with all later callers. After a failure, the next caller tries again. */
function memoize<T>(load: (signal: AbortSignal) => Promise<T>): (signal: AbortSignal) => Promise<T> {
  let cached: Promise<T> | undefined;
  return (signal) => {
    if (cached !== undefined) return cached;
    const pending = load(signal);
    cached = pending;
    pending.catch(() => {
      cached = undefined;
    });
    return pending;
  };
}

/** @returns undefined if the recovery point has no snapshot handle for the PVC */
function restoreImport(
  volume: PointVolume,
  manifest: PointManifest,
  creator: PointOwner,
  region: string,
  classes: ReadonlyMap<string, string>,
): SnapshotImport | undefined {
  const { name: point, volumes = [] } = manifest;
  const { claim, snapshot } = volume;
  const { namespace, name } = parseRefKey(claim) ?? {};
  if (snapshot === undefined || namespace === undefined || name === undefined) return undefined;
  const id = { namespace, name };
  return {
    snapshot,
    content: contentName('restore', point, id),
    ref: { namespace, name: restoredName(manifest, region, id) },
    marks: ownerMetadataFor(creator, 'restore', point),
    snapshotClass: classes.get(snapshot.driver),
    group: groupOf(volume, volumes),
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
  const requests = {
    ...fieldsAt(spec, 'resources', 'requests'),
    ...(storage === undefined ? {} : { storage }),
  };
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
  const [requestedBytes, snapshotBytes] = [requested, restoreSize].map((text) =>
    text === undefined ? undefined : parseQuantity(text),
  );
  if (requestedBytes === undefined || snapshotBytes === undefined) return requested ?? restoreSize;
  return snapshotBytes > requestedBytes ? restoreSize : requested;
}
