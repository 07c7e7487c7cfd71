/**
 * Keeps a failover's final capture from being worse than the last good point. Users stop a half-broken application
 * before they fail over, and do not mean it to stay stopped in the target. Pure.
 */
import { at, numberAt } from '../../../api/fields.ts';
import type { KubeObject } from '../../../api/object.ts';
import { PARKED_ANNOTATION } from '../../../api/ownership.ts';
import { firstFew } from '../../base/first-few.ts';
import type { PointManifest, PointObject, PointView } from '../../objects/point-format/point.ts';
import { backendKey } from './endpoints.ts';

/** An object that was stopped since gets its earlier setting, and the baselines from when it ran. */
export function restarted(
  entry: PointObject,
  object: KubeObject,
  lastGood: PointView<'objects'> | undefined,
): PointObject {
  const before = lastGood?.object(entry.key);
  // The fence has stopped a parked object, and no point records that.
  if (before === undefined || object.metadata.annotations?.[PARKED_ANNOTATION] !== undefined) return entry;
  const isScaled = numberAt(object, 'spec', 'replicas') === 0;
  const isSuspended = at(object, 'spec', 'suspend') === true;
  if (!isScaled && !isSuspended) return entry;
  const { stood, ran, pods, restart } = lastGood?.manifest.objects.find(({ key }) => key === entry.key) ?? {};
  const replicas = restart?.replicas ?? numberAt(before, 'spec', 'replicas') ?? 0;
  const settings = {
    ...(isScaled && replicas > 0 && { replicas }),
    ...(isSuspended && (restart?.suspend ?? at(before, 'spec', 'suspend')) !== true && { suspend: false }),
  };
  return Object.keys(settings).length === 0
    ? entry
    : { ...entry, restart: settings, ...(stood && { stood }), ...(ran && { ran }), ...(pods && { pods }) };
}

/** Explains why the application would not serve from the final capture, although it would from the last good point. */
export function describeRegression(lastGood: PointManifest, final: PointManifest): string | undefined {
  const entries = new Map(final.objects.map((entry) => [entry.key, entry]));
  const deleted = lastGood.objects.flatMap(({ key, backend }) => {
    const [service, workload] = [entries.get(key), backend && backendKey(key, backend)];
    const isOrphaned = service !== undefined && service.backend === undefined;
    return isOrphaned && workload !== undefined && !entries.has(workload) ? [workload] : [];
  });
  return deleted.length === 0
    ? undefined
    : `since recovery point ${lastGood.name}, the backend of a Service was deleted: ${firstFew([...new Set(deleted)], 3)}`;
}
