/** The mover, VolSync and Velero's data mover on the same CSI storage, which is instant or as slow as a cloud's. */
import { bashWithLibrary } from '../../hack/kind/bash.ts';
import type { Faults } from '../../hack/lab/csi-driver/faults.ts';
import type { Cluster, Clusters } from '../../hack/lab/types.ts';
import { untilSourceIs } from '../kind/site.ts';
import { median, onNode, remove, requestedCycles, secondsOf, untilFirstCopy } from './data-cycle.ts';
import { type Load, volumeOn } from './data-volume.ts';
import type { Figure } from './figures.ts';

/** On slow storage, fixed delays make up most of a cycle, so one is enough. */
export const STORAGES = {
  instant: { cycles: 3, habits: {} },
  cloud: { cycles: 1, habits: { attachMillis: 15_000, detachMillis: 5_000, readyAfter: 90_000 } },
} satisfies Record<string, { cycles: number; habits: Faults }>;
export type Storage = keyof typeof STORAGES;

const HABITS = '/storage/habits';

/** The driver of strict regions, with its habits in a file on the node, where a change applies at once. */
export async function attachVolumes({ name }: Cluster): Promise<void> {
  const habits = { name: 'habits', configMap: null, hostPath: { path: HABITS, type: 'DirectoryOrCreate' } };
  const patch = JSON.stringify({ spec: { template: { spec: { volumes: [habits] } } } });
  await bashWithLibrary(`if ! attaches ${name}; then
      k ${name} delete csidriver csi.lab.antipode.dev
      k ${name} -n kube-system delete daemonset csi-lab csi-lab-node --cascade=foreground
      k ${name} apply -k "$HERE/csi"
    fi
    k ${name} -n kube-system patch daemonset/csi-lab -p '${patch}'
    k ${name} -n kube-system rollout status daemonset/csi-lab daemonset/csi-lab-node --timeout=5m`);
}

export async function setHabits({ source, recovery }: Clusters, habits: Faults): Promise<void> {
  const script = `mkdir -p ${HABITS}; cd ${HABITS}; echo "$0" >new; mv new faults.json`;
  for (const { name } of [source, recovery])
    await onNode(name, `sh -ec '${script}' '${JSON.stringify(habits)}'`);
}

/** In seconds. */
type Times = Readonly<Record<'cycle' | 'refresh' | 'failover', number>>;

async function measureVolume(
  clusters: Clusters,
  storage: Storage,
  load: Load,
  count: number,
): Promise<Times> {
  const { source, recovery } = clusters;
  const volume = volumeOn(clusters, load);
  await volume.create();
  await volume.protect();
  await untilFirstCopy(volume, load);
  // The driver would also delay the existing snapshot, from which VolSync fails over.
  await setHabits(clusters, { ...STORAGES[storage].habits, ...(count === 0 && { readyAfter: 0 }) });
  const { cycles, refreshes } = await requestedCycles(clusters, volume, load, count);
  const checksum = await volume.checksum(source);
  const failover = await secondsOf(volume.failOver);
  console.log(load.name, { cycles, refreshes, failover });
  if ((await volume.checksum(recovery)) !== checksum) throw new Error(`${load.name}: the failover lost data`);
  await setHabits(clusters, {});
  await remove(volume, load);
  return { cycle: median(cycles), refresh: median(refreshes), failover };
}

/** Each failover needs a new volume. Velero's is several times slower than the others, so it runs once. */
async function measureMethod(clusters: Clusters, storage: Storage, load: Load): Promise<Times> {
  const first = await measureVolume(clusters, storage, load, STORAGES[storage].cycles);
  const failovers = [first.failover];
  for (const round of load.method === 'VeleroDataMover' ? [] : [2, 3]) {
    const { failover } = await measureVolume(
      clusters,
      storage,
      { ...load, name: `${load.name}-${round}` },
      0,
    );
    failovers.push(failover);
  }
  return { ...first, failover: median(failovers) };
}

export async function compareMethods(
  clusters: Clusters,
  storage: Storage,
  size: Pick<Load, 'files' | 'fileBytes'>,
): Promise<Figure[]> {
  if (storage === 'cloud') await Promise.all([clusters.source, clusters.recovery].map(attachVolumes));
  const run = (method: Load['method']): Promise<Times> =>
    measureMethod(clusters, storage, {
      ...size,
      name: `${method.toLowerCase()}-${storage}`,
      method,
      storageClass: 'csi-lab',
      rpo: '1h',
    });
  const mover = await run('Mover');
  const peers = { VolSync: await run('VolSync'), Velero: await run('VeleroDataMover') };
  return [
    { what: `${storage} storage, mover: refresh after a cycle`, value: mover.refresh, unit: 's' },
    ...(['cycle', 'failover'] as const).flatMap((time): Figure[] => [
      { what: `${storage} storage, mover: ${time}`, value: mover[time], unit: 's' },
      ...Object.entries(peers).flatMap(([peer, times]): Figure[] => [
        { what: `  ${peer}`, value: times[time], unit: 's' },
        { what: `  mover / ${peer}`, value: mover[time] / times[time], unit: 'x', limit: 1 },
      ]),
    ]),
  ];
}

/**
 * Failovers from a region that is down, so that no final capture adds to them. The methods take turns.
 * It leaves the source region killed.
 */
export async function compareCloudFailovers(
  clusters: Clusters,
  size: Pick<Load, 'files' | 'fileBytes'>,
): Promise<Figure[]> {
  const { source, recovery } = clusters;
  if ((await recovery.kubectl(['get', 'nodes', '-o', 'name'])).trim().split('\n').length < 2)
    throw new Error('this needs two nodes in the zone: remove the clusters, and set REGIONS_STRICT=true');
  await Promise.all([source, recovery].map(attachVolumes));
  await setHabits(clusters, {});
  const loads = [1, 2, 3].flatMap((round) =>
    (['Mover', 'VolSync'] as const).map(
      (method): Load => ({
        ...size,
        name: `${method.toLowerCase()}-down-${round}`,
        method,
        storageClass: 'csi-lab',
        rpo: '3h',
      }),
    ),
  );
  const volumes = loads.map((load) => ({
    load,
    volume: volumeOn(clusters, load),
    checksum: '',
    seconds: Number.NaN,
  }));
  for (const { load, volume } of volumes) {
    await volume.create();
    await volume.protect();
    await untilFirstCopy(volume, load);
  }
  for (const one of volumes) {
    await requestedCycles(clusters, one.volume, one.load, 1);
    one.checksum = await one.volume.checksum(source);
  }
  // The driver would also delay the existing snapshots, from which VolSync fails over.
  await setHabits(clusters, { ...STORAGES.cloud.habits, readyAfter: 0 });
  await source.kill();
  await untilSourceIs(clusters, 'Failed');
  for (const one of volumes) {
    const { load, volume, checksum } = one;
    one.seconds = await secondsOf(volume.failOver);
    console.log(load.name, { failover: one.seconds });
    if ((await volume.checksum(recovery)) !== checksum)
      throw new Error(`${load.name}: the failover lost data`);
  }
  const medianOf = (method: Load['method']): number =>
    median(volumes.filter(({ load }) => load.method === method).map(({ seconds }) => seconds));
  const [mover, volSync] = [medianOf('Mover'), medianOf('VolSync')];
  return [
    { what: 'cloud storage, two nodes, mover: failover', value: mover, unit: 's' },
    { what: '  VolSync', value: volSync, unit: 's' },
    { what: '  mover / VolSync', value: mover / volSync, unit: 'x', limit: 0.5 },
  ];
}
