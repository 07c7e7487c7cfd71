/** Finds the databases on a scenario's PVCs: by their processes if commands may run, and otherwise by the Pod's spec. */
import type { KubeObject } from '../../api/object.ts';
import type { DatabaseProfile, DatabasesSpec } from '../../api/v1alpha1/dr-scenario-databases.ts';
import { commandFor, profilesOf, scriptTimeout } from '../../domain/databases/profiles.ts';
import {
  type Candidate,
  candidatesIn,
  detectCommand,
  hasPortOf,
  matchesDetected,
  matchesSpec,
  mountAt,
  PROFILES_ANNOTATION,
} from '../../domain/databases/recognise.ts';
import { PROFILES_OFF } from '../../domain/databases/test-coverage.ts';
import type { PointVolume } from '../../domain/protection/point.ts';
import { seconds } from '../../domain/time.ts';
import type { Cluster } from '../../kube/cluster.ts';
import { inParallel } from '../../kube/parallel.ts';
import type { ExecTarget } from '../hooks/exec-problems.ts';
import { runScript } from './run-script.ts';

interface Recognised {
  readonly profile: DatabaseProfile;
  readonly paths?: readonly string[];
  readonly hasNoShell?: true;
  /** Why the profile's scripts cannot run. */
  readonly problem?: string;
}

export interface Database extends Recognised {
  readonly target: ExecTarget;
  readonly mounts: readonly string[];
  readonly paths: readonly string[];
  /** The keys of the PVCs that have its data. */
  readonly claims: readonly string[];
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
  const candidates = search.pods.flatMap((pod) => candidatesIn(pod, search.claims));
  const results = await inParallel(candidates, EXEC_CONCURRENCY, async (candidate) => ({
    candidate,
    found: await recognise(candidate, search, signal),
  }));
  const databases = new Map<string, Database>();
  for (const { candidate, found } of results) {
    if (typeof found !== 'object') continue;
    const { mounts } = candidate;
    const { paths = mounts } = found;
    const volumes = paths.flatMap((path) => mountAt(path, candidate) ?? []);
    const claims = [...new Set(volumes.flatMap(({ claim }) => claim ?? []))].filter((claim) =>
      search.claims.has(claim),
    );
    // Sidecars and other replicas may see the same files, which must be locked only once.
    const key = JSON.stringify([found.profile.name, claims[0], volumes[0]?.subPath]);
    if (!databases.has(key) || (databases.get(key)?.problem !== undefined && found.problem === undefined))
      databases.set(key, { ...found, target: targetOf(candidate), mounts, paths, claims });
  }
  const failures = results.flatMap(({ found }) => (typeof found === 'string' ? [found] : []));
  return {
    databases: [...databases.values()],
    warnings: failures
      .slice(0, 1)
      .map((problem) => `some containers could not be searched for databases: ${problem}`),
  };
}

/** @returns a string if it is unknown whether the container has a database */
async function recognise(
  candidate: Candidate,
  { spec, cluster, previous }: DatabaseSearch,
  signal: AbortSignal,
): Promise<Recognised | string | undefined> {
  const profiles = profilesOf(spec);
  const likely = profiles.find((profile) => matchesSpec(profile, candidate));
  if (spec?.enabled !== true) return likely && { profile: likely, problem: PROFILES_OFF };
  const request = { command: detectCommand(profiles, candidate), timeout: DETECT_TIMEOUT };
  const detected = await runScript(targetOf(candidate), request, cluster, signal);
  const where = `container ${candidate.container} of Pod ${candidate.pod}`;
  if (detected.kind === 'missing') {
    const problem = `${where} has no sh. Use an image with a shell, or set withoutShell in the profile`;
    return (
      likely && { profile: likely, hasNoShell: true, ...(likely.withoutShell === undefined && { problem }) }
    );
  }
  const last = previous
    .filter(({ claim }) => candidate.volumes.some((mount) => mount.claim === claim))
    .flatMap(({ databases = [] }) => databases)
    .find(({ container }) => container === candidate.container);
  const known = profiles.find(({ name }) => name === last?.profile);
  if (detected.kind !== 'printed') {
    const profile = known ?? likely;
    return profile === undefined ? detected.problem : { profile, problem: detected.problem };
  }
  const matching = profiles.filter((profile) => matchesDetected(profile, candidate, detected.lines));
  for (const profile of matching) {
    const found = await locateData(profile, candidate, cluster, signal);
    if (found !== undefined) return found;
  }
  const stopped = profiles.find(
    (profile) =>
      !matching.includes(profile) &&
      profile.match?.processes !== undefined &&
      (profile === known || hasPortOf(profile, candidate)),
  );
  return (
    stopped && {
      profile: stopped,
      problem: `the server is not running in ${where}. If that is intended, annotate the Pod with ${PROFILES_ANNOTATION}=false`,
    }
  );
}

async function locateData(
  profile: DatabaseProfile,
  candidate: Candidate,
  cluster: Cluster,
  signal: AbortSignal,
): Promise<Recognised | undefined> {
  const { mounts } = candidate;
  const command = commandFor('paths', { profile, mounts, paths: mounts, mode: 'Snapshot' });
  if (command === undefined) return { profile };
  const result = await runScript(
    targetOf(candidate),
    { command, timeout: scriptTimeout(profile) },
    cluster,
    signal,
  );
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
      problem: `Pod ${candidate.pod} keeps data in ${outside}, which is NOT replicated. Mount a replicated PVC there`,
    };
  return paths.length === 0 ? undefined : { profile, paths };
}
