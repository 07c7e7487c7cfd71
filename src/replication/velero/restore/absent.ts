/**
 * Selects the objects of a recovery point that Velero must create in the target. Existing objects are skipped: if
 * Antipode owns them, it updates them without Velero.
 */
import { groupOf, type KubeObject } from '../../../api/object.ts';
import type { Cluster } from '../../../kube/cluster.ts';
import { inParallel } from '../../../kube/parallel.ts';
import type { OpenPoint } from '../../engine.ts';
import { pvcsWithoutDataMover } from './pvc-uploads.ts';

const MAX_CONCURRENT_REQUESTS = 8;

/** Returns the sorted keys of the objects to create. @throws KubeError */
export async function absentOf(
  keys: readonly string[],
  point: OpenPoint,
  target: Cluster,
  signal: AbortSignal,
): Promise<readonly string[]> {
  const nativePvcs = pvcsWithoutDataMover(point.manifest);
  const veleroKeys = keys.filter((key) => !nativePvcs.has(key));
  const absent = await inParallel(veleroKeys, MAX_CONCURRENT_REQUESTS, async (key) => {
    const object = point.object(key);
    return object !== undefined && (await isAbsent(object, target, signal)) ? [key] : [];
  });
  return absent.flat().toSorted();
}

/** Also returns false if the object cannot be created yet because its kind or namespace is missing. */
async function isAbsent(object: KubeObject, target: Cluster, signal: AbortSignal): Promise<boolean> {
  const { namespace } = object.metadata;
  const group = groupOf(object.apiVersion);
  const type = await target.typeFor({ group, kind: object.kind }, signal);
  if (type === undefined) return false;
  if (namespace !== undefined) {
    const namespaces = await target.typeFor({ apiVersion: 'v1', kind: 'Namespace' }, signal);
    const namespaceObject = namespaces && (await target.get(namespaces, { name: namespace }, signal));
    if (namespaceObject === undefined || namespaceObject.metadata.deletionTimestamp !== undefined)
      return false;
  }
  return (await target.get(type, object.metadata, signal)) === undefined;
}
