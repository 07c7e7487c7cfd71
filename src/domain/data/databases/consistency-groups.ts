/** A consistency group is the set of PVCs of one database, over all its members. They share one history. Pure. */
import { controllerOf, type KubeObject, objectKey, parseRefKey } from '../../../api/object.ts';
import type { DatabaseProfile } from '../../../api/v1alpha1/dr-scenario-databases.ts';
import { stronglyConnectedComponents } from '../../graph/ordering/topology.ts';
import { isReady } from '../../objects/nodes.ts';
import type { PointDatabase, PointVolume } from '../../objects/point-format/point.ts';
import { isCopied } from '../volumes/storage.ts';
import { pvcNameFromKey } from '../volumes/unprotected.ts';

/** One server of a database. */
export interface Member extends Pick<PointDatabase, 'health' | 'hasNoShell' | 'problem'> {
  readonly profile: DatabaseProfile;
  readonly target: { readonly namespace: string; readonly name: string };
  readonly statefulSet?: string | undefined;
  /** The keys of the PVCs that have its data. */
  readonly claims: readonly string[];
}

export interface ConsistencyGroup<M extends Member = Member> {
  /** Sorted. */
  readonly claims: readonly string[];
  readonly members: readonly M[];
}

export const isHealthy = ({ health, problem }: Member): boolean => health?.isHealthy ?? problem === undefined;

/** Whether there are replicas, but their primary has not answered. */
export function isPrimaryUnknown(members: readonly Member[]): boolean {
  const roles = new Set(members.map(({ health }) => health?.role));
  return roles.has('replica') && !roles.has('primary');
}

/** The Pods of a StatefulSet count as one database, unless each has shown where it belongs. */
const mayFollowSiblings = ({ profile, health, hasNoShell }: Member): boolean =>
  profile.match?.files === undefined &&
  (health?.isHealthy !== true || health.role === 'replica' || hasNoShell === true);

/** Points of 0.3.0 record only which server used a PVC. */
const groupNameOf = ({ consistencyGroup, claim, databases: [first] = [] }: PointVolume): string | undefined =>
  consistencyGroup ?? (first && `${parseRefKey(claim)?.namespace}/${first.pod}/${first.container}`);

function setsBy<T>(items: readonly T[], keyOf: (item: T) => string | undefined): (readonly T[])[] {
  return [...Map.groupBy(items, keyOf)].flatMap(([key, set]) => (key === undefined ? [] : [set]));
}

/** @param previous the last point's entries for the PVCs that are still copied. A stopped member keeps its group. */
export function consistencyGroups<M extends Member>(
  members: readonly M[],
  previous: readonly PointVolume[],
): readonly ConsistencyGroup<M>[] {
  const sharing = (idOf: (member: M) => string | undefined) =>
    setsBy(members, (one) => idOf(one) && `${one.target.namespace}/${one.profile.name}/${idOf(one)}`);
  const healthy = new Set(members.filter(isHealthy).flatMap(({ claims }) => claims));
  const sets = [
    ...[
      ...members.map((member) => [member]),
      ...sharing(({ health }) => health?.cluster),
      ...sharing(({ statefulSet }) => statefulSet).filter((set) => set.some(mayFollowSiblings)),
    ].map((set) => set.flatMap(({ claims }) => claims)),
    ...setsBy(previous, groupNameOf)
      .map((set) => set.map(({ claim }) => claim))
      .filter((claims) => claims.some((claim) => !healthy.has(claim))),
  ];
  const neighbours = new Map(sets.flat().map((claim): [string, string[]] => [claim, []]));
  for (const [first = '', ...rest] of sets)
    for (const claim of rest) {
      neighbours.get(first)?.push(claim);
      neighbours.get(claim)?.push(first);
    }
  const byClaim = Map.groupBy(members, ({ claims }) => claims[0]);
  return stronglyConnectedComponents([...neighbours.keys()], neighbours).map((claims) => ({
    claims: claims.toSorted(),
    members: claims.flatMap((claim) => byClaim.get(claim) ?? []),
  }));
}

/**
 * Extends the failure of a PVC to those that must keep their last copy with it. Members that are unhealthy or stopped
 * do not hold back healthy ones: they lag in the source too, and a degraded cluster needs its copies most.
 * @param failed the problems by key of the PVC
 */
export function withDependentPvcs(
  failed: ReadonlyMap<string, string>,
  groups: readonly ConsistencyGroup[],
): ReadonlyMap<string, string> {
  const all = new Map(failed);
  for (const { claims, members } of groups) {
    const leaders = members.filter((one) => isHealthy(one) || one.health?.role === 'primary');
    const leading = new Set(isPrimaryUnknown(members) ? claims : leaders.flatMap((one) => one.claims));
    const causes = claims.filter((claim) => failed.has(claim));
    const cause = causes.find((claim) => leading.has(claim)) ?? causes[0];
    if (cause === undefined) continue;
    const unit = members.length === 0 ? 'workload' : 'database';
    for (const claim of claims)
      if (!all.has(claim) && (leading.has(cause) || !leading.has(claim)))
        all.set(claim, `it must match ${pvcNameFromKey(cause)} of the same ${unit}, which was not copied`);
  }
  return all;
}

/** Returns the other copies in a recovery point that must be restored with these PVCs. */
export function companionsOf(claims: readonly string[], volumes: readonly PointVolume[]): PointVolume[] {
  return setsBy(volumes.filter(isCopied), groupNameOf)
    .filter((set) => set.some(({ claim }) => claims.includes(claim)))
    .flat()
    .filter(({ claim }) => !claims.includes(claim));
}

/** Whether a PVC may get older data than its companions: only a whole member that catches up from a newer one. */
export function canCatchUp({ databases = [] }: PointVolume, companions: readonly PointVolume[]): boolean {
  const others = companions.flatMap((volume) => volume.databases ?? []);
  return databases.every(
    ({ pod, health, order }) =>
      health?.role !== 'primary' &&
      others.every((other) => other.pod !== pod) &&
      others.some((other) => other.health?.role === 'primary' || (other.order ?? 0) > (order ?? 0)),
  );
}

/**
 * Groups PVCs that no profile recognises. Those of a Pod, and those of a StatefulSet's ready Pods, may be one database.
 * @param users the Pods by key of the PVC
 */
export function workloadGroups(
  users: ReadonlyMap<string, readonly KubeObject[]>,
): readonly ConsistencyGroup[] {
  const workloadOf = (pod: KubeObject): string => {
    const owner = controllerOf(pod);
    return owner?.kind === 'StatefulSet' && isReady(pod)
      ? `${pod.metadata.namespace}/${owner.name}`
      : objectKey(pod);
  };
  // A PVC that several workloads share does not tie them together.
  const keyOf = (claim: string) =>
    [...new Set(users.get(claim)?.map(workloadOf))].toSorted().join() || undefined;
  return setsBy([...users.keys()].toSorted(), keyOf).map((claims) => ({ claims, members: [] }));
}
