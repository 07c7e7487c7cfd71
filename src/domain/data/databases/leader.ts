/**
 * Decides which members of a replicated database have every write, and which of them leads. Pure.
 *
 * An operator may make any member the primary, and the others then discard their data. So a move lets the replicas
 * catch up before it stops them, and counts as lossless only if a member that was seen to be complete leads afterwards.
 */
import type { DatabaseProfile } from '../../../api/v1alpha1/dr-scenario-databases.ts';
import type { PointVolume } from '../../objects/point-format/point.ts';
import { isCopied } from '../volumes/storage.ts';
import { type CheckedMember, databasesOf } from './cluster-health.ts';
import type { MemberHealth } from './health.ts';
import { databasesIn } from './test-coverage.ts';

type Recorded = CheckedMember['source'];

/** Lists the databases with a primary and replicas. A quorum is omitted, because it elects only a complete member. */
export function replicaSetsIn(
  volumes: readonly PointVolume[] | undefined,
  profiles: readonly DatabaseProfile[],
): readonly (readonly Recorded[])[] {
  const members = [...databasesIn(volumes?.filter(isCopied) ?? []).values()].filter(({ profile }) =>
    profiles.some(({ name, startFirst }) => name === profile && startFirst !== 'Quorum'),
  );
  const databases = databasesOf(
    members.map((source) => ({ source, check: { kind: 'unreachable', problem: '' } })),
  );
  return databases
    .map((database) => database.map(({ source }) => source))
    .filter((set) => ['primary', 'replica'].every((role) => set.some(({ health }) => health?.role === role)));
}

/**
 * Returns the PVCs of the members that may lack writes after their source has stopped.
 * @param complete the PVCs that were seen to have them all. If a database did not answer, its recorded primary has.
 */
export const membersBehind = (
  sets: readonly (readonly Recorded[])[],
  complete: readonly string[],
): readonly string[] =>
  sets.flatMap((set) => {
    const wasSeen = set.some(({ claim }) => complete.includes(claim));
    return set
      .filter(({ claim, health }) => (wasSeen ? !complete.includes(claim) : health?.role !== 'primary'))
      .map(({ claim }) => claim);
  });

/**
 * Returns the reasons why restored databases may have discarded acknowledged writes.
 * @param behind the PVCs of the members that may lack some
 */
export const doubtsAboutWrites = (members: readonly CheckedMember[], behind: readonly string[]): string[] =>
  databasesOf(members).flatMap((database) => {
    const roleOf = ({ check }: CheckedMember) => (check.kind === 'ran' ? check.health.role : undefined);
    const hasPrimary = database.some((one) => roleOf(one) === 'primary');
    const clusters = new Set(database.filter(roleOf).flatMap(({ source }) => source.health?.cluster ?? []));
    return database.flatMap((member) => {
      const { pod, profile, claim, health } = member.source;
      if (clusters.size > 1 && health?.role === 'primary' && roleOf(member) === 'replica')
        return `Pod ${pod} was a second primary of ${profile} in the source, and has discarded its own writes to become a replica`;
      const mayLead = hasPrimary ? roleOf(member) === 'primary' : member.check.kind === 'impossible';
      return mayLead && behind.includes(claim)
        ? `Pod ${pod} ${hasPrimary ? 'is now' : 'cannot be checked, and may be'} the primary of ${profile}, but was a replica in the source, and may lack the last writes`
        : [];
    });
  });

export interface StartedMember {
  readonly health: MemberHealth;
  readonly isBehind: boolean;
  /** It was the primary, and no operator would point its clients and replicas at another. */
  readonly isExpected?: boolean;
  /** In RFC 3339. */
  readonly startedAt: string;
}

/**
 * Orders the primaries among the members of one database, so that the others should follow the first. Of the complete
 * members, that is the one that clients have most likely written to: it has replicas, is expected, or ran first.
 */
export function rankPrimaries<M extends StartedMember>(members: readonly M[]): readonly M[] {
  const sizeOf = ({ health }: M): number =>
    members.filter((one) => one.health.cluster === health.cluster).length;
  const ranked = members
    .filter(({ health }) => health.role === 'primary' && health.cluster !== undefined)
    .toSorted(
      (a, b) =>
        Number(a.isBehind) - Number(b.isBehind) ||
        sizeOf(b) - sizeOf(a) ||
        Number(b.isExpected === true) - Number(a.isExpected === true) ||
        Date.parse(a.startedAt) - Date.parse(b.startedAt),
    );
  // The primaries of a sharded cluster are no rivals.
  return ranked.filter((one, index) => index === 0 || one.health.cluster !== ranked[0]?.health.cluster);
}
