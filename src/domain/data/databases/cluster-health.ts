/** Judges restored databases by what the script `health` reports in their members, compared with the source. Pure. */
import { parseRefKey } from '../../../api/object.ts';
import { firstFew } from '../../base/first-few.ts';
import type { PointDatabase } from '../../objects/point-format/point.ts';
import type { MemberHealth } from './health.ts';

export type MemberCheck =
  /** `isUnjoined`: it has failed only because it lacks its peers. */
  | {
      readonly kind: 'ran';
      readonly health: MemberHealth;
      readonly problem?: string;
      readonly isUnjoined?: boolean;
    }
  /** `impossible`: another attempt does not help, because a permission or a program is missing. */
  | { readonly kind: 'unreachable' | 'impossible'; readonly problem: string };

export interface CheckedMember {
  /** As the recovery point records it, with the key of its restored PVC. */
  readonly source: PointDatabase & { readonly claim: string };
  readonly check: MemberCheck;
}

export type HealthState =
  | 'healthy'
  /** It accepts requests, but a member that worked in the source does not. */
  | 'degraded'
  /** It accepts no requests, or its members contradict each other. */
  | 'broken'
  /** It lacks only what an operator provides, which a DR test has omitted. */
  | 'unjoined'
  /** The check could not run this time. */
  | 'unreachable'
  /** The check cannot run, or it did not pass in the source either. */
  | 'unknown'
  /** It differs from the source in a way that may be normal in this region. */
  | 'changed'
  /** It differs from the source in a way that does not affect serving. */
  | 'remark';

export interface HealthFinding {
  readonly state: HealthState;
  readonly message: string;
}

const scope = ({ source }: CheckedMember) => `${source.profile} in ${parseRefKey(source.claim)?.namespace}`;
const workload = (member: CheckedMember) => `${scope(member)}/${member.source.pod.replace(/-\d+$/, '')}`;

export function databasesOf(members: readonly CheckedMember[]): readonly (readonly CheckedMember[])[] {
  const ownCluster = (member: CheckedMember) =>
    member.source.health?.cluster && `${scope(member)} ${member.source.health.cluster}`;
  // A member that did not name its cluster in the source belongs to that of its StatefulSet.
  const clusters = new Map(members.filter(ownCluster).map((one) => [workload(one), ownCluster(one)]));
  // So do members that were apart in the source, and have merged since.
  const hasMerged = (member: CheckedMember): boolean =>
    new Set(
      answersOf(members.filter((one) => workload(one) === workload(member))).map(
        ({ health }) => health.cluster,
      ),
    ).size === 1;
  const keyOf = (one: CheckedMember) =>
    (hasMerged(one) ? undefined : ownCluster(one)) ?? clusters.get(workload(one)) ?? workload(one);
  return [...Map.groupBy(members, keyOf).values()];
}

/** @returns one finding for each database */
export const judgeDatabases = (
  members: readonly CheckedMember[],
  judge = judgeDatabase,
): readonly HealthFinding[] =>
  databasesOf(members).map((database) => {
    const { state, message } = judge(database);
    return { state, message: `${database.map(workload)[0]} ${message}` };
  });

/**
 * Finds the databases in the source that have rival primaries, now or in the recovery point. Primaries of one
 * StatefulSet may be shards, unless an operator manages it or one of them has lost its replicas.
 */
export function describeSplits(
  members: readonly CheckedMember[],
  isOperated: (source: CheckedMember['source']) => boolean,
): readonly string[] {
  const changed = databasesOf(members).flatMap((database) => {
    const problem = split(
      answersOf(database).filter(({ health }) => health.isHealthy),
      database,
    );
    return problem === undefined ? [] : `${database.map(workload)[0]} ${problem}`;
  });
  const recorded = [...Map.groupBy(members, workload)].flatMap(([name, set]) => {
    const named = set.filter(({ source }) => source.health?.cluster !== undefined);
    const sides = [...Map.groupBy(named, ({ source }) => source.health?.cluster).values()];
    const isOne = set.some(({ source }) => source.health?.role === 'replica' || isOperated(source));
    return isOne && sides.length > 1 && sides.some(({ length }) => length === 1)
      ? `${name} was split at the last capture: ${sides.map(podsOf).join(' against ')}`
      : [];
  });
  return [...changed, ...recorded];
}

/** Without a result in the point, only a profile that could not even read the server is excused. */
export const workedInSource = ({ source }: Pick<CheckedMember, 'source'>): boolean =>
  source.health?.isHealthy ?? (source.fingerprint !== undefined || source.problem === undefined);

type Answer = CheckedMember & { readonly health: MemberHealth };

const answersOf = (members: readonly CheckedMember[]): readonly Answer[] =>
  members.flatMap((one) => (one.check.kind === 'ran' ? { ...one, health: one.check.health } : []));

function judgeDatabase(members: readonly CheckedMember[]): HealthFinding {
  const answers = answersOf(members);
  const healthy = answers.filter(({ health }) => health.isHealthy);
  const contradiction = disagreement(healthy) ?? split(healthy, members);
  if (contradiction !== undefined) return { state: 'broken', message: contradiction };
  const regressed = answers.filter((one) => !one.health.isHealthy && workedInSource(one));
  const unchecked = members.filter(({ check }) => check.kind !== 'ran');
  const lacksPrimary =
    members.some((one) => workedInSource(one) && one.source.health?.role === 'primary') &&
    healthy.every(({ health }) => health.role === 'replica');
  // The primary of a set of replicas may be in another StatefulSet.
  const isDown = healthy.length === 0 && regressed.some(({ health }) => health.role !== 'replica');
  if (unchecked.length === 0 && (isDown || lacksPrimary))
    return finding('broken', healthy.length === 0 ? 'does not accept requests' : 'has no primary', regressed);
  if (regressed.length > 0)
    return finding('degraded', `has ${healthy.length} of ${members.length} members healthy`, regressed);
  if (unchecked.length > 0) {
    const mayPassLater = unchecked.some((one) => one.check.kind === 'unreachable' && workedInSource(one));
    return finding(mayPassLater ? 'unreachable' : 'unknown', 'could not be checked', unchecked);
  }
  return healthy.length === 0
    ? finding('unknown', 'fails its health check, which had not passed in the source either', members)
    : { state: 'healthy', message: `accepts requests on ${healthy.length} of ${members.length} members` };
}

/** An omitted operator explains only that the members form no cluster. Each must still answer, and have sound data. */
export function judgeWithoutOperator(members: readonly CheckedMember[]): HealthFinding {
  const answers = answersOf(members);
  const contradiction = disagreement(answers.filter(({ health }) => health.isHealthy));
  if (contradiction !== undefined) return { state: 'broken', message: contradiction };
  const failed = answers
    .filter(({ check }) => check.kind === 'ran' && !check.health.isHealthy && check.isUnjoined !== true)
    .filter((one) => workedInSource(one) || one.health.role === 'primary');
  if (failed.length > 0)
    return finding(failed.some(workedInSource) ? 'broken' : 'unknown', 'fails its health check', failed);
  const unchecked = members.filter(({ check }) => check.kind !== 'ran');
  const found = judgeDatabase(unchecked.length > 0 ? unchecked : members);
  // The script's advice is for a cluster that should have formed.
  return found.state === 'broken' || found.state === 'degraded'
    ? { state: 'unjoined', message: 'has not formed its cluster' }
    : found;
}

/** Members usually fail alike, so one cause is enough. */
const finding = (state: HealthState, text: string, [first]: readonly CheckedMember[]): HealthFinding => ({
  state,
  message: first?.check.problem === undefined ? text : `${text}: ${first.check.problem}`,
});

const podsOf = (members: readonly CheckedMember[]): string =>
  firstFew(
    members.map(({ source }) => source.pod),
    3,
  );

function disagreement(healthy: readonly Answer[]): string | undefined {
  const statements = healthy.flatMap((member) =>
    [...member.health.agree].map(([key, value]) => ({ ...member, key, value })),
  );
  // Instances that name no cluster may be independent of each other.
  const clustered = statements.filter(({ health }) => health.cluster !== undefined);
  for (const compared of Map.groupBy(clustered, ({ health, key }) => `${health.cluster} ${key}`).values()) {
    const sides = [...Map.groupBy(compared, ({ value }) => value).values()];
    if (sides.length > 1)
      return `has members that differ in ${compared[0]?.key}: ${sides.map(podsOf).join(' against ')}`;
  }
  return undefined;
}

/** Finds members that were one cluster in the source, and now work on their own. */
function split(healthy: readonly Answer[], members: readonly CheckedMember[]): string | undefined {
  const joined = healthy.filter((one) => workedInSource(one) && one.source.health?.cluster !== undefined);
  const sides = [...Map.groupBy(joined, ({ health }) => health.cluster).values()];
  if (sides.length > 1) return `has split into several clusters: ${sides.map(podsOf).join(' against ')}`;
  const isolated = joined.filter(
    ({ health, source }) =>
      (health.members ?? joined.length) < Math.min(joined.length, source.health?.members ?? 0),
  );
  if (isolated.length > 0) return `has members that do not see all others: ${podsOf(isolated)}`;
  const primaries = joined.filter(({ health }) => health.role === 'primary');
  const before = members.filter(({ source }) => source.health?.role !== 'replica').length;
  return primaries.length > Math.max(1, before)
    ? `has more primaries than in the source: ${podsOf(primaries)}`
    : undefined;
}
