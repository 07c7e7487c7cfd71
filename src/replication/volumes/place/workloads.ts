/** Finds the workload of a PVC in a recovery point. */
import { arrayAt, at } from '../../../api/fields.ts';
import type { KubeObject } from '../../../api/object.ts';
import { memoize } from '../../../domain/base/memoize.ts';
import { workloadsOf } from '../../../domain/data/volumes/pod-ties.ts';
import type { Workload } from '../../../domain/data/volumes/scheduling.ts';
import { pvcNameFromKey } from '../../../domain/data/volumes/unprotected.ts';
import { podTemplatesOf } from '../../../domain/objects/pod-template.ts';
import type { OpenPoint } from '../../engine.ts';

/** A point may have thousands of objects, and each of its PVCs asks repeatedly. */
const workloadsIn = memoize((point: OpenPoint) => {
  const { objects, volumes = [] } = point.manifest;
  const owners = objects.flatMap(({ key, pods }) => {
    const object = point.object(key);
    return object !== undefined && (pods !== undefined || podTemplatesOf(object).length > 0)
      ? [{ object, pods }]
      : [];
  });
  const claims = volumes.map(({ claim, strategy, volume }) => {
    const hasManyMode = arrayAt(point.object(claim), 'spec', 'accessModes').some((mode) =>
      String(mode).endsWith('Many'),
    );
    const isShareable = hasManyMode || strategy === 'Shared' || at(volume, 'spec', 'nfs') !== undefined;
    return [pvcNameFromKey(claim), isShareable] as const;
  });
  return workloadsOf(owners, new Map(claims));
});

export const workloadIn = (point: OpenPoint, { metadata }: Pick<KubeObject, 'metadata'>): Workload =>
  workloadsIn(point)(`${metadata.namespace}/${metadata.name}`);
