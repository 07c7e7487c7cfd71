/** The age that recovery points reach on cloud-like storage, with direct reads and from snapshots. */
import type { Clusters } from '../../hack/lab/types.ts';
import { remove, untilFirstCopy } from './data-cycle.ts';
import { attachVolumes, STORAGES, setHabits } from './data-peers.ts';
import { type BenchVolume, type Load, volumeOn } from './data-volume.ts';
import type { Figure } from './figures.ts';

const CASES = [
  { name: 'rpo-live', what: 'a live copy', content: 'LiveFiles', seconds: 60, points: 10 },
  { name: 'rpo-postgresql', what: 'PostgreSQL', content: 'PostgreSQL', seconds: 60, points: 10 },
  { name: 'rpo-snapshots', what: 'snapshots', content: 'Files', seconds: 240, points: 3 },
] as const;

/** @returns the highest age of the newest point, in seconds */
async function oldestPoint(volume: BenchVolume, load: Load, points: number): Promise<number> {
  const { volumes } = await volume.until('its method for slow storage', ({ volumes: [first] = [] }) =>
    load.content === 'Files' ? (first?.snapshotMillis ?? 0) > 60_000 : first?.slowSnapshots !== undefined,
  );
  console.log(load.name, volumes?.[0]?.slowSnapshots ?? volumes?.[0]?.reason);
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

/** The cases mostly wait for the storage, so they run together. */
export async function measureCloudRpos(
  clusters: Clusters,
  size: Pick<Load, 'files' | 'fileBytes'>,
): Promise<Figure[]> {
  await Promise.all([clusters.source, clusters.recovery].map(attachVolumes));
  const cases = CASES.map(({ name, content, seconds, ...rest }) => {
    const load: Load = {
      ...size,
      name,
      content,
      method: 'Mover',
      storageClass: 'csi-lab',
      rpo: `${seconds}s`,
    };
    return { ...rest, seconds, load, volume: volumeOn(clusters, load) };
  });
  await Promise.all(cases.map(({ volume }) => volume.create().then(volume.protect)));
  for (const { volume, load } of cases) await untilFirstCopy(volume, load);
  await setHabits(clusters, STORAGES.cloud.habits);
  const figures = await Promise.all(
    cases.map(async ({ what, seconds, points, load, volume }): Promise<Figure> => {
      await volume.keepChanging();
      const value = await oldestPoint(volume, load, points);
      return { what: `cloud storage, ${what}: oldest point`, value, unit: 's', limit: seconds };
    }),
  );
  await setHabits(clusters, {});
  for (const { volume, load } of cases) await remove(volume, load);
  return figures;
}
