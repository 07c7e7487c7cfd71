/**
 * Pre-binds a PVC so that it gets one specific volume or none, and recreates the PersistentVolume for storage that
 * both regions can reach.
 */
import { at, type Fields, fieldsAt, pick, textAt } from '../../../api/fields.ts';
import type { KubeObject } from '../../../api/object.ts';
import { boundedName, distinctName } from '../../../api/ownership.ts';
import { parseQuantity } from '../../../domain/base/quantity.ts';
import { requestedBytes } from '../../../domain/data/mover/staging-size.ts';
import { WAITED_FOR_LABEL } from '../../../domain/data/volumes/pvc-data-state.ts';
import { isReservedFor } from '../../../domain/data/volumes/volume-binding.ts';
import { kindOf } from '../../../domain/objects/kinds.ts';
import type { SourceVolume } from '../../../domain/objects/point-format/point.ts';
import { storageClassOf } from '../../../domain/objects/storage-class.ts';
import type { Cluster } from '../../../system/kube/cluster.ts';
import { omit } from '../../objects/editing.ts';
import { createOrFind, type NameConflict, nameConflictWith } from '../fill/name-conflict.ts';
import type { OwnerMetadata } from '../kinds.ts';
import type { PreparedPvc } from '../methods/method.ts';

const NAME_LIMIT = 253;
const LABEL_LIMIT = 63;

export const withSpec = (pvc: KubeObject, fields: Fields): KubeObject => ({
  ...pvc,
  spec: { ...fieldsAt(pvc, 'spec'), ...fields },
});

const SOURCE_FIELDS = ['dataSource', 'dataSourceRef'] as const;

export const withoutSource = (pvc: KubeObject): KubeObject => ({
  ...pvc,
  spec: omit(fieldsAt(pvc, 'spec') ?? {}, SOURCE_FIELDS),
});

/** The data source of an existing PVC is immutable, and so is its absence. */
export const withSourceOf = (pvc: KubeObject, existing: KubeObject): KubeObject =>
  withSpec(withoutSource(pvc), pick(fieldsAt(existing, 'spec'), SOURCE_FIELDS));

/**
 * The StorageClass must match the volume's. It is always set, because a PVC without one gets the default. The data
 * source and selector stay, so that the PVC's manifest still applies: provisioners and populators ignore a PVC that
 * names its volume.
 */
export const boundTo = (pvc: KubeObject, volume: KubeObject): KubeObject =>
  withSpec(pvc, {
    storageClassName: storageClassOf(pvc)?.name ?? storageClassOf(volume)?.name ?? '',
    volumeName: volume.metadata.name,
  });

/**
 * Keeps a PVC Pending with a selector. No available volume has the label, and none is provisioned for a PVC with a
 * selector, but a volume that is reserved for the PVC still binds. Setting `volumeName` would work too, but could
 * never be corrected.
 */
export function waitingFor(pvc: KubeObject, volume: string | undefined): KubeObject {
  const selector = fieldsAt(pvc, 'spec', 'selector');
  const label = { [WAITED_FOR_LABEL]: boundedName(volume ?? 'unknown', LABEL_LIMIT) };
  const matchLabels = { ...fieldsAt(selector, 'matchLabels'), ...label };
  return withSpec(pvc, { selector: { ...selector, matchLabels } });
}

/** Copies the immutable binding fields from the existing PVC, which cannot shrink either. Other kinds are unchanged. */
export function asBound(pvc: KubeObject, existing: KubeObject): KubeObject {
  if (kindOf(pvc) !== 'PersistentVolumeClaim') return pvc;
  const capacity = parseQuantity(textAt(existing, 'status', 'capacity', 'storage')) ?? 0;
  const wanted = requestedBytes(pvc);
  const size = wanted < requestedBytes(existing) && wanted <= capacity ? ['resources'] : [];
  const fields = ['volumeName', 'selector', 'storageClassName', ...size].flatMap((name) => {
    const value = at(existing, 'spec', name);
    return value === undefined ? [] : [[name, value] as const];
  });
  return withSpec(pvc, Object.fromEntries(fields));
}

/**
 * Builds a copy of the source's PersistentVolume, reserved for the PVC. Its policy is Retain, because the source
 * region uses the same data.
 * @param existingVolumes the region's volumes, one of which may already have the name
 */
export function volumeFor(
  pvc: KubeObject,
  sourceVolume: SourceVolume,
  marks: OwnerMetadata,
  existingVolumes: readonly KubeObject[],
): KubeObject {
  const { namespace = '', name } = pvc.metadata;
  const isTaken = existingVolumes.some(({ metadata }) => metadata.name === sourceVolume.name);
  return {
    apiVersion: 'v1',
    kind: 'PersistentVolume',
    metadata: {
      name: isTaken ? distinctName(sourceVolume.name, [namespace, name], NAME_LIMIT) : sourceVolume.name,
      ...marks,
    },
    spec: {
      ...sourceVolume.spec,
      storageClassName: storageClassOf(pvc)?.name ?? textAt(sourceVolume.spec, 'storageClassName') ?? '',
      persistentVolumeReclaimPolicy: 'Retain',
      claimRef: { apiVersion: 'v1', kind: 'PersistentVolumeClaim', namespace, name },
    },
  };
}

/** Creates the PersistentVolume. Idempotent. @returns a name conflict, if any. @throws KubeError */
export async function provideVolume(
  volume: KubeObject,
  pvc: KubeObject,
  target: Cluster,
  signal: AbortSignal,
): Promise<NameConflict | undefined> {
  const existing = await createOrFind(volume, target, signal);
  return isReservedFor(existing, pvc) ? undefined : nameConflictWith(existing, target);
}

export const blockedByExistingVolume = (
  object: KubeObject,
  volume: string,
  { name }: Cluster,
): PreparedPvc => ({
  object,
  provide: async () => describeUnwantedBinding(volume, name),
});

/** @param region the region that has the available volume */
export const describeUnwantedBinding = (volume: string, region: string): NameConflict => ({
  cause: `${region} would bind the PVC to the existing PersistentVolume ${volume}, with whatever data it holds, instead of provisioning a new one`,
  remedy: `reserve ${volume} for its intended PVC with spec.claimRef, or delete it`,
});
