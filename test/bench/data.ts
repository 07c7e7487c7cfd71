/**
 * `make bench NAME=data [ARGS="live peers"]`: volume data with real Pods on kind. Without ARGS all parts
 * but `failover-cloud` run. It ends with 1 when a figure is over its limit. README.md has the method.
 */
import { bundle } from '../../hack/bundle.ts';
import { bash } from '../../hack/kind/bash.ts';
import { s3Endpoint } from '../../hack/kind/clusters.ts';
import type { MethodName } from '../../src/api/v1alpha1/dr-scenario-volumes.ts';
import { makeSite, type Site } from '../kind/site.ts';
import { type Measured, measure, measureCopies, measureFailover } from './data-cycle.ts';
import {
  measureLag,
  measureMany,
  measureMoves,
  measureSwitchover,
  withoutWaiting,
} from './data-fixed-costs.ts';
import { compareCloudFailovers, compareMethods, type Storage } from './data-peers.ts';
import { measurePruning } from './data-pruning.ts';
import { measureCloudRpos } from './data-rpo.ts';
import { type Figure, print, withinLimits } from './figures.ts';
import { tuneVelero } from './tuned-velero.ts';

const GB = { files: 1000, fileBytes: 1_000_000 };
const MANY = { files: 100_000, fileBytes: 2_000 };
const TEN_GB = { files: 10_000, fileBytes: 1_000_000 };
type Size = typeof GB;

let site: Site | undefined;

/** Antipode as in the quick start, without the shop's load. */
async function prepared(): Promise<Site> {
  if (site !== undefined) return site;
  site = await makeSite('apart');
  await bash(
    'hack/kind/local-path.sh; kubectl --context eu-west -n shop scale deployment/orders --replicas=0',
  );
  await site.follow('quick-start', '1');
  await site.follow('quick-start', '2');
  return site;
}

const installed = new Set<MethodName>(['Mover']);

async function install(method: MethodName, on: Site): Promise<void> {
  if (installed.has(method)) return;
  installed.add(method);
  if (method === 'VolSync') {
    await bash('hack/kind/volsync/up.sh');
    return on.follow('configure/volumes', 'VolSync');
  }
  await bash('hack/kind/velero/up.sh');
  const location = `region=eu-central-1,s3ForcePathStyle=true,s3Url=${await s3Endpoint()}`;
  await on.follow('configure/velero', "Velero's data mover", (text) =>
    text.includes('velero --kubecontext') ? text.replace('region=eu-central-1', location) : '',
  );
  await Promise.all([on.clusters.source, on.clusters.recovery].map(tuneVelero));
}

async function failoverOfTenGb(name: string, method: MethodName, storageClass: string): Promise<number> {
  const on = await prepared();
  await install(method, on);
  const seconds = await measureFailover(on.clusters, { name, method, storageClass, ...TEN_GB });
  console.log(name, { failover: seconds });
  return seconds;
}

let largeFailover: Promise<number> | undefined;
/** Measured once, for both parts that use it. */
const moverWithTenGb = (): Promise<number> => {
  largeFailover ??= failoverOfTenGb('mover-large', 'Mover', 'local-path');
  return largeFailover;
};

let moverLag: Promise<number> | undefined;
const lagOfMover = (): Promise<number> => {
  moverLag ??= prepared().then(({ clusters }) =>
    measureLag(clusters, { name: 'lag', method: 'Mover', storageClass: 'local-path' }),
  );
  return moverLag;
};

const ofMover = (what: string, { cycle, age, memoryMiB, failover, failback }: Measured): Figure[] => [
  { what: `${what}: incremental cycle`, value: cycle, unit: 's' },
  { what: `${what}: oldest recovery point`, value: age, unit: 's', limit: 60 },
  { what: `${what}: memory`, value: memoryMiB, unit: 'MiB', limit: 512 },
  { what: `${what}: failover until bound`, value: failover, unit: 's', limit: 10 },
  { what: `${what}: failback bytes / first copy`, value: failback, unit: 'x', limit: 0.05 },
];

async function peers(storage: Storage): Promise<Figure[]> {
  const on = await prepared();
  // Installed first, so that each method shares the machine with the same programs.
  for (const method of ['VolSync', 'VeleroDataMover'] as const) await install(method, on);
  return compareMethods(on.clusters, storage, GB);
}

async function live(what: string, name: string, size: Size): Promise<Figure[]> {
  const { clusters } = await prepared();
  const measured = await measure(clusters, { name, method: 'Mover', storageClass: 'local-path', ...size });
  console.log(name, measured);
  const { cycle, bareRestic = Number.NaN, packCheck = Number.NaN, readBack = Number.NaN } = measured;
  const over = cycle - bareRestic;
  // An upper bound: both run beside other work. A volume of this size is read back daily, and copied at least every minute.
  const checking = (packCheck + readBack / (24 * 60)) / (cycle - packCheck);
  return [
    ...ofMover(what, measured),
    { what: `${what}: cycle over bare restic`, value: over, unit: 's', limit: 10 },
    { what: `${what}: checking / cycle without it`, value: checking, unit: 'x', limit: 0.15 },
  ];
}

const PARTS: Readonly<Record<string, () => Promise<readonly Figure[]>>> = {
  live: async () => [
    ...(await live('1 GB, local-path', 'gb', GB)),
    ...(await live('100,000 files, local-path', 'many', MANY)),
  ],
  csi: async () => {
    const { clusters } = await prepared();
    const measured = await measure(clusters, {
      name: 'csi',
      method: 'Mover',
      storageClass: 'csi-lab',
      ...GB,
    });
    return ofMover('1 GB, CSI', measured);
  },
  peers: () => peers('instant'),
  large: async () => [
    { what: '10 GB: failover until bound', value: await moverWithTenGb(), unit: 's', limit: 10 },
  ],
  'large-velero': async () => {
    const mover = await moverWithTenGb();
    const velero = await failoverOfTenGb('velero-large', 'VeleroDataMover', 'csi-lab');
    return [
      { what: 'Velero, 10 GB: failover until bound', value: velero, unit: 's' },
      { what: 'mover / Velero, 10 GB: failover', value: mover / velero, unit: 'x', limit: 0.1 },
    ];
  },
  moves: async () => {
    const { clusters } = await prepared();
    const waiting = await measureMoves(clusters, 'moves');
    const single = await withoutWaiting(clusters, () => measureMoves(clusters, 'moves-single'));
    return (['switchover', 'failback'] as const).flatMap((kind): Figure[] => [
      { what: `${kind}: time without a Pod`, value: waiting[kind], unit: 's', limit: 5 },
      { what: '  with a Pod for each task', value: single[kind], unit: 's' },
    ]);
  },
  'large-move': async () => {
    const { clusters } = await prepared();
    const small = await measureSwitchover(clusters, { name: 'move-gb', ...GB });
    const large = await measureSwitchover(clusters, { name: 'move-large', ...TEN_GB });
    return [
      { what: 'switchover of 1 GB: time without a Pod', value: small, unit: 's' },
      { what: 'switchover of 10 GB: time without a Pod', value: large, unit: 's' },
      { what: '  10 GB / 1 GB', value: large / small, unit: 'x', limit: 2 },
    ];
  },
  million: async () => {
    const { clusters } = await prepared();
    const load = { method: 'Mover', storageClass: 'local-path', ...MANY, filesPerFolder: 1000 } as const;
    const tenth = await measureCopies(clusters, { ...load, name: 'tenth' });
    const all = await measureCopies(clusters, { ...load, name: 'million', files: 1_000_000 });
    return [
      { what: '100,000 files in folders: incremental cycle', value: tenth.cycle, unit: 's' },
      { what: '1,000,000 files: incremental cycle', value: all.cycle, unit: 's', limit: 25 },
      { what: '  1,000,000 / 100,000', value: all.cycle / tenth.cycle, unit: 'x', limit: 10 },
      { what: '100,000 files in folders: refresh', value: tenth.refresh, unit: 's' },
      { what: '1,000,000 files: refresh', value: all.refresh, unit: 's', limit: 40 },
      { what: '1,000,000 files: memory', value: all.memoryMiB, unit: 'MiB', limit: 1024 },
    ];
  },
  lag: async () => [
    { what: 'from a write until it is pre-filled', value: await lagOfMover(), unit: 's', limit: 10 },
  ],
  'lag-volsync': async () => {
    const [mover, on] = [await lagOfMover(), await prepared()];
    await install('VolSync', on);
    const volSync = await measureLag(on.clusters, {
      name: 'lag-volsync',
      method: 'VolSync',
      storageClass: 'csi-lab',
    });
    return [
      { what: 'VolSync: from a write until it is replicated', value: volSync, unit: 's' },
      { what: 'mover / VolSync: lag', value: mover / volSync, unit: 'x', limit: 0.25 },
    ];
  },
  thirty: async () => {
    const { clusters } = await prepared();
    const { waiting, single } = await measureMany(clusters, 'thirty');
    return [
      { what: '30 PVCs: CPU time for a point', value: waiting.cpuSeconds, unit: 's', limit: 20 },
      { what: '  with a Pod for each task', value: single.cpuSeconds, unit: 's' },
      { what: '30 PVCs: oldest recovery point', value: waiting.age, unit: 's', limit: 60 },
      {
        what: '30 PVCs: CPU time / with a Pod for each task',
        value: waiting.cpuSeconds / single.cpuSeconds,
        unit: 'x',
        limit: 0.33,
      },
      {
        what: '30 PVCs: Pods / with a Pod for each task',
        value: waiting.podsPerHour / single.podsPerHour,
        unit: 'x',
        limit: 0.1,
      },
      { what: 'memory of a waiting mover', value: waiting.mebibytes, unit: 'MiB', limit: 64 },
    ];
  },
  pruning: () => bundle().then(measurePruning),
  // These change the CSI driver, so they run last.
  'rpo-cloud': async () => measureCloudRpos((await prepared()).clusters, GB),
  'peers-cloud': () => peers('cloud'),
  'failover-cloud': async () => {
    const on = await prepared();
    await install('VolSync', on);
    return compareCloudFailovers(on.clusters, GB);
  },
};

// It needs clusters of its own, with two nodes each.
const usual = Object.keys(PARTS).filter((name) => name !== 'failover-cloud');
const names = process.argv.length > 2 ? process.argv.slice(2) : usual;
const parts = Object.entries(PARTS).flatMap(([name, part]) => (names.includes(name) ? part : []));
if (parts.length < names.length) throw new Error(`ARGS: choose from ${Object.keys(PARTS).join(', ')}`);
try {
  const figures: Figure[] = [];
  for (const part of parts) {
    const own = await part();
    print(own);
    figures.push(...own);
  }
  process.exitCode = withinLimits(figures) ? 0 : 1;
} finally {
  await site?.remove();
}
