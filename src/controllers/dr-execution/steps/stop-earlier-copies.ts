/**
 * Stops workloads that an earlier execution restored into other namespaces and that this one is about to start
 * again, because two copies would process the same work. Nothing is deleted. As for a standby, the change is
 * recorded on each object.
 */

import { numberAt } from '../../../api/fields.ts';
import { type KubeObject, parseRefKey, refKey } from '../../../api/object.ts';
import { isOurs } from '../../../api/ownership.ts';
import { planStop } from '../../../domain/data/standby/inert.ts';
import { podTemplatesOf } from '../../../domain/objects/pod-template.ts';
import type { ExecutionPlan } from '../../../domain/records/journal/plan-kind.ts';
import type { OpenPoint } from '../../../replication/engine.ts';
import type { RestoreContext } from './in-region.ts';

export interface Stopped {
  /** The keys of workloads that still have Pods. */
  readonly running: readonly string[];
  /** The keys of workloads that Antipode does not know how to stop. They must be stopped manually. */
  readonly unstoppable: readonly string[];
}

/**
 * Idempotent.
 * @param isStarted whether a unit will start in its new namespace; if not, the old copy keeps running
 * @throws KubeError
 */
export async function stopEarlierCopies(
  moved: NonNullable<ExecutionPlan['moved']>,
  isStarted: (unit: string) => boolean,
  { point, target, identity }: Pick<RestoreContext, 'target' | 'identity'> & { readonly point: OpenPoint },
  signal: AbortSignal,
): Promise<Stopped> {
  const before = new Map(moved.map(({ from, to }) => [to, from]));
  const wanted = new Set(point.manifest.objects.map(({ key }) => key));
  const running: string[] = [];
  const unstoppable: string[] = [];
  const starting = point.manifest.units.flatMap(({ id, objects }) => (isStarted(id) ? objects : []));
  for (const key of starting) {
    const ref = parseRefKey(key);
    const namespace = before.get(ref?.namespace ?? '');
    const object = point.object(key);
    if (ref === undefined || namespace === undefined || object === undefined || !runsPods(object)) continue;
    const oldRef = { ...ref, namespace };
    if (wanted.has(refKey(oldRef))) continue;
    const type = await target.typeFor(ref, signal);
    const live = type === undefined ? undefined : await target.get(type, oldRef, signal);
    if (type === undefined || live === undefined || !isOurs(live, identity)) continue;
    const stopping = planStop(live);
    if (stopping.kind === 'patch') await target.mergePatch(type, oldRef, stopping.patch, signal);
    if (stopping.kind === 'unknown') unstoppable.push(refKey(oldRef));
    else if (podCount(live) > 0) running.push(refKey(oldRef));
  }
  return { running, unstoppable };
}

const runsPods = (object: KubeObject): boolean =>
  podTemplatesOf(object).length > 0 || numberAt(object, 'spec', 'replicas') !== undefined;

/** Each kind reports its Pod count in a different status field. */
const podCount = (live: KubeObject): number =>
  Math.max(
    ...['replicas', 'active', 'currentNumberScheduled'].map((field) => numberAt(live, 'status', field) ?? 0),
  );
