/** Writes fields of a restored object's status, which the API server ignores when the object is created. */
import { definedFields } from '../../api/fields.ts';
import type { KubeObject } from '../../api/object.ts';
import { FIELD_MANAGER } from '../../api/ownership.ts';
import type { Cluster } from '../../system/kube/cluster.ts';

/** @param resourceVersion needed if `status` extends a list that others write too. @throws KubeError */
export const applyStatus = (
  cluster: Cluster,
  { apiVersion, kind, metadata: { namespace, name } }: KubeObject,
  status: unknown,
  signal: AbortSignal,
  resourceVersion?: string,
): Promise<KubeObject> =>
  cluster.apply(
    { apiVersion, kind, metadata: { name, ...definedFields({ namespace, resourceVersion }) }, status },
    { fieldManager: FIELD_MANAGER, force: true, subresource: 'status' },
    signal,
  );
