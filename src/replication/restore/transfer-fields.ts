/**
 * Transfers the fields of all restored objects to their field managers in the source. It costs one write per object,
 * so most wait until the application is serving. A status that an operator has replaced since is written again.
 */

import { type KubeObject, objectKey } from '../../api/object.ts';
import { alike } from '../../domain/base/alike.ts';
import { memoize } from '../../domain/base/memoize.ts';
import { workloadsOwnedBy } from '../../domain/data/operators/operator-managed.ts';
import { kindOf } from '../../domain/objects/kinds.ts';
import type { ResourceType } from '../../system/kube/cluster.ts';
import { KubeError } from '../../system/kube/errors.ts';
import { MAX_PARALLEL_REQUESTS, retryOnConflict } from '../../system/kube/requests.ts';
import { withSecondAttempt } from '../../system/request-outcome.ts';
import { orError } from '../../system/runtime/deadline.ts';
import { inParallel } from '../../system/runtime/parallel.ts';
import type { OpenPoint } from '../engine.ts';
import { transferredManagedFields } from '../objects/field-ownership.ts';
import { skipFirstBackup } from './run-once.ts';
import type { RestoreContext } from './sessions.ts';
import type { Target } from './target.ts';

interface Restored {
  readonly found: KubeObject;
  readonly captured: KubeObject;
}

const hasOperatedWorkloads = memoize((point: RestoreContext['point']) =>
  point.manifest.objects.some(({ key }) => workloadsOwnedBy(key, point).length > 0),
);

/**
 * Transfers the fields of a Secret or ConfigMap as soon as it is restored. An operator may put its resourceVersion in
 * a Pod template, so a later write would restart the application. @throws KubeError
 */
export async function transferEarly(
  restored: Restored,
  { point, target }: RestoreContext,
  signal: AbortSignal,
): Promise<void> {
  if (!['Secret', 'ConfigMap'].includes(kindOf(restored.found))) return;
  if (!hasOperatedWorkloads(point)) return;
  const served = await target.serves(objectKey(restored.captured), restored.captured, signal);
  if (served.kind === 'served') await handOverOne(restored, served.type, target, signal);
}

/** See Restorer.transferFields. @throws the reason of `signal` */
export async function transferFields(
  point: OpenPoint,
  target: Target,
  signal: AbortSignal,
): Promise<readonly string[]> {
  const problems: string[] = [];
  const forEach = <Item>(items: readonly Item[], work: (item: Item) => Promise<void>) =>
    inParallel(items, MAX_PARALLEL_REQUESTS, async (item) => {
      const error = await orError(
        withSecondAttempt(() => work(item), signal),
        KubeError,
        signal,
      );
      if (error !== undefined) problems.push(error.message);
    });
  const objects = point.manifest.objects.flatMap(({ key }) => point.object(key) ?? []);
  const parts = alike(objects, ({ apiVersion, kind, metadata }) => [apiVersion, kind, metadata.namespace]);
  await forEach(parts, async (part) => {
    const served = await target.serves(objectKey(part[0]), part[0], signal);
    if (served.kind !== 'served') return;
    const { type } = served;
    const restored = await restoredOf(part, type, target, signal);
    await forEach(restored, (pair) => handOverOne(pair, type, target, signal));
    await forEach(restored, (pair) => skipFirstBackup(target.cluster, point, pair, signal));
  });
  return problems;
}

/** Pairs captured objects with their live copies. @param part objects of one kind and namespace. @throws KubeError */
async function restoredOf(
  part: readonly KubeObject[],
  type: ResourceType,
  { cluster }: Target,
  signal: AbortSignal,
): Promise<readonly Restored[]> {
  const byName = new Map(part.map((captured) => [captured.metadata.name, captured]));
  const namespace = part[0]?.metadata.namespace;
  const keep = ({ metadata }: KubeObject): boolean => byName.has(metadata.name);
  // Cluster-scoped kinds can have very many unrelated objects, so get those by name.
  const items =
    namespace === undefined
      ? await inParallel([...byName.keys()], MAX_PARALLEL_REQUESTS, (name) =>
          cluster.get(type, { name }, signal),
        )
      : (await cluster.list(type, { namespace, keep }, signal)).items;
  return items.flatMap((found) => {
    const captured = byName.get(found?.metadata.name ?? '');
    return found === undefined || captured === undefined ? [] : [{ found, captured }];
  });
}

/** @throws KubeError */
async function handOverOne(
  { found, captured }: Restored,
  type: ResourceType,
  { cluster }: Target,
  signal: AbortSignal,
): Promise<void> {
  const write = async (live: KubeObject): Promise<void> => {
    const managedFields = transferredManagedFields(live, captured);
    const { resourceVersion } = live.metadata;
    if (managedFields !== undefined)
      await cluster.mergePatch(type, live.metadata, { metadata: { resourceVersion, managedFields } }, signal);
  };
  await retryOnConflict(cluster, type, found, write, signal);
}
