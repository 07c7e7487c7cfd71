/** A view of a recovery point without the objects that the access rules deny. Each is reported as a missing dependency. */

import { textAt } from '../../api/fields.ts';
import { objectKey } from '../../api/object.ts';
import type { Denial } from '../../domain/base/denial.ts';
import { reduceManifest } from '../../domain/data/transforms/transform-manifest.ts';
import type { LeftOutReason } from '../../domain/graph/types.ts';
import type { Passage } from '../../domain/records/access/grant.ts';
import { deniedObjects } from '../../domain/records/access/objects.ts';
import type { OpenPoint } from '../engine.ts';

export const passageOf = ({ access, manifest }: OpenPoint): Passage => ({
  source: access?.grants.get(manifest.sourceRegion),
  target: access?.grants.get(access.target),
});

/** @param namespaces maps the source's namespaces to those of the target */
export function permittedPoint(point: OpenPoint, namespaces: ReadonlyMap<string, string>): OpenPoint {
  const passage = passageOf(point);
  if (passage.source === undefined && passage.target === undefined) return point;
  const { objects, finishedJobs, lacks = [] } = point.manifest;
  const all = [...objects.flatMap(({ key }) => point.object(key) ?? []), ...(finishedJobs ?? [])];
  const denied = new Map([
    ...misboundPvcs(point),
    ...deniedObjects(all, passage, (name) => namespaces.get(name) ?? name),
  ]);
  if (denied.size === 0) return point;
  const omitted = [...denied].map(([object, { cause, remedy }]) => ({
    object,
    message: `it is not restored, because ${cause}`,
    remedy,
  }));
  return {
    ...point,
    manifest: {
      ...reduceManifest(point.manifest, new Set(denied.keys()), 'AccessDenied' satisfies LeftOutReason),
      finishedJobs: finishedJobs?.filter((job) => !denied.has(objectKey(job))),
      lacks: [...omitted, ...lacks],
    },
    object: (key) => (denied.has(key) ? undefined : point.object(key)),
  };
}

/** A point of release 0.2.0 can have the data of any volume that a Lost PVC named. */
const misboundPvcs = (point: OpenPoint): readonly (readonly [string, Denial])[] =>
  (point.manifest.volumes ?? [])
    .filter(
      ({ claim, volume }) =>
        volume !== undefined && textAt(point.object(claim), 'status', 'phase') === 'Lost',
    )
    .map(({ claim }) => [
      claim,
      { cause: 'its volume was bound to another PVC', remedy: 'delete the PVC in the source region' },
    ]);
