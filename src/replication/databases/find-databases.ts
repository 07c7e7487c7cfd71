/** Finds the databases on a scenario's PVCs: by their processes if commands may run, and otherwise by the Pod's spec. */

import { controllerOf, type KubeObject } from '../../api/object.ts';
import type { DatabaseProfile, DatabasesSpec } from '../../api/v1alpha1/dr-scenario-databases.ts';
import { isWithin } from '../../domain/base/paths.ts';
import { type Millis, seconds } from '../../domain/base/time.ts';
import { holdLimit, type LockableMember } from '../../domain/data/databases/copy-plan.ts';
import { parseHealth } from '../../domain/data/databases/health.ts';
import { builtIn, profilesOf, warningsIn } from '../../domain/data/databases/profiles.ts';
import {
  type Candidate,
  candidatesIn,
  detectCommand,
  hasPortOf,
  matchesDetected,
  matchesSpec,
  mountAt,
  PROFILES_ANNOTATION,
  withActualMounts,
} from '../../domain/data/databases/recognise.ts';
import type { PointVolume } from '../../domain/objects/point-format/point.ts';
import type { Cluster } from '../../system/kube/cluster.ts';
import { inParallel } from '../../system/runtime/parallel.ts';
import type { ExecTarget } from '../hooks/exec-problems.ts';
import { couldNotCheck, runOfProfile, runScript } from './run-script.ts';

/** With a `problem`, the profile cannot prepare the database for a copy. */
interface Recognised
  extends Pick<
    LockableMember,
    'profile' | 'hasNoShell' | 'needsLock' | 'hasOtherFiles' | 'offersLocalCopy' | 'problem'
  > {
  readonly paths?: readonly string[];
  readonly warnings?: readonly string[];
  /** No command can run in the container. */
  readonly isOutOfReach?: true;
  /** That is for lack of a permission. */
  readonly isRefused?: true;
  /** Some of its data is on no PVC. */
  readonly isOutside?: true;
}

export interface Database extends Recognised, LockableMember {
  readonly target: ExecTarget;
  readonly mounts: readonly string[];
  readonly paths: readonly string[];
  readonly volumes: Candidate['volumes'];
  readonly maxHold: Millis;
}

export interface DatabaseSearch {
  readonly pods: readonly KubeObject[];
  readonly claims: ReadonlySet<string>;
  readonly spec: DatabasesSpec | undefined;
  readonly cluster: Cluster;
  /** The volumes of the last recovery point. A failed command must not make a known database disappear. */
  readonly previous: readonly PointVolume[];
}

export const EXEC_CONCURRENCY = 8;
const DETECT_TIMEOUT = seconds(30);
const MAX_PATHS = 32;

const targetOf = ({ namespace, pod, container }: Candidate): ExecTarget => ({
  namespace,
  name: pod,
  container,
});

/** @throws the signal's reason */
export async function findDatabases(
  search: DatabaseSearch,
  signal: AbortSignal,
): Promise<{ readonly databases: readonly Database[]; readonly warnings: readonly string[] }> {
  const candidates = search.pods.flatMap((pod) =>
    candidatesIn(pod, search.claims).map((candidate) => ({ pod, candidate })),
  );
  const results = await inParallel(candidates, EXEC_CONCURRENCY, async ({ pod, candidate }) => {
    const found = await recognise(candidate, search, signal);
    return typeof found === 'string' ? found : found.map((one) => ({ pod, candidate, found: one }));
  });
  const databases = new Map<string, Database>();
  for (const { pod, candidate, found } of results.filter((result) => typeof result !== 'string').flat()) {
    const { mounts } = candidate;
    const { paths = mounts } = found;
    const volumes = paths.flatMap((path) => mountAt(path, candidate) ?? []);
    const claims = [...new Set(volumes.flatMap(({ claim }) => claim ?? []))].filter((claim) =>
      search.claims.has(claim),
    );
    const owner = controllerOf(pod);
    const statefulSet = owner?.kind === 'StatefulSet' ? owner.name : undefined;
    const maxHold = holdLimit(found.profile, pod);
    // Sidecars and other replicas may see the same files, which must be locked only once.
    const key = JSON.stringify([found.profile.name, claims[0], volumes[0]?.subPath]);
    if (!databases.has(key) || (databases.get(key)?.problem !== undefined && found.problem === undefined))
      databases.set(key, {
        ...found,
        target: targetOf(candidate),
        mounts,
        paths,
        claims,
        volumes: candidate.volumes,
        statefulSet,
        maxHold,
      });
  }
  return {
    databases: await inParallel([...databases.values()], EXEC_CONCURRENCY, (one) =>
      withHealth(one, search.cluster, signal),
    ),
    warnings: results
      .filter((result) => typeof result === 'string')
      .slice(0, 1)
      .map((problem) => `some containers could not be searched for databases: ${problem}`),
  };
}

/** Adds the current result of the script `health`. @throws the signal's reason */
export async function withHealth(
  database: Database,
  cluster: Cluster,
  signal: AbortSignal,
): Promise<Database> {
  if (database.isOutOfReach) return database;
  const { problem, warnings = [] } = database;
  const result = await runOfProfile('health', { ...database, mode: 'Snapshot' }, cluster, signal);
  if (result === undefined) return database;
  if (result.kind !== 'printed' && (result.notRun !== undefined || couldNotCheck(result)))
    return { ...database, warnings: [`its health could not be checked: ${result.problem}`, ...warnings] };
  const hasPassed = result.kind === 'printed';
  const { position: _position, agree: _agree, ...health } = parseHealth(result.lines, hasPassed);
  const unhealthy =
    result.kind === 'printed' || problem !== undefined
      ? []
      : [`it was not healthy, so its copy may lack data. Cause: script health: ${result.problem}`];
  return { ...database, health, warnings: [...unhealthy, ...warnings, ...warningsIn(result.lines)] };
}

/** @returns a string if it is unknown whether the container has a database */
async function recognise(
  candidate: Candidate,
  { spec, cluster, previous }: DatabaseSearch,
  signal: AbortSignal,
): Promise<readonly Recognised[] | string> {
  const profiles = profilesOf(spec);
  const likely = profiles.filter((profile) => matchesSpec(profile, candidate)).slice(0, 1);
  const request = { command: detectCommand(profiles, candidate), timeout: DETECT_TIMEOUT };
  const detected = await runScript(targetOf(candidate), request, cluster, signal);
  const where = `container ${candidate.container} of Pod ${candidate.pod}`;
  if (detected.kind === 'missing') {
    const problem = `${where} has no sh. Use an image with a shell, or set withoutShell in the profile`;
    return likely.map((profile) => ({
      profile,
      hasNoShell: true,
      ...(profile.withoutShell === undefined && { problem }),
    }));
  }
  const last = previous
    .filter(({ claim }) => candidate.volumes.some((mount) => mount.claim === claim))
    .flatMap(({ databases = [] }) => databases)
    .filter(({ container }) => container === candidate.container);
  const known = profiles.filter(({ name }) => last.some(({ profile }) => profile === name));
  if (detected.kind !== 'printed') {
    const [expected, { problem }] = [known.length > 0 ? known : likely, detected];
    const refusal = detected.notRun === 'refused' && { isRefused: true as const };
    return expected.length === 0
      ? problem
      : expected.map((profile) => ({ profile, problem, isOutOfReach: true, ...refusal }));
  }
  const matching = profiles.filter((profile) => matchesDetected(profile, candidate, detected.lines));
  const found: Recognised[] = [];
  for (const profile of matching) {
    const next = await locateData(profile, withActualMounts(candidate, detected.lines), cluster, signal);
    if (next !== undefined && !found.some((earlier) => replaces(earlier, next))) found.push(next);
  }
  if (found.length > 0) return found;
  const problem = `the server is not running in ${where}. If that is intended, annotate the Pod with ${PROFILES_ANNOTATION}=false`;
  return profiles
    .filter((profile) => !matching.includes(profile) && profile.match?.processes !== undefined)
    .filter((profile) => known.includes(profile) || hasPortOf(profile, candidate))
    .slice(0, 1)
    .map((profile) => ({ profile, problem }));
}

/** A user's profile is alone responsible for its paths, because two locks on the same data would block each other. */
function replaces({ profile, paths }: Recognised, other: Recognised): boolean {
  const overlap = (a: string, b: string) => isWithin(a, [b]) || isWithin(b, [a]);
  return (
    builtIn(profile.name) === undefined &&
    (paths?.some((path) => other.paths?.some((its) => overlap(path, its)) ?? true) ?? true)
  );
}

async function locateData(
  profile: DatabaseProfile,
  candidate: Candidate,
  cluster: Cluster,
  signal: AbortSignal,
): Promise<Recognised | undefined> {
  const { mounts } = candidate;
  const run = { profile, mounts, paths: mounts, mode: 'Snapshot', target: targetOf(candidate) } as const;
  const result = await runOfProfile('paths', run, cluster, signal);
  if (result === undefined) return { profile };
  if (result.kind !== 'printed') return { profile, problem: `script paths: ${result.problem}` };
  const paths = result.lines.filter((line) => line.startsWith('/'));
  if (paths.length > MAX_PATHS)
    return {
      profile,
      problem: `it has more than ${MAX_PATHS} paths. Print the ones that matter in the profile's script paths`,
    };
  const outside = paths.find((path) => !mounts.includes(mountAt(path, candidate)?.path ?? ''));
  if (outside !== undefined)
    return {
      profile,
      ...(mountAt(outside, candidate)?.claim === undefined && { isOutside: true }),
      problem: `Pod ${candidate.pod} keeps data in ${outside}, which is NOT replicated. Dump the data, because it may not outlast the Pod, and mount a replicated PVC at exactly that path`,
    };
  const needsLock = result.lines.includes('antipode-needs-lock');
  const hasOtherFiles = result.lines.includes('antipode-other-files');
  const offersLocalCopy = result.lines.includes('antipode-local-copy');
  return paths.length === 0
    ? undefined
    : { profile, paths, needsLock, hasOtherFiles, offersLocalCopy, warnings: warningsIn(result.lines) };
}
