/**
 * A read-only check for anything that would stop a recovery partway. It lists each kind instead of getting each object,
 * and skips namespaces that do not exist yet.
 */
import type { KubeObject } from '../../api/object.ts';
import type { ResourceType } from '../../system/kube/cluster.ts';
import { KubeError } from '../../system/kube/errors.ts';
import { inParallel } from '../../system/runtime/parallel.ts';
import type { OpenPoint } from '../engine.ts';
import type { ScenarioIdentity } from '../scenario.ts';
import { beingDeleted, blockerFromError, foreign, type RestoreBlocker } from './blockers.ts';
import { decideInTarget } from './decide-in-target.ts';
import { describeDeniedPermission } from './denied-bindings.ts';
import type { Target } from './target.ts';

/** The maximum number of concurrent requests. */
const PARALLEL = 8;

interface Entry {
  readonly key: string;
  readonly object: KubeObject;
}

/** The captured objects of one kind and namespace. One list request covers all of them. */
interface Group {
  readonly first: Entry;
  readonly entries: readonly Entry[];
  readonly namespace: string | undefined;
}

interface Inspection {
  readonly target: Target;
  readonly point: OpenPoint;
  readonly scenario: ScenarioIdentity;
  /** Caches the target's namespaces by name. */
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
  const found = await inParallel(
    groupsOf(point),
    PARALLEL,
    async (group): Promise<readonly RestoreBlocker[]> => {
      try {
        return await inspect(group, inspection, signal);
      } catch (error) {
        if (signal.aborted || !(error instanceof KubeError)) throw error;
        if (describeDeniedPermission(group.first.key, point, error) !== undefined) return [];
        const blocker = blockerFromError(group.first.key, error);
        return [blocker.kind === 'blocked' ? { ...blocker, isUnreadable: true } : blocker];
      }
    },
  );
  const position = new Map(point.manifest.objects.map(({ key }, index) => [key, index]));
  const rank = ({ key }: RestoreBlocker): number => position.get(key) ?? 0;
  return found.flat().toSorted((a, b) => rank(a) - rank(b));
}

function groupsOf(point: OpenPoint): readonly Group[] {
  const groups = new Map<string, Entry[]>();
  for (const { key } of point.manifest.objects) {
    const object = point.object(key);
    if (object === undefined) continue;
    const id = [object.apiVersion, object.kind, object.metadata.namespace ?? ''].join(' ');
    groups.getOrInsert(id, []).push({ key, object });
  }
  return [...groups.values()].flatMap((entries) => {
    const [first] = entries;
    return first === undefined ? [] : [{ first, entries, namespace: first.object.metadata.namespace }];
  });
}

/** @throws KubeError */
async function inspect(
  { first, entries, namespace }: Group,
  { target, point, scenario, namespaces }: Inspection,
  signal: AbortSignal,
): Promise<readonly RestoreBlocker[]> {
  // If the CRD is part of the point and not installed yet, no conflicting object can exist.
  const served = await target.serves(first.key, first.object, signal);
  if (served.kind === 'obstacle') return target.defines(first.object) ? [] : [served.obstacle];
  if (namespace !== undefined) {
    const found = await namespaces.getOrInsertComputed(namespace, () => target.namespace(namespace, signal));
    if (found === undefined && point.object(`Namespace/${namespace}`) !== undefined) {
      target.presence.markGroupAbsent(first.key);
      return [];
    }
    const blocker = target.namespaceBlocker(first.key, namespace, found);
    if (blocker !== undefined) return [blocker];
  }
  const existing = await existingOf({ first, entries, namespace }, served.type, target, signal);
  const { cluster } = target;
  const blockers = await inParallel(entries, PARALLEL, async ({ key, object }) => {
    const found = { captured: object, existing: existing.get(object.metadata.name), type: served.type };
    const decision = await decideInTarget({ cluster, point, scenario }, key, found, signal);
    if (decision.kind === 'foreign') return [foreign(key, cluster.name, decision)];
    if (decision.kind === 'being-deleted')
      return [beingDeleted(key, 'an object with this name', decision.existing, cluster.name)];
    return [];
  });
  return blockers.flat();
}

/**
 * Returns the existing objects by name. Cluster-scoped kinds can have very many unrelated objects, so those are
 * fetched individually.
 */
async function existingOf(
  { first, entries, namespace }: Group,
  type: ResourceType,
  target: Target,
  signal: AbortSignal,
): Promise<ReadonlyMap<string, KubeObject>> {
  if (namespace !== undefined) {
    const items = await target.presence.list(first.key, type, namespace, signal);
    return new Map(items.map((item) => [item.metadata.name, item]));
  }
  const existing = new Map<string, KubeObject>();
  for (const { object } of entries) {
    const { name } = object.metadata;
    const found = await target.cluster.get(type, { name }, signal);
    if (found !== undefined) existing.set(name, found);
  }
  return existing;
}
