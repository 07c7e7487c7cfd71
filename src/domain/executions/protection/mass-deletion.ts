/**
 * Detects mass deletions in the source, such as a deleted namespace or a failed upgrade. Captures continue regardless,
 * so the last point that contains the objects would soon be pruned. judge-point.ts chooses the points to compare. Pure.
 */

import { parseRefKey } from '../../../api/object.ts';
import { truncate } from '../../../api/truncate.ts';
import type { DRScenarioSpec } from '../../../api/v1alpha1/dr-scenario.ts';
import { type PointStatus } from '../../../api/v1alpha1/dr-scenario-points.ts';
import { counted, firstFew } from '../../base/first-few.ts';
import { fromRfc3339 } from '../../base/time.ts';
import { isVerified } from '../../data/points/point-data.ts';
import { newestFirst } from '../../data/points/point-order.ts';
import type { Loss } from '../../data/points/source-losses.ts';
import type { VolumeContent } from '../../data/points/volume-destruction.ts';
import { exclusionMatcher, patternMatcher } from '../../graph/selection/exclusion.ts';
import { selectedKindMatcher } from '../../graph/selection/select.ts';
import type { PointManifest } from '../../objects/point-format/point.ts';
import { scopeMatcher } from '../ownership/scenario-objects.ts';

/** The subset of a point's manifest that is compared. */
export interface PointOutline {
  readonly name: string;
  /** The refKeys of the directly selected objects. */
  readonly objects: ReadonlySet<string>;
  readonly include?: PointManifest['include'];
  /** Every other source object that the manifest mentions. */
  readonly others: ReadonlySet<string>;
  /** The name of each PVC's PersistentVolume, if known, by the PVC's refKey. */
  readonly volumes: ReadonlyMap<string, string | undefined>;
  /** For the PVCs that the mover has sampled. */
  readonly contents: ReadonlyMap<string, VolumeContent>;
  /** Everything but `contents` was dropped to save memory. */
  readonly isFilesOnly?: true;
}

export function outlineOf({ name, objects, include, leftOut, volumes = [] }: PointManifest): PointOutline {
  const named = objects.filter(({ why }) => why === undefined).map(({ key }) => key);
  const supporting = objects.filter(({ why }) => why !== undefined).map(({ key }) => key);
  return {
    name,
    objects: new Set(named),
    ...(include && { include }),
    others: new Set([...supporting, ...leftOut.map(({ key }) => key)]),
    volumes: new Map(volumes.map(({ claim, volume }) => [claim, volume?.name])),
    contents: new Map(
      volumes.flatMap(({ claim, restic, instant: time = '' }) => {
        const { sample, bytes = 0, excludedPaths } = restic ?? {};
        const at = fromRfc3339(time);
        return sample === undefined || at === undefined
          ? []
          : [[claim, { sample, bytes, excludedPaths, at }]];
      }),
    ),
  };
}

/** Exempts PVCs from every comparison with this point. */
export const withoutPvcs = (outline: PointOutline, keys: readonly string[]): PointOutline => ({
  ...outline,
  volumes: new Map([...outline.volumes].filter(([key]) => !keys.includes(key))),
  contents: new Map([...outline.contents].filter(([key]) => !keys.includes(key))),
});

/** The point as a move has restored it: on new volumes, in renamed namespaces and without some objects. */
export function afterMove(
  outline: PointOutline,
  rename: (key: string) => string,
  leaveOut: readonly string[] = [],
): PointOutline {
  const omitted = new Set(leaveOut.map(rename));
  return {
    ...outline,
    objects: new Set([...outline.objects].map(rename).filter((key) => !omitted.has(key))),
    volumes: new Map([...outline.volumes.keys()].map((key) => [rename(key), undefined])),
    contents: new Map([...outline.contents].map(([key, content]) => [rename(key), content])),
  };
}

/** Smaller deletions are normal in any application. */
const MIN_DELETED_OBJECTS = 3;
/** The schema's limit for `status.vanished.message`. */
const MAX_MESSAGE_LENGTH = 1024;
const MAX_LISTED_OBJECTS = 5;

/**
 * @param share how much of what is still selected must be gone
 * @returns the loss of the objects and of each PVC among them
 */
export function detectMassDeletion(
  earlier: PointOutline,
  now: PointOutline,
  { namespaces, includeKinds, include = [], excludeKinds, exclude }: DRScenarioSpec['resources'],
  share = 0.5,
): readonly Loss[] {
  // Only the point resolves short names, and only the spec still names a kind whose CRD was deleted.
  const patterns = [...include, ...(now.include ?? [])];
  const isOwn = scopeMatcher({ namespaces, include: patterns });
  const isIncluded = patternMatcher(patterns);
  const isExcluded = exclusionMatcher({ excludeKinds, exclude });
  const isChosen = selectedKindMatcher({ includeKinds });
  const expected = [...earlier.objects].filter((key) => {
    const ref = parseRefKey(key);
    return ref !== undefined && isOwn(key) && (isChosen(ref) || isIncluded(ref)) && !isExcluded(ref);
  });
  const isThere = (key: string): boolean => now.objects.has(key) || now.others.has(key);
  const gone = expected.filter((key) => !isThere(key));
  const pvcs = expected.filter((key) => earlier.volumes.has(key));
  // A StatefulSet recreates a deleted PVC with an empty volume.
  const emptied = pvcs.filter((key) => isDifferent(earlier.volumes.get(key), now.volumes.get(key)));
  const lostPvcs = pvcs.filter((key) => !isThere(key) || emptied.includes(key));
  const isMassDeletion = gone.length >= MIN_DELETED_OBJECTS && gone.length >= share * expected.length;
  if (!isMassDeletion && (lostPvcs.length === 0 || lostPvcs.length < share * pvcs.length)) return [];
  const parts = [
    gone.length > 0 &&
      `${gone.length} of ${counted(expected.length, 'object')} were deleted: ${firstFew(gone, MAX_LISTED_OBJECTS)}`,
    emptied.length > 0 &&
      `${counted(emptied.length, 'PVC')} ${emptied.length === 1 ? 'was' : 'were'} bound to a different volume: ${firstFew(emptied, MAX_LISTED_OBJECTS)}`,
  ].filter((part) => part !== false);
  const message = `since recovery point ${earlier.name}, ${parts.join('; ')}`;
  return [
    { point: earlier.name, message: truncate(message, MAX_MESSAGE_LENGTH) },
    ...lostPvcs.map((claim) => ({
      claim,
      point: earlier.name,
      message: isThere(claim) ? 'has lost its volume' : 'is gone',
    })),
  ];
}

const isDifferent = (before: string | undefined, now: string | undefined): boolean =>
  before !== undefined && now !== undefined && before !== now;

/**
 * Detects that the source is another cluster than the one that an earlier point came from. A cluster that is rebuilt
 * from Git has objects of the same names, but none of their earlier state.
 */
export function detectRebuiltSource(points: readonly PointStatus[], cluster: string | undefined): Loss[] {
  const last = newestFirst(points.filter(isVerified)).find((one) => isDifferent(one.sourceCluster, cluster));
  if (last === undefined) return [];
  const { name: point } = last;
  return [{ point, message: `since recovery point ${point}, the source cluster was replaced by a new one` }];
}
