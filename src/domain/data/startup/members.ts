/** Finds the database members among the Pods that are about to start, and decides which of them start first. Pure. */
import { z } from 'zod';
import { at } from '../../../api/fields.ts';
import type { KubeObject } from '../../../api/object.ts';
import type { DatabaseProfile } from '../../../api/v1alpha1/dr-scenario-databases.ts';
import { fromRfc3339 } from '../../base/time.ts';
import { ordinalsOf } from '../../graph/infer/storage.ts';
import { labelsAt } from '../../objects/labels.ts';
import { claimNamesOf, keepsPodsRunning, podTemplatesOf } from '../../objects/pod-template.ts';
import type { PointDatabase, PointVolume } from '../../objects/point-format/point.ts';
import { parseHealth } from '../databases/health.ts';
import { candidatesIn, matchesSpec } from '../databases/recognise.ts';
import { isCopied } from '../volumes/storage.ts';
import { memberVolumes } from '../workloads/joint-start.ts';

/** What a recovery point records about a database on a PVC. A restore in place stores it, to start without the store. */
export const memberCopy = z.object({
  claim: z.string(),
  profile: z.string(),
  container: z.string(),
  paths: z.array(z.string()).readonly(),
  hasNoShell: z.literal(true).optional(),
  cluster: z.string().optional(),
  role: z.enum(['primary', 'replica']).optional(),
  isHealthy: z.boolean().optional(),
  isNewest: z.boolean().optional(),
  /** It may lack writes that its primary has acknowledged. */
  isBehind: z.boolean().optional(),
  instant: z.string().optional(),
  /** The server was running during the copy. */
  isLive: z.boolean(),
});
export type MemberCopy = z.infer<typeof memberCopy>;

/** Of members that were copied together, the primary is the newest. */
const rankOf = ({ order = 0, health }: PointDatabase): number =>
  order * 2 + Number(health?.role === 'primary');

export function memberCopies(volumes: readonly PointVolume[] = []): readonly MemberCopy[] {
  const records = volumes
    .filter(isCopied)
    .flatMap((volume) => (volume.databases ?? []).map((database) => ({ volume, database })));
  const groups = Map.groupBy(
    records,
    ({ volume, database }) => `${database.profile} ${volume.consistencyGroup ?? volume.claim}`,
  );
  return [...groups.values()].flatMap((group) => {
    const highest = Math.max(1, ...group.map(({ database }) => rankOf(database)));
    return group.map(({ volume: { claim, instant, consistency }, database }) => {
      const { profile, container, paths, hasNoShell, health, fingerprint, problem } = database;
      return {
        claim,
        profile,
        container,
        paths,
        hasNoShell,
        cluster: health?.cluster,
        role: health?.role,
        isHealthy: health?.isHealthy,
        isNewest: rankOf(database) === highest,
        isBehind: health?.isHealthy === false,
        instant,
        isLive: consistency !== 'Stopped' && (fingerprint ?? problem) !== undefined,
      };
    });
  });
}

export interface KnownDatabases {
  readonly profiles: readonly DatabaseProfile[];
  readonly copies: readonly MemberCopy[];
}

export interface Member {
  readonly pod: KubeObject;
  readonly name: string;
  readonly container: string;
  readonly profile: DatabaseProfile;
  readonly mounts: readonly string[];
  /** The key of the PVC with its data. */
  readonly claim: string;
  readonly copy: MemberCopy | undefined;
}

/** Returns the Pods that a workload will have: all of a StatefulSet, and one of any other kind. */
export function expectedPods(workload: KubeObject): readonly KubeObject[] {
  const [template] = podTemplatesOf(workload);
  if (template === undefined || !keepsPodsRunning(workload)) return [];
  if (workload.kind === 'Pod') return [workload];
  const { namespace = '', name } = workload.metadata;
  const { first, end } = workload.kind === 'StatefulSet' ? ordinalsOf(workload) : { first: 0, end: 1 };
  const annotations = labelsAt(workload, 'spec', 'template', 'metadata', 'annotations');
  return Array.from({ length: end - first }, (_, index) => ({
    apiVersion: 'v1',
    kind: 'Pod',
    metadata: { namespace, name: `${name}-${first + index}`, labels: template.labels, annotations },
    spec: { ...template.spec, ...memberVolumes(workload, template.spec, first + index) },
  }));
}

export const claimsOf = (pod: KubeObject): readonly string[] =>
  claimNamesOf(at(pod, 'spec')).map((name) => `PersistentVolumeClaim/${pod.metadata.namespace}/${name}`);

/**
 * A member that was down during the capture has no record, and is recognised by those of its siblings. If there is no
 * record at all, as in a rollback, the Pod's spec decides.
 * @param pods those of one workload
 */
export function membersIn(pods: readonly KubeObject[], { profiles, copies }: KnownDatabases): Member[] {
  const claims = new Set(pods.flatMap(claimsOf));
  const recorded = copies.filter(({ claim }) => claims.has(claim));
  return pods.flatMap((pod) => {
    const candidates = candidatesIn(pod, claims);
    return profiles.flatMap((profile) => {
      const own = recorded.filter((copy) => copy.profile === profile.name);
      const found = candidates.find((one) =>
        recorded.length === 0
          ? matchesSpec(profile, one)
          : own.some(({ container }) => container === one.container),
      );
      if (found === undefined) return [];
      const mounted = found.volumes.flatMap(({ claim }) => claim ?? []);
      const copy = own.find(({ claim }) => mounted.includes(claim));
      const { pod: name, container, mounts } = found;
      return { pod, name, container, profile, mounts, claim: copy?.claim ?? mounted[0] ?? '', copy };
    });
  });
}

export const canFollow = ({ profile }: Member): boolean => (profile.follow ?? '') !== '';

/** Returns the members that formed one database in the source, and may each start as a primary. */
export function membersToJoin(set: KubeObject, known: KnownDatabases): readonly Member[] {
  // Any other member may be empty, or have data of its own. A disconnected replica names no cluster.
  const members = membersIn(expectedPods(set), known)
    .filter(canFollow)
    .filter(({ copy }) => copy?.cluster !== undefined || copy?.role === 'replica');
  const clusters = new Set(members.flatMap(({ copy }) => copy?.cluster ?? []));
  // Members that were apart in the source may be shards.
  return members.length > 1 && clusters.size === 1 ? members : [];
}

const wasWorking = ({ copy }: Member): boolean => copy !== undefined && copy.isHealthy !== false;
const copiedAt = ({ copy }: Member): number => fromRfc3339(copy?.instant) ?? 0;

interface SeedFacts extends Pick<KnownDatabases, 'copies'> {
  /** For each member: what `beforeStart` has printed about its files. */
  readonly answers: readonly (readonly string[])[];
  /** The files are still as they were copied from running servers. */
  readonly isCopy: boolean;
}

/**
 * Chooses the member whose history the cluster continues. The others may be rebuilt from it, so there is none in doubt.
 * @param members those of one StatefulSet and profile, by ordinal
 */
export function chooseSeed(members: readonly Member[], facts: SeedFacts): Member | undefined {
  const { answers, isCopy, copies } = facts;
  const [first] = members;
  const clusters = new Set(members.filter(wasWorking).flatMap(({ copy }) => copy?.cluster ?? []));
  const marked = isCopy ? members.filter((one) => one.copy?.isNewest === true && wasWorking(one)) : [];
  if (first === undefined || clusters.size > 1 || marked.length > 1) return undefined;
  const own = new Set(members.flatMap(({ pod }) => claimsOf(pod)));
  const prefix = `PersistentVolumeClaim/${first.pod.metadata.namespace}/`;
  const hasOutsiders = copies.some(
    ({ claim, cluster }) => claim.startsWith(prefix) && !own.has(claim) && clusters.has(cluster ?? ''),
  );
  if (hasOutsiders) return marked[0];
  const positions = answers.flatMap((lines) => parseHealth(lines, true).position ?? []);
  if (positions.length === members.length) {
    const highest = positions.reduce((a, b) => (a > b ? a : b));
    const furthest = members.filter((_, index) => positions[index] === highest);
    return furthest.find((one) => marked.includes(one)) ?? furthest[0];
  }
  if (!isCopy) return undefined;
  return marked[0] ?? members.filter(wasWorking).toSorted((a, b) => copiedAt(b) - copiedAt(a))[0];
}

/**
 * Returns the members that must wait. A bare majority needs every vote, and a Raft member votes for no log that is
 * behind its own, so the seed's log wins. If all started, two older copies could elect one of themselves.
 */
export function lateMembers(members: readonly Member[], seed: Member): readonly Member[] {
  const { startFirst } = seed.profile;
  if (startFirst === undefined) return [];
  return members
    .filter((one) => one !== seed)
    .toSorted((a, b) => Number(wasWorking(b)) - Number(wasWorking(a)))
    .slice(startFirst === 'Quorum' ? Math.floor(members.length / 2) : 0);
}
