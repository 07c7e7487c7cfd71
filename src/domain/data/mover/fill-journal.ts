/**
 * The annotations of a staging PVC are its journal. The volume was made equal to the snapshot in `holds`, and
 * `filling` is set from before a Pod may write until it has flushed everything. A disk can lose files without a
 * trace in the API, so a hand-over also needs a recent comparison with the snapshot. Pure.
 */
import { fromRfc3339, type Instant, minutes, toRfc3339 } from '../../base/time.ts';
import { OMITTED_BLOCKS } from './block-copy.ts';

export const HOLDS_ANNOTATION = 'antipode.dev/holds';
export const FILLING_ANNOTATION = 'antipode.dev/filling';
/** `started` while a Pod runs for an execution, then the time of its success. An administrator may set `skip`. */
export const COMPARED_ANNOTATION = 'antipode.dev/compared';
/** Set if the storage refused to set owners. */
export const LACKS_OWNERS_ANNOTATION = 'antipode.dev/lacks-owners';

/** On a PersistentVolume that is being handed over: when that began. */
export const HANDOVER_ANNOTATION = 'antipode.dev/handover-started';

/** On a PersistentVolume: the execution that handed it over, as JSON. Only that one may replace it. */
export const SUPPLY_ANNOTATION = 'antipode.dev/supplied';

/** On a PersistentVolume that got an earlier copy because the point's own was damaged: the time of its data. */
export const OLDER_DATA_ANNOTATION = 'antipode.dev/data-as-of';

/** On a PersistentVolume whose copy relies on tracking that was later found to omit blocks. */
export const LACKS_BLOCKS_ANNOTATION = 'antipode.dev/may-lack-blocks';
/** On a PersistentVolume: why the application may be unable to use the restored device. */
export const DEVICE_WARNING_ANNOTATION = 'antipode.dev/device-warning';

/** A hand-over follows its comparison within seconds, unless the execution was interrupted. */
const COMPARISON_LIFETIME = minutes(2);

type Journal = Readonly<Record<string, string>> | undefined;

export interface FillGoal {
  readonly snapshot: string;
  readonly isForHandOver: boolean;
}

/** Whether only the comparison stands between the volume and its hand-over. */
export const needsOnlyComparison = (journal: Journal, goal: FillGoal): boolean =>
  goal.isForHandOver && journal?.[HOLDS_ANNOTATION] === goal.snapshot;

export const isComparisonSkipped = (journal: Journal, goal: FillGoal): boolean =>
  needsOnlyComparison(journal, goal) && journal?.[COMPARED_ANNOTATION] === 'skip';

export function isFilled(journal: Journal, goal: FillGoal, now: Instant): boolean {
  if (isComparisonSkipped(journal, goal)) return true;
  if (journal?.[HOLDS_ANNOTATION] !== goal.snapshot || journal[FILLING_ANNOTATION] !== undefined)
    return false;
  const comparedAt = fromRfc3339(journal[COMPARED_ANNOTATION] ?? '');
  return (
    !goal.isForHandOver || (comparedAt !== undefined && Math.abs(now - comparedAt) < COMPARISON_LIFETIME)
  );
}

/** The patch before a Pod starts. A comparison keeps `holds`, because it writes only what differs from that snapshot. */
export const beforeFill = (journal: Journal, { snapshot, isForHandOver }: FillGoal) => ({
  [HOLDS_ANNOTATION]: journal?.[HOLDS_ANNOTATION] === snapshot ? snapshot : null,
  [FILLING_ANNOTATION]: snapshot,
  [COMPARED_ANNOTATION]: isForHandOver ? 'started' : null,
});

/** The patch after a Pod has succeeded. One that a background refresh started may have ended long ago. */
export const afterFill = (journal: Journal, { snapshot, isForHandOver }: FillGoal, now: Instant) => ({
  [HOLDS_ANNOTATION]: snapshot,
  [FILLING_ANNOTATION]: null,
  [COMPARED_ANNOTATION]:
    isForHandOver && journal?.[COMPARED_ANNOTATION] === 'started' ? toRfc3339(now) : null,
});

/**
 * The patch after a Pod has rejected its task. An image of another version must not block a failover.
 * @returns undefined unless the task was a comparison
 */
export const afterRejection = (journal: Journal, { snapshot, isForHandOver }: FillGoal) =>
  journal?.[HOLDS_ANNOTATION] === snapshot
    ? { [FILLING_ANNOTATION]: null, [COMPARED_ANNOTATION]: isForHandOver ? 'skip' : null }
    : undefined;

/** The patch after a Pod got no node. The hand-over has not touched the volume, so it is set aside and not deleted. */
export const afterUnscheduled = (journal: Journal) =>
  journal?.[COMPARED_ANNOTATION] === 'started' ? { [COMPARED_ANNOTATION]: null } : {};

/** The entries that a hand-over copies to the PersistentVolume, for {@link handOverWarnings}. */
export const handOverRecord = (journal: Journal) =>
  Object.fromEntries(
    [COMPARED_ANNOTATION, LACKS_OWNERS_ANNOTATION].map((key) => [key, journal?.[key] ?? null]),
  );

export const handOverWarnings = (record: Journal = {}): readonly string[] =>
  [
    record[OLDER_DATA_ANNOTATION] !== undefined &&
      `its copy in the recovery point, or another of the same database, is damaged, so it has the data of ${record[OLDER_DATA_ANNOTATION]}. Check that this fits the data of the other PVCs`,
    record[LACKS_BLOCKS_ANNOTATION] !== undefined && OMITTED_BLOCKS,
    record[DEVICE_WARNING_ANNOTATION],
    record[COMPARED_ANNOTATION] === 'skip' &&
      "its pre-filled volume was not compared with the recovery point, on request or because the region's mover image is too old. Check its files",
    record[LACKS_OWNERS_ANNOTATION] !== undefined &&
      'its files were restored without their owners, because its storage refuses chown. Check that the application can use them',
  ].filter((warning) => typeof warning === 'string');
