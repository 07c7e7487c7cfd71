/** Lists every kind of a cluster once, for `scan` and a policy's coverage. It keeps no data of Secrets or ConfigMaps. */

import { arrayAt, fieldsAt, isFields, omit, pick } from '../../api/fields.ts';
import type { KubeObject } from '../../api/object.ts';
import { fieldManagersOf } from '../../domain/graph/gitops/field-managers.ts';
import { isInfrastructureKind, releaseOf } from '../../domain/graph/selection/cluster-components.ts';
import { kindName } from '../../domain/objects/kinds.ts';
import { LAST_APPLIED } from '../../domain/objects/labels.ts';
import type { Cluster, ResourceType } from '../../system/kube/cluster.ts';
import { KubeError } from '../../system/kube/errors.ts';
import { isRejection } from '../../system/request-outcome.ts';
import { inParallel } from '../../system/runtime/parallel.ts';
import { canonicalJson, sha256 } from '../objects/digest.ts';
import { withoutKeys } from '../objects/editing.ts';
import { isCopyable } from './source.ts';

export interface InventoryScope {
  /** The kinds that are numerous are listed only in these namespaces. */
  readonly namespaces: readonly string[];
  /** Whether to read nothing outside those namespaces. */
  readonly isConfined: boolean;
  readonly keep: (object: KubeObject) => boolean;
}

const NUMEROUS: ReadonlySet<string> = new Set(['ConfigMap', 'Pod', 'Secret']);
/** A workload or a Service stands for these. */
const DERIVED: ReadonlySet<string> = new Set([
  'ControllerRevision.apps',
  'ReplicaSet.apps',
  'Endpoints',
  'EndpointSlice.discovery.k8s.io',
]);

/** @returns the objects, and why a kind could not be listed, by its name. @throws KubeError if the cluster does not answer */
export async function listInventory(
  cluster: Cluster,
  types: readonly ResourceType[],
  { namespaces, isConfined, keep }: InventoryScope,
  signal: AbortSignal,
): Promise<{ readonly objects: readonly KubeObject[]; readonly unread: ReadonlyMap<string, string> }> {
  const requests = types.filter(isCopyable).flatMap((type) => {
    const kind = kindName(type.group, type.kind);
    if (DERIVED.has(kind) || isInfrastructureKind(kind) || (isConfined && !type.namespaced)) return [];
    const places = isConfined || NUMEROUS.has(kind) ? namespaces.map((namespace) => ({ namespace })) : [{}];
    return places.map((place) => ({ type, kind, place }));
  });
  const unread = new Map<string, string>();
  const lists = await inParallel(requests, 3, async ({ type, kind, place }) => {
    try {
      return (await cluster.list(type, { ...place, keep, transform: outline }, signal)).items;
    } catch (error) {
      if (!(error instanceof KubeError)) throw error;
      if (error.status === undefined && error.code !== 'Malformed' && !isRejection(error)) throw error;
      // The kind has been removed, or was never listable.
      if (error.code !== 'NotFound' && error.status !== 405) unread.set(kind, error.message);
      return [];
    }
  });
  return { objects: lists.flat(), unread };
}

/** Drops the bulk of the metadata, but keeps who wrote the object. */
export const briefMetadata = (object: KubeObject): KubeObject['metadata'] => ({
  ...object.metadata,
  annotations: withoutKeys(object.metadata.annotations, [LAST_APPLIED]) ?? {},
  managedFields: fieldManagersOf(object).map((manager) => ({ manager })),
});

function outline({ data, binaryData: _binary, ...object }: KubeObject): KubeObject {
  const brief = { ...object, metadata: briefMetadata(object) };
  if (object.kind === 'Secret') return { ...brief, dataDigest: sha256(canonicalJson(data)) };
  if (object.kind !== 'CustomResourceDefinition') return brief;
  const versions = arrayAt(object, 'spec', 'versions')
    .filter(isFields)
    .map((version) => omit(version, ['schema']));
  return { ...brief, spec: { ...fieldsAt(object, 'spec'), versions } };
}

/**
 * Whether two listed objects of one name hold different keys or permissions. Settings often differ between regions on
 * purpose, and so do the generated certificates and the versions of a release.
 */
export function hasOtherContent(original: KubeObject, other: KubeObject): boolean {
  const contentOf = (object: KubeObject): string =>
    canonicalJson(pick({ ...object }, ['dataDigest', 'rules', 'roleRef', 'subjects']));
  return (
    releaseOf(original) === undefined &&
    original['aggregationRule'] === undefined &&
    contentOf(original) !== contentOf(other)
  );
}
