/** The age that recovery points reach on cloud-like storage, with direct reads and from snapshots. */
import type { Clusters } from '../../hack/lab/types.ts';
import { remove, untilFirstCopy } from './data-cycle.ts';
import { attachVolumes, STORAGES, setHabits } from './data-peers.ts';
import { type BenchVolume, type Load, volumeOn } from './data-volume.ts';
import type { Figure } from './figures.ts';

const CASES = [
  { name: 'rpo-postgresql', what: 'PostgreSQL', content: 'PostgreSQL', seconds: 15, points: 20 },
  { name: 'rpo-live', what: 'a live copy', content: 'LiveFiles', seconds: 60, points: 10 },
  { name: 'rpo-snapshots', what: 'snapshots', content: 'Files', seconds: 240, points: 3 },
] as const;

/** The first direct read reads every file, and is followed by an equally long pause. */
async function untilAdapted(volume: BenchVolume, { name, content }: Load): Promise<void> {
  const { volumes } = await volume.until('its method for slow storage', ({ volumes: [first] = [], phase }) =>
    content === 'Files'
      ? (first?.snapshotMillis ?? 0) > 60_000
      : first?.slowSnapshots !== undefined && phase === 'Protected',
  );
  console.log(name, volumes?.[0]?.slowSnapshots ?? volumes?.[0]?.reason);
}

/** @returns the highest age of the newest point, in seconds */
async function oldestPoint(volume: BenchVolume, load: Load, points: number): Promise<number> {
  const seen: number[] = [];
  let oldest = 0;
  await volume.until(`${points} points`, ({ recoveryPoint }) => {
    const at = Date.parse(recoveryPoint?.confirmedAt ?? recoveryPoint?.capturedAt ?? '');
    const age = Date.now() - (seen.at(-1) ?? at);
    oldest = Math.max(oldest, age);
    if (at !== seen.at(-1)) console.log(load.name, { point: seen.push(at), age: age / 1000 });
    return seen.length > points;
  });
  return oldest / 1000;
}

/** Two cores are too few to run the cases together. */
export async function measureCloudRpos(
  clusters: Clusters,
  size: Pick<Load, 'files' | 'fileBytes'>,
): Promise<Figure[]> {
  await Promise.all([clusters.source, clusters.recovery].map(attachVolumes));
  const figures: Figure[] = [];
  for (const { what, seconds, points, ...own } of CASES) {
    const load: Load = { ...size, ...own, method: 'Mover', storageClass: 'csi-lab', rpo: `${seconds}s` };
    const volume = volumeOn(clusters, load);
    await volume.create();
    await volume.protect();
    await untilFirstCopy(volume, load);
    await setHabits(clusters, STORAGES.cloud.habits);
    await volume.keepChanging();
    await untilAdapted(volume, load);
    const value = await oldestPoint(volume, load, points);
    figures.push({ what: `cloud storage, ${what}: oldest point`, value, unit: 's', limit: seconds });
    await setHabits(clusters, {});
    await remove(volume, load);
  }
  return figures;
}
