/** The mover, VolSync and Velero's data mover on the same CSI storage, which is instant or as slow as a cloud's. */
import { waitFor } from '../../hack/harness/wait.ts';
import { bashWithLibrary } from '../../hack/kind/bash.ts';
import type { Faults } from '../../hack/lab/csi-driver/faults.ts';
import type { Cluster, Clusters } from '../../hack/lab/types.ts';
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

/** A pre-filled volume that is still attached would save the failover an attachment. */
const untilDetached = (region: Cluster): Promise<unknown> =>
  waitFor({ what: `no attachment in ${region.name}`, seconds: 600, every: 1000 }, async () =>
    (await region.kubectl(['get', 'volumeattachments', '-o', 'name'])) === '' ? true : undefined,
  );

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
  if (load.method === 'Mover') await untilDetached(recovery);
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
