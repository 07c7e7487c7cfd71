/**
 * The timing of a capture's volume snapshots: how long it waits, how often it may take them, and whether they match.
 * Pure.
 */

import { type KubeObject, parseRefKey } from '../../../api/object.ts';
import type { VolumeStatus, VolumesSpec } from '../../../api/v1alpha1/dr-scenario-volumes.ts';
import { formatDuration, fromRfc3339, type Millis, millis, minutes, parseDuration } from '../../base/time.ts';
import { commonLabels, type Labels, matches } from '../../objects/labels.ts';
import type { PointManifest, PointVolume } from '../../objects/point-format/point.ts';
import { driverProperties } from './drivers.ts';

export const snapshotTimeoutOf = (volumes: VolumesSpec | undefined): Millis =>
  parseDuration(volumes?.snapshotTimeout) ?? minutes(5);

/** For any snapshot or clone that the storage is working on. It may copy the whole disk, which can take hours. */
export const firstSnapshotTimeoutOf = ({ firstSnapshotTimeout = '' }: VolumesSpec): Millis =>
  parseDuration(firstSnapshotTimeout) ?? minutes(4 * 60);

// Cloud storage limits how often a volume may be snapshotted. Captures keep to that limit.

export interface SnapshotLimit {
  /** From the start of one capture to the start of the next. */
  readonly interval: Millis;
  readonly because: string;
}

export function snapshotLimit(
  spec: VolumesSpec,
  volumes: readonly Pick<VolumeStatus, 'snapshotDriver'>[] = [],
): SnapshotLimit | undefined {
  const requested = parseDuration(spec.minSnapshotInterval);
  if (requested !== undefined)
    return { interval: requested, because: `minSnapshotInterval is ${formatDuration(requested)}` };
  const limits = volumes.flatMap(({ snapshotDriver: driver }) => {
    if (driver === undefined) return [];
    const interval = parseDuration(driverProperties(driver, spec).minSnapshotInterval);
    return interval === undefined
      ? []
      : { interval, because: `${driver} allows a snapshot every ${formatDuration(interval)}` };
  });
  return limits.toSorted((a, b) => b.interval - a.interval)[0];
}

/** How long the last capture did nothing but wait for its snapshots. */
export const snapshotWaitOf = (volumes: readonly Pick<VolumeStatus, 'snapshotMillis'>[] = []): Millis =>
  millis(Math.max(0, ...volumes.map(({ snapshotMillis = 0 }) => snapshotMillis)));

/**
 * A VolumeGroupSnapshot selects PVCs by label, and Antipode does not label the user's PVCs, so a group is possible
 * only if existing labels select exactly these PVCs.
 * Returns the labels that all `members` share, if they select no other PVC. Returns undefined otherwise, and for a
 * single PVC, which needs no group.
 * @param others all other PVCs in the namespace
 */
export function groupLabels(
  members: readonly KubeObject[],
  others: readonly KubeObject[],
): Labels | undefined {
  if (members.length < 2) return undefined;
  const common = commonLabels(members.map(({ metadata }) => metadata.labels ?? {}));
  if (Object.keys(common).length === 0) return undefined;
  return others.some(({ metadata }) => matches({ matchLabels: common }, metadata.labels ?? {}))
    ? undefined
    : common;
}

/** Timestamps may differ by the clock's resolution even within one group snapshot. */
const SAME_INSTANT_MS = 1;

/**
 * Returns a warning for each unit whose PVCs were captured at different times, because an application that writes
 * to several of them may find them inconsistent. A shared PVC counts for every unit that uses it, but units with the same
 * PVCs share one warning, which prefers the unit that contains them.
 */
export function snapshotSkewWarnings(
  volumes: readonly PointVolume[],
  { units, edges }: Pick<PointManifest, 'units' | 'edges'>,
): readonly string[] {
  const byClaim = new Map(volumes.map((volume) => [volume.claim, volume]));
  const objectsOf = new Map(units.map(({ id, objects }) => [id, objects]));
  const users = units.map(({ id, objects }) => {
    const needed = edges.filter(({ from }) => from === id).flatMap(({ to }) => objectsOf.get(to) ?? []);
    const pvcs = [...new Set([...objects, ...needed].filter((key) => byClaim.has(key)))];
    return { id, pvcs, isOwner: objects.some((key) => byClaim.has(key)) };
  });
  return [...Map.groupBy(users, ({ pvcs }) => pvcs.toSorted().join()).values()].flatMap((group) => {
    const user = group.find(({ isOwner }) => isOwner) ?? group[0];
    const used = user?.pvcs.flatMap((key) => byClaim.get(key) ?? []) ?? [];
    return (user && describe(user.id, used)) ?? [];
  });
}

/** Whether each PVC holds another member of one database, and they were copied one after the other on purpose. */
function areOrderedMembers(volumes: readonly PointVolume[]): boolean {
  const members = volumes.map(({ databases = [] }) => (databases.length === 1 ? databases[0] : undefined));
  return (
    members.every(
      (one) => one?.order !== undefined && one.problem === undefined && one.health?.cluster !== undefined,
    ) &&
    new Set(members.map((one) => one?.health?.cluster)).size === 1 &&
    new Set(members.map((one) => one?.pod)).size === members.length
  );
}

function describe(unit: string, used: readonly PointVolume[]): string | undefined {
  const instants = used.flatMap(({ instant }) => fromRfc3339(instant) ?? []);
  if (instants.length < 2 || areOrderedMembers(used)) return undefined;
  const skew = Math.max(...instants) - Math.min(...instants);
  if (skew <= SAME_INSTANT_MS) return undefined;
  const names = used.map(({ claim }) => parseRefKey(claim)?.name ?? claim).join(', ');
  const templates = new Set(used.map(({ claim }) => claim.replace(/-\d+$/, '')));
  const consequence =
    templates.size === 1 && unit.startsWith('StatefulSet.apps/')
      ? 'each belongs to one member, so replicas catch up, but a write across shards may be incomplete'
      : 'data written across them may be inconsistent';
  return `the PVCs of ${unit} were captured ${Math.round(skew)} ms apart (${names}): ${consequence}`;
}
