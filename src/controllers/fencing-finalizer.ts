/** Keeps a scenario or an execution from going before its gates are settled. */
import type { KubeObject } from '../api/object.ts';
import type { KindDefinition } from '../api/v1alpha1/kind-definition.ts';
import { GATES_FINALIZER } from '../api/v1alpha1/placement.ts';
import type { Cluster } from '../kube/cluster.ts';
import { resourceOf } from './resources.ts';

export const hasFinalizer = ({ metadata }: KubeObject): boolean =>
  metadata.finalizers?.includes(GATES_FINALIZER) === true;

/** Deleted, with nothing left to settle. */
export const isGone = (object: KubeObject): boolean =>
  object.metadata.deletionTimestamp !== undefined && !hasFinalizer(object);

/** Writes only when it is otherwise. @throws KubeError, Conflict when the object was changed since it was read */
export async function setFinalizer(
  objective: Cluster,
  kind: KindDefinition,
  object: KubeObject,
  isWanted: boolean,
  signal: AbortSignal,
): Promise<void> {
  if (hasFinalizer(object) === isWanted) return;
  const { finalizers: before = [], resourceVersion } = object.metadata;
  const finalizers = isWanted
    ? [...before, GATES_FINALIZER]
    : before.filter((one) => one !== GATES_FINALIZER);
  await objective.mergePatch(
    resourceOf(kind),
    object.metadata,
    { metadata: { resourceVersion, finalizers } },
    signal,
  );
}
