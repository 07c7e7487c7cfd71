/** Decides whether the store's record of a scenario keeps a recovery from starting its application. Pure. */
import type { OwnerRecord } from '../../../api/owner-record.ts';
import type { DRScenarioStatus } from '../../../api/v1alpha1/dr-scenario.ts';
import type { OwnershipStatus } from '../../../api/v1alpha1/dr-scenario-ownership.ts';
import { millis } from '../../base/time.ts';
import { currentAsOf, isAhead } from '../../data/points/point-age.ts';
import {
  describeSince,
  type LeftOutScenario,
  OWNERSHIP_STATES,
} from '../../records/scenario/ownership-states.ts';

type Stored = Pick<OwnerRecord, 'ownership' | 'deletedAt'>;

const isOutdated = (since: string, capturedAt: string): boolean =>
  isAhead(millis(Date.parse(since) - Date.parse(capturedAt)));

/** Whether another scenario may take its objects. @param capturedAt of its newest point, if one is left */
export function isStoredRelease({ ownership, deletedAt }: Stored, capturedAt: string | undefined): boolean {
  const since = deletedAt ?? (ownership?.state === 'TakenOver' ? ownership.since : undefined);
  return since !== undefined && !isOutdated(since, capturedAt ?? since);
}

/**
 * @param capturedAt of the scenario's newest point. One that is clearly later shows that the record is outdated.
 * @param at the time to go back to. What was retired later was still running then.
 */
export function storedRetirement(
  { ownership, deletedAt }: Stored,
  capturedAt: string,
  at = Infinity,
): Omit<LeftOutScenario, 'key'> | undefined {
  const holds = (since: string): boolean => Date.parse(since) <= at && !isOutdated(since, capturedAt);
  const isLeftOut =
    ownership && OWNERSHIP_STATES[ownership.state].isLeftOut && ownership.hasOnlyBucket !== true;
  if (isLeftOut === true && holds(ownership.since))
    return { message: describeSince(ownership), isDeleted: ownership.state === 'NamespaceDeleted' };
  return deletedAt !== undefined && holds(deletedAt)
    ? { message: describeSince({ message: 'its DRScenario was deleted', since: deletedAt }), isDeleted: true }
    : undefined;
}

/** A namespace's deletion that is later than all that the status knows, for example after a restore of etcd. */
export function forgottenDeletion(
  { ownership, deletedAt }: Stored,
  { recoveryPoint, placement }: Pick<DRScenarioStatus, 'recoveryPoint' | 'placement'>,
): OwnershipStatus | undefined {
  if (ownership?.state !== 'NamespaceDeleted' || deletedAt !== undefined) return undefined;
  const seenAt = (recoveryPoint && currentAsOf(recoveryPoint)) ?? 0;
  const movedAt = placement === undefined ? 0 : Date.parse(placement.startedAt);
  return Date.parse(ownership.since) > Math.max(seenAt, movedAt) ? ownership : undefined;
}

/** For a scenario that is recovered whatever its record says. */
export function storedWarnings(
  record: OwnerRecord | 'unreadable' | undefined,
  capturedAt: string,
): readonly string[] {
  if (record === 'unreadable')
    return ['it may be retired: its record in the store is damaged, or signed with another key'];
  const retirement = record && storedRetirement(record, capturedAt);
  if (retirement !== undefined) return [retirement.message];
  return record?.ownership?.hasOnlyBucket === true
    ? [`${describeSince(record.ownership)}, so this bucket has no newer point`]
    : [];
}
