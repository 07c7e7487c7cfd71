/** What small volumes cost on kind, however little changes: a move's downtime, the lag of a write, CPU and Pods. */
import { readFile } from 'node:fs/promises';
import { setTimeout as pause } from 'node:timers/promises';
import type { Cluster, Clusters } from '../../hack/lab/types.ts';
import { arrayAt, numberAt, textAt } from '../../src/api/fields.ts';
import type { KubeObject } from '../../src/api/object.ts';
import { MOVER_NAME, MOVER_NAMESPACE } from '../../src/domain/objects/own-names.ts';
import { PODS } from '../../src/system/kube/resource-types.ts';
import { connect } from '../e2e/connect.ts';
import { median, onNode, remove, untilFirstCopy } from './data-cycle.ts';
import { type BenchVolume, type Load, volumeOn } from './data-volume.ts';

const SMALL = { method: 'Mover', storageClass: 'local-path', files: 20, fileBytes: 10_000 } as const;
const IDLE_MILLIS = 30_000;
const POINTS = 2;

const sum = (values: readonly number[]): number => values.reduce((total, value) => total + value, 0);

/** Runs `work` without the permission to attach, so that each task has its own Pod. */
export async function withoutWaiting<T>({ source, recovery }: Clusters, work: () => Promise<T>): Promise<T> {
  const set = (value: string) => {
    const patch = JSON.stringify([{ op: 'replace', path: '/rules/2/resources/0', value }]);
    const command = ['-n', MOVER_NAMESPACE, 'patch', 'role', MOVER_NAME, '--type=json', '-p', patch];
    return Promise.all([source, recovery].map((region) => region.kubectl(command)));
  };
  await set('pods/log');
  try {
    return await work();
  } finally {
    await set('pods/attach');
  }
}

/** @returns the times at which Pods of the namespace changed while `work` ran, and how many were created */
async function watchPods(regions: readonly Cluster[], namespace: string, work: () => Promise<unknown>) {
  const stop = new AbortController();
  const watches = await Promise.all(
    regions.map(async ({ name, kubeconfig }) => {
      const client = await connect({ name, linkedKubeconfig: () => readFile(kubeconfig, 'utf8') });
      const [times, uids]: [number[], Set<unknown>] = [[], new Set()];
      const transform = (pod: KubeObject): KubeObject => {
        uids.add(pod.metadata.uid);
        return pod;
      };
      const onChange = (): void => void times.push(Date.now());
      await client.informer(PODS, { namespace, transform, onChange }, stop.signal).synced(stop.signal);
      times.length = 0;
      return { client, times, uids, before: uids.size };
    }),
  );
  try {
    await work();
    return watches.map(({ times, uids, before }) => ({ times, created: uids.size - before }));
  } finally {
    stop.abort();
    await Promise.all(watches.map(({ client }) => client.close()));
  }
}

function untilReplicated(volume: BenchVolume, { method }: Load): Promise<unknown> {
  const since = Date.now();
  return volume.until('the last write', ({ volumes = [], recoveryPoint }) => {
    const times =
      method === 'Mover' ? volumes.map(({ prefill }) => prefill?.asOf) : [recoveryPoint?.capturedAt];
    return times.length > 0 && times.every((time = '') => Date.parse(time) > since);
  });
}

async function withProtected<T>(
  clusters: Clusters,
  load: Load,
  work: (volume: BenchVolume) => Promise<T>,
): Promise<T> {
  const volume = volumeOn(clusters, load);
  await volume.create();
  await volume.protect();
  await untilFirstCopy(volume, load);
  const measured = await work(volume);
  await remove(volume, load);
  return measured;
}

interface Move {
  readonly from: Cluster;
  readonly to: Cluster;
  readonly changedFiles: number;
}

/** @returns the seconds without a Pod of the application */
async function downtimeOf(
  move: () => Promise<unknown>,
  volume: BenchVolume,
  name: string,
  { from, to, changedFiles }: Move,
): Promise<number> {
  await volume.until(
    `a pre-fill in ${to.name}`,
    ({ phase, volumes }) => phase === 'Protected' && volumes?.[0]?.restored?.region === to.name,
  );
  await volume.write(from, changedFiles);
  const checksum = await volume.checksum(from);
  const [stopping, starting] = await watchPods([from, to], name, move);
  if ((await volume.checksum(to)) !== checksum) throw new Error(`${name}: the move lost data`);
  return ((starting?.times[0] ?? Number.NaN) - (stopping?.times.at(-1) ?? Number.NaN)) / 1000;
}

export function measureMoves(clusters: Clusters, name: string) {
  const { source, recovery } = clusters;
  return withProtected(clusters, { ...SMALL, name, rpo: '1h' }, async (volume) => ({
    switchover: await downtimeOf(volume.switchOver, volume, name, {
      from: source,
      to: recovery,
      changedFiles: 1,
    }),
    failback: await downtimeOf(volume.failBack, volume, name, {
      from: recovery,
      to: source,
      changedFiles: 1,
    }),
  }));
}

/** 10 MB have changed since the last point. */
export function measureSwitchover(clusters: Clusters, size: Pick<Load, 'name' | 'files' | 'fileBytes'>) {
  const move = { from: clusters.source, to: clusters.recovery, changedFiles: 10_000_000 / size.fileBytes };
  return withProtected(clusters, { ...SMALL, ...size, rpo: '6h' }, (volume) =>
    downtimeOf(volume.switchOver, volume, size.name, move),
  );
}

/** @returns the median seconds from a write until the status shows it in the recovery region */
export function measureLag(
  clusters: Clusters,
  how: Pick<Load, 'name' | 'method' | 'storageClass'>,
): Promise<number> {
  const load = { ...SMALL, ...how, rpo: '10s' };
  return withProtected(clusters, load, async (volume) => {
    const lags: number[] = [];
    for (let round = 0; round < 6; round += 1) {
      // Each write meets another phase of the cycle.
      await pause(round * 1300);
      await volume.write(clusters.source, 1);
      const since = Date.now();
      await untilReplicated(volume, load);
      lags.push((Date.now() - since) / 1000);
    }
    return median(lags.slice(1));
  });
}

const CPU_SECONDS = `sh -c 'cd /sys/fs/cgroup; if [ -e cpuacct/cpuacct.usage ]; then echo $(cat cpuacct/cpuacct.usage)e-9; else echo $(sed -n "s/^usage_usec //p" cpu.stat)e-6; fi'`;

/** Of all three nodes, so that the kubelets, the API servers and the bucket count too. */
async function busyCores(
  { source, recovery, objective }: Clusters,
  work: () => Promise<unknown>,
): Promise<number> {
  const read = async () =>
    sum(
      await Promise.all(
        [source, recovery, objective].map(async ({ name }) => Number(await onNode(name, CPU_SECONDS))),
      ),
    );
  const [before, since] = [await read(), Date.now()];
  await work();
  return (((await read()) - before) * 1000) / (Date.now() - since);
}

/** The working sets of the running movers, as the kubelet counts them. */
async function moverMebibytes(region: Cluster): Promise<number[]> {
  const summary = await region.kubectl([
    'get',
    '--raw',
    `/api/v1/nodes/${region.name}-control-plane/proxy/stats/summary`,
  ]);
  return arrayAt(JSON.parse(summary), 'pods')
    .filter((pod) => textAt(pod, 'podRef', 'namespace') === MOVER_NAMESPACE)
    .flatMap((pod) => numberAt(pod, 'memory', 'workingSetBytes') ?? [])
    .map((bytes) => bytes / 2 ** 20);
}

const MANY_CLAIMS = 30;

/** @returns the highest age of the newest point meanwhile, in seconds */
async function untilPoints(volume: BenchVolume, count: number): Promise<number> {
  const seen = new Set<string | undefined>();
  let oldest = 0;
  await volume.until(`${count} more points`, ({ recoveryPoint }) => {
    oldest = Math.max(oldest, Date.now() - Date.parse(recoveryPoint?.capturedAt ?? ''));
    return seen.add(recoveryPoint?.name).size > count;
  });
  return oldest / 1000;
}

/** Call it right after a point, so that it measures whole cycles. */
async function measureCycles(clusters: Clusters, volume: BenchVolume) {
  const [since, regions] = [Date.now(), [clusters.source, clusters.recovery]];
  const age = untilPoints(volume, POINTS);
  const cores = busyCores(clusters, () => age);
  const watched = await watchPods(regions, MOVER_NAMESPACE, () => cores);
  const took = (Date.now() - since) / 1000;
  const waiting = await Promise.all(
    regions.map((region) =>
      region.kubectl(['-n', MOVER_NAMESPACE, 'get', 'pods', '-l', 'antipode.dev/waits', '-o', 'name']),
    ),
  );
  // Each waiting Pod is replaced hourly, and each PVC is pruned hourly.
  const hourly = (waiting.join().match(/pod\//g)?.length ?? 0) + MANY_CLAIMS;
  const measured = {
    interval: took / POINTS,
    age: await age,
    cores: await cores,
    podsPerHour: (sum(watched.map(({ created }) => created)) * 3600) / took + hourly,
    mebibytes: median((await Promise.all(regions.map(moverMebibytes))).flat()),
  };
  console.log(measured);
  return measured;
}

/** A machine that cannot hold the RPO makes fewer points, so the CPU time is for one point of all PVCs. */
export function measureMany(clusters: Clusters, name: string) {
  const load = { ...SMALL, name, moreClaims: MANY_CLAIMS - 1 };
  return withProtected(clusters, load, async (volume) => {
    await volume.keepChanging();
    await untilReplicated(volume, load);
    await untilPoints(volume, 1);
    const waiting = await measureCycles(clusters, volume);
    const single = await withoutWaiting(clusters, async () => {
      const cycles = await measureCycles(clusters, volume);
      await volume.suspend();
      return cycles;
    });
    for (const region of [clusters.source, clusters.recovery])
      await region.kubectl(['-n', MOVER_NAMESPACE, 'delete', 'pods', '--all']);
    const idle = await busyCores(clusters, () => pause(IDLE_MILLIS));
    const withCpu = (cycles: typeof single) => ({
      ...cycles,
      cpuSeconds: (cycles.cores - idle) * cycles.interval,
    });
    return { waiting: withCpu(waiting), single: withCpu(single) };
  });
}
