/**
 * This file confirms that the recovery region reads the data of a point: a point whose
 * snapshots only the source knows protects from nothing.
 */
import { parseRefKey } from '../../../api/object.ts';
import type { PointVolume } from '../../../domain/protection/point.ts';
import { snapshotPatience } from '../../../domain/volumes/snapshot-patience.ts';
import type { Cluster } from '../../../kube/cluster.ts';
import { removeChecks } from '../clean/checks.ts';
import { classesIn, type Import, unreadable } from '../fill/import.ts';
import {
  CONTENT,
  contentName,
  getOne,
  listOf,
  type Maker,
  marksOf,
  pointOf,
  SNAPSHOT,
  selectorOf,
  snapshotName,
} from '../kinds.ts';
import { type Confirmation, confirmation, type VerifyContext } from '../methods/method.ts';
import { handleOf } from '../snapshot/snapshots.ts';
import { loggedSample, type Sample, type Sampled, sampleOf } from './sample.ts';
import { sampleKey } from './samples.ts';
import { unlessUnreachable } from './unless-unreachable.ts';

/** @throws KubeError when the recovery region refuses a request */
export async function confirmSnapshots(
  copied: readonly PointVolume[],
  context: VerifyContext,
  signal: AbortSignal,
): Promise<Confirmation> {
  const { spec, recovery } = context;
  const unreachable = (why: string): Confirmation =>
    confirmation([
      `${spec.recovery.region} cannot be reached${why}, so it is not confirmed that it reads the data of ${copied.length} claims`,
    ]);
  if (recovery === undefined) return unreachable('');
  const look = () => confirmIn(recovery, copied, context, signal);
  return unlessUnreachable(recovery.name, look, (why) => unreachable(` (${why})`));
}

async function confirmIn(
  recovery: Cluster,
  copied: readonly PointVolume[],
  deps: VerifyContext,
  signal: AbortSignal,
): Promise<Confirmation> {
  const { manifest, spec } = deps;
  const { name } = manifest;
  const { clock, maker } = deps;
  const [left] = await removeChecks(maker, () => false, recovery, signal);
  if (left !== undefined) throw left;
  const classes = await classesIn(recovery, signal);
  const imports = new Map(copied.flatMap((volume) => importFor(volume, name, maker, classes)));
  const patience = snapshotPatience(spec.replication.volumes);
  const options = { labelSelector: selectorOf(maker, 'check', name), patience, clock };
  const unreadables = await unreadable([...imports.values()], recovery, options, signal);
  const unread = [...imports].flatMap(([claim, { content }]) => {
    const problem = unreadables.get(content);
    return problem === undefined ? [] : [`${claim}: ${recovery.name} does not read its snapshot: ${problem}`];
  });
  const problems = [...unread, ...(await missingImages(copied, name, maker, recovery, signal))];
  if (problems.length > 0) return confirmation(problems);
  const sampling = { manifest, recovery, classes, patience, transforms: spec.replication.transforms };
  const keyOf = (volume: PointVolume): string => sampleKey(maker.owner, recovery.name, volume);
  const found: Record<keyof Confirmation, string[]> = { problems: [], warnings: [], restored: [] };
  // That one driver restores says nothing about another.
  for (const key of new Set(copied.map(keyOf))) {
    const volumes = copied.filter((volume) => keyOf(volume) === key);
    const standing = await sample(key, volumes, sampling, deps, signal);
    if (standing?.kind === 'failed') found.problems.push(standing.message);
    if (standing?.kind === 'unknown') found.warnings.push(`${UNSEEN}: ${standing.message}`);
    if (standing?.kind === 'filled') found.restored.push(...volumes.map(({ claim }) => claim));
  }
  return found;
}

type Sampling = Pick<Sample, 'manifest' | 'recovery' | 'classes' | 'patience' | 'transforms'>;

/** Takes a sample if one is due. @returns what all samples until now have shown */
async function sample(
  key: string,
  volumes: readonly PointVolume[],
  sampling: Sampling,
  deps: VerifyContext,
  signal: AbortSignal,
): Promise<Sampled | undefined> {
  const { samples, maker, clock, log } = deps;
  const turn = samples.due(key);
  const volume = sampleOf({ volumes: [...volumes] }, turn ?? 0);
  const claim = volume && deps.claim(volume.claim);
  if (turn !== undefined && volume !== undefined && claim !== undefined)
    samples.ended(key, await loggedSample({ ...sampling, volume, claim, maker, clock }, log, signal));
  return samples.standing(key);
}

const UNSEEN = 'it could not be seen whether a volume can be made of its snapshots';

function importFor(
  { claim, snapshot }: PointVolume,
  point: string,
  maker: Maker,
  classes: ReadonlyMap<string, string>,
): readonly (readonly [string, Import])[] {
  const { namespace, name } = parseRefKey(claim) ?? {};
  if (snapshot === undefined || namespace === undefined || name === undefined) return [];
  const id = { namespace, name };
  const one = {
    snapshot,
    content: contentName('check', point, id),
    ref: { namespace, name: snapshotName(point, id) },
    marks: marksOf(maker, 'check', point),
    snapshotClass: classes.get(snapshot.driver),
  };
  return [[claim, one]];
}

/**
 * An image is restored from by its handle, so the content that was kept is enough.
 * Not every driver can be asked whether it has a handle still, hence this look.
 */
async function missingImages(
  copied: readonly PointVolume[],
  point: string,
  maker: Maker,
  recovery: Cluster,
  signal: AbortSignal,
): Promise<readonly string[]> {
  if (copied.every(({ image }) => image === undefined)) return [];
  const contents = await listOf(
    recovery,
    CONTENT,
    { labelSelector: selectorOf(maker, 'point', point) },
    signal,
  );
  const kept = new Set(contents.filter((content) => pointOf(content, maker) === point).map(handleOf));
  const found = await Promise.all(
    copied.map(async ({ claim, image, snapshot }) => {
      if (image === undefined || (snapshot !== undefined && kept.has(snapshot.handle))) return undefined;
      const [namespace = '', name = ''] = image.split('/');
      const object = await getOne(recovery, SNAPSHOT, { namespace, name }, signal);
      return object === undefined
        ? `${claim}: ${recovery.name} has neither VolumeSnapshot ${image} any more nor the content that stood for it`
        : undefined;
    }),
  );
  return found.filter((problem) => problem !== undefined);
}
