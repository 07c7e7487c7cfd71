/**
 * Builds a PVC that gets no copied data: it is pre-bound to one specific volume or none, or it is empty. It also
 * recreates the PersistentVolume for storage that both regions can reach.
 */
import { type Fields, fieldsAt, omit, pick, textAt } from '../../../api/fields.ts';
import { type KubeObject, refKey } from '../../../api/object.ts';
import { boundedName, distinctName, LABEL_LIMIT } from '../../../api/ownership.ts';
import { parseQuantity } from '../../../domain/base/quantity.ts';
import { requestedBytes } from '../../../domain/data/mover/staging-size.ts';
import { withoutInitAnnotations } from '../../../domain/data/volumes/init-annotations.ts';
import { WAITED_FOR_LABEL } from '../../../domain/data/volumes/pvc-data-state.ts';
import { INSTEAD_OF_ANNOTATION, isUsedInsteadOf } from '../../../domain/data/volumes/surviving-volume.ts';
import { kindOf } from '../../../domain/objects/kinds.ts';
import type { PointManifest, SourceVolume } from '../../../domain/objects/point-format/point.ts';
import { storageClassOf } from '../../../domain/objects/storage-class.ts';
import type { Cluster } from '../../../system/kube/cluster.ts';
import { PERSISTENT_VOLUMES } from '../../../system/kube/resource-types.ts';
import type { NameConflict } from '../fill/name-conflict.ts';
import { type OwnerMetadata, volumeNameOf } from '../kinds.ts';
import type { PreparedPvc } from '../methods/method.ts';
import { volumeOfClaim } from '../persistent-volumes.ts';

const NAME_LIMIT = 253;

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
  return withSpec(
    pvc,
    pick(fieldsAt(existing, 'spec'), ['volumeName', 'selector', 'storageClassName', ...size]),
  );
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

// Binds a PVC to the volume that survived its deletion, and recognises such a PVC afterwards.

/** Reserves the volume for the next PVC of that name, unless it has changed since it was read. @throws KubeError */
export async function reserveSurvivor(
  { metadata }: KubeObject,
  { name }: PointManifest,
  target: Cluster,
  signal: AbortSignal,
): Promise<undefined> {
  const patch = {
    metadata: { resourceVersion: metadata.resourceVersion, annotations: { [INSTEAD_OF_ANNOTATION]: name } },
    spec: { claimRef: { uid: null, resourceVersion: null } },
  };
  await target.mergePatch(PERSISTENT_VOLUMES, metadata, patch, signal);
}

/** Returns the PVC's volume if it stands in for the data of this recovery point. @throws KubeError */
export async function survivorOf(
  pvc: KubeObject,
  manifest: PointManifest,
  target: Cluster,
  signal: AbortSignal,
): Promise<KubeObject | undefined> {
  if (target.name !== manifest.sourceRegion) return undefined;
  const volume = await volumeOfClaim(pvc, target, signal);
  return volume !== undefined && isUsedInsteadOf(volume, manifest) ? volume : undefined;
}

/**
 * Prepares a PVC that is restored without data. It loses any annotation that tells its operator it is initialised.
 * It also loses a data source that is not in the recovery point, such as an old snapshot or one from an earlier
 * recovery, because it would wait for that forever. A data source that is in the recovery point is restored first,
 * and populates the PVC as it did originally.
 * @param object a PVC whose data is not in the recovery point
 * @param manifest with the recovery region's names
 * @param existing the PVC with this name in the region, if any
 */
export function asEmptyPvc(
  object: KubeObject,
  manifest: Pick<PointManifest, 'objects'>,
  existing?: KubeObject,
): PreparedPvc {
  const result = withoutMissingSource(object, manifest, existing);
  const { claim, removed } = withoutInitAnnotations(result.object, existing);
  if (removed.length === 0) return { ...result, object: claim };
  const annotationNote = `${object.kind} ${object.metadata.name} is empty, so it was created without the annotation ${removed.join(', ')}, which would tell its operator that it is initialised`;
  const notes = [result.note, annotationNote].filter((note) => note !== undefined);
  return { object: claim, note: notes.join('; ') };
}

function withoutMissingSource(
  object: KubeObject,
  manifest: Pick<PointManifest, 'objects'>,
  existing: KubeObject | undefined,
): PreparedPvc {
  const source = sourceOf(object);
  if (source === undefined) return { object };
  const isInPoint = manifest.objects.some(({ key }) => key === source);
  // A PVC that names its volume is not populated any more.
  if (
    existing !== undefined &&
    (textAt(existing, 'status', 'phase') === 'Bound' || volumeNameOf(existing) !== undefined) &&
    (isInPoint || sourceOf(existing) !== undefined)
  )
    return { object: withSourceOf(object, existing) };
  if (isInPoint) return { object };
  const { kind, metadata } = object;
  const note = `${kind} ${metadata.name} is empty: it was created without its data source ${source}, which is not in the recovery point`;
  return { object: withoutSource(object), note };
}

/** Returns the refKey of a PVC's data source. The API server keeps the two fields equal. */
function sourceOf(object: KubeObject): string | undefined {
  const source = fieldsAt(object, 'spec', 'dataSourceRef') ?? fieldsAt(object, 'spec', 'dataSource');
  const kind = textAt(source, 'kind');
  const name = textAt(source, 'name');
  const namespace = textAt(source, 'namespace') ?? object.metadata.namespace;
  if (kind === undefined || name === undefined || namespace === undefined) return undefined;
  return refKey({ group: textAt(source, 'apiGroup') ?? '', kind, namespace, name });
}
