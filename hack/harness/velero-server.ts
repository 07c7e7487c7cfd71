/**
 * Runs one cluster's `velero server` as a local process, and the `velero` CLI against it. Each server has its own
 * TMPDIR for files and its own HOME for settings and credentials, so two servers on one machine share nothing.
 */

import { execFile } from 'node:child_process';
import { mkdirSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { basename, join } from 'node:path';
import { z } from 'zod';
import { LabCommandError } from '../lab/errors.ts';
import { sendOk } from '../lab/processes/http.ts';
import { LOOPBACK } from '../lab/processes/ports.ts';
import type { Lab, LabCluster } from '../lab/types.ts';
import { recall, remember, untilServing } from './add-on.ts';
import { untilEstablished } from './definitions.ts';
import { freePort } from './ports.ts';
import type { LabS3 } from './s3.ts';
import {
  credentialsFile,
  STORAGE_LOCATION,
  VELERO_NAMESPACE,
  type VeleroStorage,
  veleroObjects,
} from './velero-objects.ts';

/** The server takes seconds to start on a busy machine, and then validates its storage location. */
const READY_SECONDS = 180;
const MAX_OUTPUT_BYTES = 64 * 1024 * 1024;

export type VeleroRole = 'source' | 'recovery';

/** The source only backs up and the recovery region only restores, so only one server deletes from the bucket. */
const DISABLED_CONTROLLERS: Readonly<Record<VeleroRole, readonly string[]>> = {
  source: ['backup-sync', 'restore', 'restore-operations', 'restore-finalizer'],
  recovery: [
    'backup-queue',
    'backup',
    'backup-operations',
    'backup-finalizer',
    'backup-deletion',
    'gc',
    'schedule',
  ],
};

export const TUNING = ['--client-qps=5000', '--client-burst=5000', '--item-block-worker-count=8'];

export interface VeleroPrograms {
  readonly velero: string;
  readonly awsPlugin: string;
}

export interface VeleroServerOptions extends VeleroStorage {
  /** As in Velero's `--features`, e.g. `EnableCSI`, which needs the CRDs of snapshots. Default: none. */
  readonly features?: readonly string[] | undefined;
  /** Enables both backups and restores on each server. By default each has only its role's controllers. */
  readonly bothWays?: boolean | undefined;
  /** Lifts the client's rate limit and backs up items in parallel, for benchmarks. Default: Velero's settings. */
  readonly tuned?: boolean | undefined;
}

export interface LabVeleroServer {
  readonly cluster: LabCluster;
  /** Namespace of the server and of its Backups and Restores. */
  readonly namespace: string;
  /** Receives the server's log. */
  readonly logFile: string;
  /**
   * Runs `velero` against this cluster and namespace, and returns its standard output. With `--wait` it succeeds even
   * if the Backup or Restore fails, so check the phase.
   * @throws LabCommandError
   */
  cli(args: readonly string[]): Promise<string>;
  /** Stops the server as if its Pod were deleted. Operations in progress do not finish. */
  stop(): Promise<void>;
  kill(): Promise<void>;
  /** Restarts the server, and resolves when it is ready and its storage location is Available. */
  start(): Promise<void>;
}

export interface VeleroServerPlan {
  readonly programs: VeleroPrograms;
  readonly s3: LabS3;
  readonly options: VeleroServerOptions;
}

const factsSchema = z.object({
  metricsPort: z.number().int(),
  /** The serialised options that the server was started with. Different options require a restart. */
  wish: z.string(),
});

/**
 * Ensures that one region's server is running. It reuses one that any process started earlier, and restarts it if the
 * options differ.
 * @throws LabError, or Error with the server's log
 */
export async function ensureVeleroServer(
  lab: Lab,
  role: VeleroRole,
  plan: VeleroServerPlan,
): Promise<LabVeleroServer> {
  const cluster = lab[role];
  const name = `velero-${role}`;
  const home = join(lab.directory, name);
  const factsFile = join(home, 'facts.json');
  const { bucket, prefix = '', features = [], bothWays, tuned } = plan.options;
  const wish = JSON.stringify({ endpoint: plan.s3.endpoint, bucket, prefix, features, bothWays, tuned });
  const known = recall(factsFile, factsSchema);
  const metricsPort = known?.metricsPort ?? (await freePort());
  if (known?.wish !== wish) {
    if (known !== undefined) await lab.program(name).stop();
    await prepareCluster(cluster, home, plan);
    const command = serverCommand(plan, cluster, { role, home, metricsPort });
    await lab.run(name, command, { HOME: home, TMPDIR: join(home, 'tmp') });
    remember(factsFile, { metricsPort, wish });
  }
  const start = async () => {
    const { logFile } = await lab.program(name).start();
    await untilServing({ name, logFile, seconds: READY_SECONDS }, () => isReady(cluster, metricsPort));
    return logFile;
  };
  return {
    cluster,
    namespace: VELERO_NAMESPACE,
    logFile: await start(),
    cli: (args) => runVelero(plan.programs.velero, home, cluster, args),
    stop: () => lab.program(name).stop(),
    kill: () => lab.program(name).kill(),
    start: async () => {
      await start();
    },
  };
}

/** Creates the directories, CRDs and objects that the server needs. */
async function prepareCluster(
  cluster: LabCluster,
  home: string,
  { programs, s3, options }: VeleroServerPlan,
): Promise<void> {
  mkdirSync(join(home, 'tmp'), { recursive: true });
  mkdirSync(join(home, 'plugins'), { recursive: true });
  const plugin = join(home, 'plugins', basename(programs.awsPlugin));
  rmSync(plugin, { force: true });
  symlinkSync(programs.awsPlugin, plugin);
  mkdirSync(join(home, '.aws'), { recursive: true });
  writeFileSync(join(home, '.aws', 'credentials'), credentialsFile(s3), { mode: 0o600 });
  const kinds = await runVelero(programs.velero, home, cluster, CRD_MANIFESTS);
  const apply = ['apply', '--server-side', '--force-conflicts', '-f', '-'];
  const applied = await cluster.kubectl([...apply, '-o', 'name'], { input: kinds });
  await untilEstablished(
    cluster,
    applied
      .trim()
      .split('\n')
      .map((name) => basename(name)),
  );
  // Delete the old location, whose status describes the previous storage.
  const location = `backupstoragelocation/${STORAGE_LOCATION}`;
  await cluster.kubectl(['-n', VELERO_NAMESPACE, 'delete', location, '--ignore-not-found']);
  await cluster.kubectl(apply, { input: veleroObjects(s3, options) });
}

const CRD_MANIFESTS = ['install', '--crds-only', '--dry-run', '-o', 'yaml'];

function serverCommand(
  { programs, options }: VeleroServerPlan,
  cluster: LabCluster,
  place: { readonly role: VeleroRole; readonly home: string; readonly metricsPort: number },
): readonly string[] {
  const { features = [], bothWays = false, tuned = false } = options;
  const disabled = bothWays ? ['gc'] : DISABLED_CONTROLLERS[place.role];
  return [
    programs.velero,
    // Must come first: plugins are started with what follows the second argument.
    'server',
    `--kubeconfig=${cluster.kubeconfig}`,
    `--namespace=${VELERO_NAMESPACE}`,
    `--plugin-dir=${join(place.home, 'plugins')}`,
    `--metrics-address=${LOOPBACK}:${place.metricsPort}`,
    '--profiler-address=',
    `--disable-controllers=${disabled.join(',')}`,
    // The defaults add tens of seconds to each wait.
    '--resource-timeout=30s',
    '--item-operation-sync-frequency=1s',
    '--store-validation-frequency=10s',
    ...(tuned ? TUNING : []),
    ...(features.length === 0 ? [] : [`--features=${features.join(',')}`]),
  ];
}

async function isReady(cluster: LabCluster, metricsPort: number): Promise<true | undefined> {
  await sendOk({ url: `http://${LOOPBACK}:${metricsPort}/metrics`, deadline: 2_000 });
  const location = `backupstoragelocation/${STORAGE_LOCATION}`;
  const phase = ['-o', 'jsonpath={.status.phase}'];
  const answer = await cluster.kubectl(['-n', VELERO_NAMESPACE, 'get', location, ...phase]);
  return answer === 'Available' ? true : undefined;
}

async function runVelero(
  velero: string,
  home: string,
  cluster: LabCluster,
  args: readonly string[],
): Promise<string> {
  const target = [
    `--kubeconfig=${cluster.kubeconfig}`,
    `--namespace=${VELERO_NAMESPACE}`,
    '--colorized=false',
  ];
  return new Promise((resolve, reject) => {
    const options = { maxBuffer: MAX_OUTPUT_BYTES, env: { HOME: home } };
    execFile(velero, [...args, ...target], options, (error, stdout, stderr) => {
      if (error === null) {
        resolve(stdout);
        return;
      }
      const exitCode = typeof error.code === 'number' ? error.code : 1;
      const reason = stderr === '' ? error.message : stderr;
      reject(new LabCommandError(`velero ${args.join(' ')}`, { exitCode, stdout, stderr: reason }));
    });
  });
}
