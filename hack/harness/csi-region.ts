/**
 * Runs one cluster's CSI driver and sidecars as local processes. They are started and stopped together, because
 * a sidecar exits on its next call after the driver has stopped.
 */
import { mkdirSync, rmSync } from 'node:fs';
import { connect } from 'node:net';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { z } from 'zod';
import { textAt } from '../../src/api/fields.ts';
import { type Faults, writeFaults } from '../lab/csi-driver/faults.ts';
import { openBackend } from '../lab/csi-driver/state.ts';
import type { Lab, LabCluster } from '../lab/types.ts';
import { recall, remember, untilServing } from './add-on.ts';
import { CSI_DRIVER, installCsiObjects, TOPOLOGY_LABEL } from './csi-objects.ts';

/** Generous, because a concurrent build slows everything down. */
const READY_SECONDS = 120;
const DRIVER = fileURLToPath(new URL('../lab/csi-driver/main.ts', import.meta.url));
const GROUP_SNAPSHOT_FLAG = '--feature-gates=CSIVolumeGroupSnapshot=true';
/** With the defaults, retries take minutes, and a hundred PVCs share five requests per second. */
const FAST_RETRY_FLAGS = [
  '--retry-interval-start=200ms',
  '--retry-interval-max=2s',
  '--kube-api-qps=200',
  '--kube-api-burst=400',
];

/**
 * If a snapshot is deleted just as it is taken, the sidecar misses the deletion until its next resync. The default
 * period is 15 minutes.
 */
const RESYNC_FLAG = '--resync-period=10s';

export interface CsiPrograms {
  readonly provisioner: string;
  readonly snapshotter: string;
  readonly snapshotController: string;
}

export interface CsiRegionPlan {
  readonly programs: CsiPrograms;
  /** The directory that holds volumes and snapshots. */
  readonly backend: string;
  /** Whether the driver reports each volume's region, so that Pods are scheduled there. */
  readonly topology: boolean;
  /** Whether the sidecar has the feature gate for group snapshots, which is off by default upstream. */
  readonly groups: boolean;
  /** Whether the driver has the capability LIST_SNAPSHOTS. */
  readonly listsSnapshots: boolean;
}

export interface LabCsiRegion {
  readonly cluster: LabCluster;
  /** The directory that holds volumes and snapshots. */
  readonly backend: string;
  /** The driver's log, with one line per call. */
  readonly logFile: string;
  /** Replaces the faults of this region's driver, starting with its next call. `{}` clears them. */
  setFaults(faults: Faults): void;
  /** Deletes a snapshot from the backend without notifying Kubernetes. @throws Error if it does not exist */
  vanish(snapshotHandle: string): void;
  /** Returns the directory of a PVC's volume. @throws Error if the PVC is not bound to a volume of this driver */
  volumePath(namespace: string, claim: string): Promise<string>;
  /** Stops the driver and sidecars gracefully. Volumes and snapshots remain. */
  stop(): Promise<void>;
  /** Kills the driver and sidecars, as in a region outage. */
  kill(): Promise<void>;
  /** Starts any stopped processes, and resolves when the driver responds. The cluster must be running. */
  start(): Promise<void>;
}

const factsSchema = z.object({
  /** The serialised options that the programs were started with. Different options require a restart. */
  wish: z.string(),
});

/** @throws LabError, or Error with the driver's log */
export async function ensureCsiRegion(
  lab: Lab,
  role: 'source' | 'recovery',
  plan: CsiRegionPlan,
): Promise<LabCsiRegion> {
  const cluster = lab[role];
  const region = layoutOf(lab, role);
  const factsFile = join(region.home, 'facts.json');
  const { backend, topology, groups, listsSnapshots } = plan;
  const wish = JSON.stringify({ backend, topology, groups, listsSnapshots });
  const known = recall(factsFile, factsSchema);
  if (known?.wish !== wish) {
    if (known !== undefined) await each(lab, region, (program) => program.stop());
    mkdirSync(region.home, { recursive: true });
    await installCsiObjects(cluster, plan.topology);
    await lab.run(region.driver, driverCommand(cluster, region, plan));
    await driverReady(lab, region);
    for (const [name, command] of sidecars(cluster, region, plan)) await lab.run(name, command);
    remember(factsFile, { wish });
  }
  const start = () => startAll(lab, region);
  const logFile = await start();
  return {
    cluster,
    backend: plan.backend,
    logFile,
    setFaults: (faults) => writeFaults(region.faults, faults),
    vanish: (handle) => {
      const { snapshots } = openBackend(plan.backend);
      if (snapshots.get(handle) === undefined) throw new Error(`there is no snapshot ${handle}`);
      snapshots.remove(handle);
    },
    volumePath: (namespace, claim) => volumePath(cluster, namespace, claim),
    stop: () => each(lab, region, (program) => program.stop()),
    kill: () => each(lab, region, (program) => program.kill()),
    start: async () => {
      await start();
    },
  };
}

interface RegionLayout {
  readonly home: string;
  readonly socket: string;
  readonly faults: string;
  /** The driver's program name in the lab. */
  readonly driver: string;
  readonly sidecars: {
    readonly provisioner: string;
    readonly snapshotter: string;
    readonly controller: string;
  };
}

function layoutOf(lab: Lab, role: 'source' | 'recovery'): RegionLayout {
  const home = join(lab.directory, `csi-${role}`);
  return {
    home,
    socket: join(home, 'csi.sock'),
    faults: join(home, 'faults.json'),
    driver: `csi-driver-${role}`,
    sidecars: {
      provisioner: `csi-provisioner-${role}`,
      snapshotter: `csi-snapshotter-${role}`,
      controller: `snapshot-controller-${role}`,
    },
  };
}

function driverCommand(cluster: LabCluster, region: RegionLayout, plan: CsiRegionPlan): readonly string[] {
  return [
    process.execPath,
    DRIVER,
    `--name=${CSI_DRIVER}`,
    `--socket=${region.socket}`,
    `--backend=${plan.backend}`,
    `--faults=${region.faults}`,
    ...(plan.listsSnapshots ? [] : ['--no-list-snapshots']),
    ...(plan.topology ? [`--topology=${TOPOLOGY_LABEL}=${cluster.region}`] : []),
  ];
}

function sidecars(
  cluster: LabCluster,
  region: RegionLayout,
  { programs, groups }: CsiRegionPlan,
): readonly (readonly [name: string, command: readonly string[]])[] {
  const common = [`--kubeconfig=${cluster.kubeconfig}`, ...FAST_RETRY_FLAGS];
  const driver = [`--csi-address=${region.socket}`, '--extra-create-metadata'];
  const { provisioner, snapshotter, controller } = region.sidecars;
  return [
    [controller, [programs.snapshotController, ...common, RESYNC_FLAG, GROUP_SNAPSHOT_FLAG]],
    [provisioner, [programs.provisioner, ...common, ...driver, '--default-fstype=ext4']],
    [
      snapshotter,
      [programs.snapshotter, ...common, RESYNC_FLAG, ...driver, ...(groups ? [GROUP_SNAPSHOT_FLAG] : [])],
    ],
  ];
}

/** @returns the path of the driver's log */
async function startAll(lab: Lab, region: RegionLayout): Promise<string> {
  const names = Object.values(region.sidecars);
  // Sidecars that have lost their driver are about to exit, but would still count as running.
  if (!(await acceptsConnections(region.socket)))
    await Promise.all(names.map((name) => lab.program(name).stop()));
  const logFile = await driverReady(lab, region);
  await Promise.all(names.map((name) => lab.program(name).start()));
  return logFile;
}

async function driverReady(lab: Lab, region: RegionLayout): Promise<string> {
  const { logFile } = await lab.program(region.driver).start();
  await untilServing({ name: region.driver, logFile, seconds: READY_SECONDS }, async () =>
    (await acceptsConnections(region.socket)) ? true : undefined,
  );
  return logFile;
}

async function each(
  lab: Lab,
  region: RegionLayout,
  end: (program: ReturnType<Lab['program']>) => Promise<void>,
): Promise<void> {
  await Promise.all([region.driver, ...Object.values(region.sidecars)].map((name) => end(lab.program(name))));
  // Remove the stale socket, so that the driver does not appear to be running.
  rmSync(region.socket, { force: true });
}

function acceptsConnections(socket: string): Promise<boolean> {
  return new Promise((resolve) => {
    const connection = connect(socket);
    const done = (answered: boolean) => {
      connection.destroy();
      resolve(answered);
    };
    connection.once('connect', () => done(true));
    connection.once('error', () => done(false));
  });
}

async function volumePath(cluster: LabCluster, namespace: string, claim: string): Promise<string> {
  const text = await cluster.kubectl(['-n', namespace, 'get', `pvc/${claim}`, '-o', 'json']);
  const volume = textAt(JSON.parse(text), 'spec', 'volumeName');
  if (volume === undefined) throw new Error(`PVC ${namespace}/${claim} in ${cluster.name} is not bound`);
  const found = await cluster.kubectl(['get', `pv/${volume}`, '-o', 'json']);
  const path = textAt(JSON.parse(found), 'spec', 'csi', 'volumeAttributes', 'path');
  if (path === undefined)
    throw new Error(`volume ${volume} in ${cluster.name} does not belong to ${CSI_DRIVER}`);
  return path;
}
