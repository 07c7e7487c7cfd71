/**
 * A read-only check for anything that would stop a recovery partway. It lists each kind instead of getting each object,
 * and skips namespaces that do not exist yet.
 */
import { type KubeObject, objectKey } from '../../api/object.ts';
import { alike } from '../../domain/base/alike.ts';
import { KubeError } from '../../system/kube/errors.ts';
import { MAX_PARALLEL_REQUESTS } from '../../system/kube/requests.ts';
import { orError } from '../../system/runtime/deadline.ts';
import { inParallel } from '../../system/runtime/parallel.ts';
import type { OpenPoint } from '../engine.ts';
import type { ScenarioIdentity } from '../scenario.ts';
import {
  blockerFromError,
  describeDeniedPermission,
  foreign,
  nameBeingDeleted,
  type RestoreBlocker,
} from './blockers.ts';
import { decideInTarget } from './decide-in-target.ts';
import type { Target } from './target.ts';

interface Inspection {
  readonly target: Target;
  readonly point: OpenPoint;
  readonly scenario: ScenarioIdentity;
  readonly namespaces: Map<string, Promise<KubeObject | undefined>>;
}

/** See Engine.preflight. Results follow the point's object order. Errors from the target are returned, not thrown. */
export async function preflight(
  point: OpenPoint,
  scenario: ScenarioIdentity,
  target: Target,
  signal: AbortSignal,
): Promise<readonly RestoreBlocker[]> {
  const inspection: Inspection = { target, point, scenario, namespaces: new Map() };
  const objects = point.manifest.objects.flatMap(({ key }) => point.object(key) ?? []);
  // One list request covers the objects of one kind and namespace.
  const groups = alike(objects, ({ apiVersion, kind, metadata }) => [apiVersion, kind, metadata.namespace]);
  const found = await inParallel(groups, MAX_PARALLEL_REQUESTS, async (group) => {
    const result = await orError(inspect(group, inspection, signal), KubeError, signal);
    if (!(result instanceof KubeError)) return result;
    const key = objectKey(group[0]);
    if (describeDeniedPermission(key, point, result) !== undefined) return [];
    const blocker = blockerFromError(key, result);
    return [blocker.kind === 'blocked' ? { ...blocker, isUnreadable: true } : blocker];
  });
  const position = new Map(point.manifest.objects.map(({ key }, index) => [key, index]));
  const rank = ({ key }: RestoreBlocker): number => position.get(key) ?? 0;
  return found.flat().toSorted((a, b) => rank(a) - rank(b));
}

/** @throws KubeError */
async function inspect(
  group: readonly [KubeObject, ...KubeObject[]],
  { target, point, scenario, namespaces }: Inspection,
  signal: AbortSignal,
): Promise<readonly RestoreBlocker[]> {
  const [first] = group;
  const [firstKey, { namespace }] = [objectKey(first), first.metadata];
  // If the CRD is part of the point and not installed yet, no conflicting object can exist.
  const served = await target.serves(firstKey, first, signal);
  if (served.kind === 'obstacle') return target.defines(first) ? [] : [served.obstacle];
  if (namespace !== undefined) {
    const found = await namespaces.getOrInsertComputed(namespace, () => target.namespace(namespace, signal));
    if (found === undefined && point.object(`Namespace/${namespace}`) !== undefined) {
      target.presence.markGroupAbsent(firstKey);
      return [];
    }
    const blocker = target.namespaceBlocker(firstKey, namespace, found);
    if (blocker !== undefined) return [blocker];
  }
  const { cluster } = target;
  // Cluster-scoped kinds can have very many unrelated objects, so those are fetched individually.
  const items =
    namespace === undefined
      ? await inParallel(group, 1, ({ metadata: { name } }) => cluster.get(served.type, { name }, signal))
      : await target.presence.list(firstKey, served.type, namespace, signal);
  const existing = new Map(items.map((item) => [item?.metadata.name, item]));
  const blockers = await inParallel(group, MAX_PARALLEL_REQUESTS, async (object) => {
    const key = objectKey(object);
    const found = { captured: object, existing: existing.get(object.metadata.name), type: served.type };
    const decision = await decideInTarget({ cluster, point, scenario }, key, found, signal);
    if (decision.kind === 'foreign') return [foreign(key, cluster.name, decision)];
    if (decision.kind === 'being-deleted') return [nameBeingDeleted(key, decision.existing, cluster.name)];
    return [];
  });
  return blockers.flat();
}
