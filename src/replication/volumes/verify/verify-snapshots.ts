/**
 * Verifies that the recovery region can read a recovery point's snapshots. Snapshots that only the source region can
 * read offer no protection.
 */
import { counted } from '../../../domain/base/first-few.ts';
import { snapshotTimeoutOf } from '../../../domain/data/volumes/snapshots.ts';
import type { PointVolume } from '../../../domain/objects/point-format/point.ts';
import type { Cluster } from '../../../system/kube/cluster.ts';
import { unlessUnreachable } from '../../../system/kube/errors.ts';
import { getOne, listOf } from '../../../system/kube/requests.ts';
import { removeVerificationLeftovers } from '../clean/verification-leftovers.ts';
import { findUnreadableSnapshots, type SnapshotCheck } from '../fill/import.ts';
import { CONTENT, pointOf, SNAPSHOT, SNAPSHOT_CLASS, selectorOf } from '../kinds.ts';
import { type Confirmation, confirmation, type VerifyContext } from '../methods/method.ts';
import { handleOf } from '../snapshot/snapshots.ts';
import { pickSampleVolume, runLoggedSampleRestore } from './sample-restore.ts';
import { sampleKey } from './sample-schedule.ts';

/** @throws KubeError when the recovery region refuses a request */
export async function verifySnapshots(
  copied: readonly PointVolume[],
  context: VerifyContext,
  signal: AbortSignal,
): Promise<Confirmation> {
  const { spec, recovery } = context;
  const unreachable = (why: string): Confirmation =>
    confirmation([
      `${spec.recovery.region} cannot be reached${why}, so it is not verified that it can read the data of ${counted(copied.length, 'PVC')}`,
    ]);
  if (recovery === undefined) return unreachable('');
  const verify = () => verifyIn(recovery, copied, context, signal);
  return unlessUnreachable(recovery.name, verify, (why) => unreachable(` (${why})`));
}

async function verifyIn(
  recovery: Cluster,
  copied: readonly PointVolume[],
  deps: VerifyContext,
  signal: AbortSignal,
): Promise<Confirmation> {
  const { manifest, spec, clock, creator, samples, log } = deps;
  const [cleanupError] = await removeVerificationLeftovers(creator, () => false, recovery, signal);
  if (cleanupError !== undefined) throw cleanupError;
  const classes = await listOf(recovery, SNAPSHOT_CLASS, {}, signal);
  const timeout = snapshotTimeoutOf(spec.replication.volumes);
  const check = { point: manifest.name, creator, recovery, classes, timeout, clock };
  const unread = [...(await findUnreadableSnapshots(copied, check, signal))].map(
    ([claim, problem]) => `${claim}: ${recovery.name} cannot read its snapshot: ${problem}`,
  );
  const problems = [...unread, ...(await missingImages(copied, check, signal))];
  if (problems.length > 0) return confirmation(problems);

  const sampling = { ...check, volumes: manifest.volumes ?? [], transforms: spec.replication.transforms };
  const keyOf = (volume: PointVolume): string => sampleKey(creator.owner, recovery.name, volume);
  const outcome: Record<keyof Confirmation, string[]> = { problems: [], warnings: [], restored: [] };
  // A successful restore with one driver proves nothing about another.
  for (const [key, volumes] of Map.groupBy(copied, keyOf)) {
    const round = samples.due(key);
    const volume = pickSampleVolume(volumes, round ?? 0);
    const pvc = volume && deps.claim(volume.claim);
    if (round !== undefined && volume !== undefined && pvc !== undefined)
      samples.ended(key, await runLoggedSampleRestore({ ...sampling, volume, claim: pvc }, log, signal));
    const result = samples.result(key);
    if (result?.kind === 'failed') outcome.problems.push(result.message);
    if (result?.kind === 'unknown') outcome.warnings.push(`${SAMPLE_INCONCLUSIVE}: ${result.message}`);
    if (result?.kind === 'filled') outcome.restored.push(...volumes.map(({ claim }) => claim));
  }
  return outcome;
}

const SAMPLE_INCONCLUSIVE = 'could not verify that a volume can be restored from its snapshots';

/**
 * Finds VolSync images that have disappeared. A restore uses the handle, so the retained content is enough. This
 * check is needed because not every driver can report whether a handle still exists.
 */
async function missingImages(
  copied: readonly PointVolume[],
  { point, creator, recovery }: SnapshotCheck,
  signal: AbortSignal,
): Promise<readonly string[]> {
  if (copied.every(({ image }) => image === undefined)) return [];
  const labelSelector = selectorOf(creator, 'point', point);
  const contents = await listOf(recovery, CONTENT, { labelSelector }, signal);
  const kept = new Set(contents.filter((content) => pointOf(content, creator) === point).map(handleOf));
  const outcome = await Promise.all(
    copied.map(async ({ claim, image, snapshot }) => {
      if (image === undefined || (snapshot !== undefined && kept.has(snapshot.handle))) return undefined;
      const [namespace = '', name = ''] = image.split('/');
      const object = await getOne(recovery, SNAPSHOT, { namespace, name }, signal);
      return object === undefined
        ? `${claim}: VolumeSnapshot ${image} and its VolumeSnapshotContent no longer exist in ${recovery.name}`
        : undefined;
    }),
  );
  return outcome.filter((problem) => problem !== undefined);
}
