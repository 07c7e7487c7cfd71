/** Warns about PVCs of one unit that were captured at different times, and so may be inconsistent. */
import { parseRefKey } from '../../../api/object.ts';
import { groupBy } from '../../base/group-by.ts';
import { fromRfc3339, type Instant } from '../../base/time.ts';
import type { PointManifest, PointVolume } from '../../objects/point-format/point.ts';

/** Timestamps may differ by the clock's resolution even within one group snapshot. */
const SAME_INSTANT_MS = 1;

const instantsOf = (volumes: readonly PointVolume[]): readonly Instant[] =>
  volumes.flatMap(({ instant: text }) => (text === undefined ? [] : (fromRfc3339(text) ?? [])));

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
  return [...groupBy(users, ({ pvcs }) => pvcs.toSorted().join()).values()].flatMap((group) => {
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
  const instants = instantsOf(used);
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
