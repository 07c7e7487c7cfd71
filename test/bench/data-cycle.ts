/** Incremental copies, a failover and a failback of one volume. */

import { bashWithLibrary } from '../../hack/kind/bash.ts';
import { s3Endpoint } from '../../hack/kind/clusters.ts';
import type { Clusters } from '../../hack/lab/types.ts';
import type { DRScenarioStatus } from '../../src/api/v1alpha1/dr-scenario.ts';
import { type BenchVolume, type Load, volumeOn } from './data-volume.ts';

const CYCLES = 3;

/** Of the mover. Times are in seconds. The optional ones are measured on local-path only. */
export interface Measured {
  /** Median of the incremental captures, from their start until the point is verified. */
  readonly cycle: number;
  /** The oldest that the newest recovery point became. */
  readonly age: number;
  readonly failover: number;
  readonly bareRestic?: number;
  /** The check for missing packs that precedes each copy, run alone. */
  readonly packCheck?: number;
  /** One pass over the repository and the pre-filled volume. */
  readonly readBack?: number;
  readonly memoryMiB: number;
  /** Bytes uploaded and downloaded, as a part of the first copy. */
  readonly failback: number;
}

export const median = (values: readonly number[]): number =>
  values.toSorted((a, b) => a - b)[Math.floor(values.length / 2)] ?? Number.NaN;
export const onNode = (name: string, command: string) =>
  bashWithLibrary(`"$RUNTIME" exec ${name}-control-plane ${command}`);

export async function secondsOf(work: () => Promise<unknown>): Promise<number> {
  const since = performance.now();
  await work();
  return (performance.now() - since) / 1000;
}

export async function measure(clusters: Clusters, load: Load): Promise<Measured> {
  const volume = volumeOn(clusters, load);
  await volume.create();
  const bare = load.storageClass === 'local-path' && (await bareRestic(clusters, volume, load));
  await volume.protect();
  const memory = await watchMemory();
  await untilFirstCopy(volume, load);
  const checks = bare && { readBack: await volume.readBack() };
  const cycles = await incrementalCycles(clusters, volume, load);
  await untilCurrent(volume, load);
  const checksum = await volume.checksum(clusters.source);
  const failover = await checkedFailover(clusters, volume, checksum);
  const [failback, memoryMiB] = [await failBack(clusters, volume, load), await memory()];
  await remove(volume, load);
  return { ...cycles, failover, failback, memoryMiB, ...bare, ...checks };
}

/** Captures are requested, so that none shares the cores with a refresh. The memory includes the first copy and pre-fill. */
export async function measureCopies(clusters: Clusters, load: Load) {
  const volume = volumeOn(clusters, { ...load, rpo: '4h' });
  await volume.create();
  const memory = await watchMemory();
  await volume.protect();
  await untilFirstCopy(volume, load);
  const { cycles, refreshes } = await requestedCycles(clusters, volume, load, CYCLES);
  console.log(load.name, { cycles, refreshes });
  const memoryMiB = await memory();
  await remove(volume, load);
  return { cycle: median(cycles), refresh: median(refreshes), memoryMiB };
}

/** One file in a thousand changes before each. @returns the seconds of each capture, and of the refresh after it */
export async function requestedCycles({ source }: Clusters, volume: BenchVolume, load: Load, count: number) {
  const [cycles, refreshes]: [number[], number[]] = [[], []];
  for (let cycle = 0; cycle < count; cycle += 1) {
    await volume.write(source, Math.ceil(load.files / 1000));
    cycles.push(await secondsOf(() => volume.capture(`cycle-${cycle}`)));
    refreshes.push(await secondsOf(() => untilCurrent(volume, load)));
  }
  return { cycles, refreshes };
}

/**
 * Fails over from the first copy. The scenario is suspended first: the lab's CSI driver copies every file for a
 * snapshot, so another capture of a large volume would compete with the restore for the disk.
 * @returns the seconds until the PVC is bound
 */
export async function measureFailover(clusters: Clusters, load: Load): Promise<number> {
  const volume = volumeOn(clusters, load);
  await volume.create();
  const checksum = await volume.checksum(clusters.source);
  await volume.protect();
  await untilFirstCopy(volume, load);
  await suspendWhenCurrent(volume, load);
  const failover = await checkedFailover(clusters, volume, checksum);
  await remove(volume, load);
  return failover;
}

const isCurrent = ({ method }: Load, { recoveryPoint, volumes }: DRScenarioStatus): boolean =>
  method !== 'Mover' || volumes?.[0]?.prefill?.asOf === recoveryPoint?.confirmedAt;

export const untilCurrent = (volume: BenchVolume, load: Load): Promise<DRScenarioStatus> =>
  volume.until('a current pre-fill', (status) => isCurrent(load, status));

/** Suspending also stops the refresh, so a point that is published in between means another attempt. */
async function suspendWhenCurrent(volume: BenchVolume, load: Load): Promise<void> {
  for (;;) {
    await untilCurrent(volume, load);
    await volume.suspend();
    if (isCurrent(load, await volume.until('the suspension', ({ phase }) => phase === 'Suspended'))) return;
    await volume.suspend(false);
    await volume.until('the resumption', ({ phase }) => phase !== 'Suspended');
  }
}

export async function untilFirstCopy(volume: BenchVolume, { method }: Load): Promise<void> {
  await volume.until('a first point', ({ recoveryPoint }) => recoveryPoint !== undefined);
  if (method === 'Mover')
    await volume.until('a first pre-fill', ({ volumes }) => volumes?.[0]?.prefill?.state === 'Ready');
}

async function checkedFailover(
  { recovery }: Clusters,
  volume: BenchVolume,
  checksum: string,
): Promise<number> {
  const seconds = await volume.failOver();
  if ((await volume.checksum(recovery)) !== checksum) throw new Error('the failover restored other data');
  return seconds;
}

const repositoryOf = ({ name }: Load): string => `/storage/s3/points/antipode/volumes/dr.${name}`;

/** Frees the disk for the next measurement. */
export async function remove(volume: BenchVolume, load: Load): Promise<void> {
  await volume.remove();
  await onNode('objective', `rm -rf ${repositoryOf(load)} /storage/s3/points/bare`);
  // Deleting a scenario keeps the snapshots of its recovery points. The driver's drafts have hidden names.
  for (const region of ['eu-west', 'eu-north']) await onNode(region, "sh -c 'rm -rf /storage/snapshots/*'");
}

/** One file in a thousand changes before each. */
async function incrementalCycles({ source }: Clusters, volume: BenchVolume, { files }: Load) {
  const durations: number[] = [];
  const ages: number[] = [];
  let previous = Number.NaN;
  for (let cycle = 0; cycle < CYCLES; cycle += 1) {
    await volume.write(source, Math.ceil(files / 1000));
    const since = new Date().toISOString();
    const { replication } = await volume.until('the next point', ({ recoveryPoint }) => {
      const at = Date.parse(recoveryPoint?.confirmedAt ?? '');
      if (cycle > 0) ages.push((Date.now() - previous) / 1000);
      previous = at;
      return at > Date.parse(since);
    });
    durations.push((replication?.lastCaptureMillis ?? Number.NaN) / 1000);
  }
  return { cycle: median(durations), age: Math.max(...ages) };
}

/** Samples the resident memory of Node and restic in each region. @returns what ends that, with the peak in MiB */
export async function watchMemory(): Promise<() => Promise<number>> {
  const sample = `ps -eo rss,args | awk "\\$2 == \\"restic\\" || \\$3 ~ /mover.main/ { sum += \\$1 } END { print sum + 0 }"`;
  const regions = ['eu-west', 'eu-north'];
  for (const region of regions)
    await bashWithLibrary(
      `"$RUNTIME" exec -d ${region}-control-plane sh -c 'touch /sampling; while [ -e /sampling ]; do ${sample}; sleep 0.5; done > /memory'`,
    );
  return async () => {
    const peaks = await Promise.all(
      regions.map((region) => onNode(region, "sh -c 'rm /sampling; sort -n /memory | tail -1'")),
    );
    return Math.max(...peaks.map(Number)) / 1024;
  };
}

/** One file in a hundred changes in the recovery region. */
async function failBack(
  { source, recovery, objective }: Clusters,
  volume: BenchVolume,
  load: Load,
): Promise<number> {
  const stored = async () => Number.parseInt(await onNode('objective', `du -sb ${repositoryOf(load)}`), 10);
  const before = await stored();
  await volume.write(recovery, Math.ceil(load.files / 100));
  const checksum = await volume.checksum(recovery);
  await volume.until(
    'protection in the other direction',
    ({ volumes }) => volumes?.[0]?.restored?.region === source.name,
  );
  await volume.failBack();
  if ((await volume.checksum(source)) !== checksum) throw new Error(`${load.name}: the failback lost data`);
  const log = await objective.kubectl(['-n', 'antipode-system', 'logs', 'deployment/antipode']);
  const fills = log
    .split('\n')
    .filter((line) => line.includes(`"cluster":"${source.name}"`) && line.includes(`/${load.name}/files`));
  const downloaded = fills.reduce(
    (sum, line) => sum + Number(/"bytesWritten":(\d+)/.exec(line)?.[1] ?? 0),
    0,
  );
  return ((await stored()) - before + downloaded) / (load.files * load.fileBytes);
}

/** On the source's node, with the same files and bucket, and a warm cache. */
async function bareRestic(
  { source }: Clusters,
  volume: BenchVolume,
  { name, files }: Load,
): Promise<Pick<Measured, 'bareRestic' | 'packCheck'>> {
  const bound = await source.kubectl([
    '-n',
    name,
    'get',
    'pvc',
    'files',
    '-o',
    'jsonpath={.spec.volumeName}',
  ]);
  const path = await source.kubectl(['get', 'pv', bound, '-o', 'jsonpath={.spec.hostPath.path}']);
  await bashWithLibrary(
    `lab_program restic; "$RUNTIME" cp "$(readlink -f "$LAB/bin/restic")" ${source.name}-control-plane:/restic`,
  );
  const environment = `AWS_ACCESS_KEY_ID=$AWS_ACCESS_KEY_ID AWS_SECRET_ACCESS_KEY=$AWS_SECRET_ACCESS_KEY AWS_DEFAULT_REGION=eu-central-1 RESTIC_PASSWORD=bench RESTIC_REPOSITORY=s3:${await s3Endpoint()}/points/bare/${name}`;
  const restic = (command: string) => onNode(source.name, `env ${environment} /restic ${command}`);
  await restic('init');
  await restic(`backup --no-scan ${path}`);
  const durations: number[] = [];
  for (let cycle = 0; cycle < CYCLES; cycle += 1) {
    await volume.write(source, Math.ceil(files / 1000));
    const since = performance.now();
    await restic(`backup --no-scan ${path}`);
    durations.push((performance.now() - since) / 1000);
  }
  const checks: number[] = [];
  // Timed on the node, and with an empty cache as in a Pod.
  const check = `env ${environment} bash -c 'TIMEFORMAT=%R; { time /restic check --host=none --no-lock --quiet; } 2>&1'`;
  for (let cycle = 0; cycle < CYCLES; cycle += 1) checks.push(Number(await onNode(source.name, check)));
  return { bareRestic: median(durations), packCheck: median(checks) };
}
