/**
 * The entry point for tests, the demo and the CLI. Starts a lab or a single cluster in this process, or
 * attaches to a lab that another process owns.
 */
import { randomBytes } from 'node:crypto';
import { basename } from 'node:path';
import { type Binaries, provideBinaries } from './build/ensure.ts';
import { attachTo } from './control-client.ts';
import { abandonDirectory, claimDirectory, labsDirectory, removeDirectory } from './directories.ts';
import { clusterHandle } from './handle.ts';
import { runLab } from './processes/run-lab.ts';
import { runSingle } from './processes/run-single.ts';
import type { Lab, LabCluster } from './types.ts';

export interface LabOptions {
  /** Folder name under the labs directory; only one lab of a name runs at a time. Default: a random one. */
  readonly name?: string;
  /** Default: process.env. */
  readonly environment?: NodeJS.ProcessEnv;
  /** Receives one message per stage, with its duration. Default: no output. */
  readonly progress?: (line: string) => void;
  /** Aborting cancels the start, stops any running servers and removes their files. */
  readonly signal?: AbortSignal;
}

export interface SingleClusterOptions extends LabOptions {
  readonly region?: string;
  readonly zones?: readonly string[];
  readonly nodesPerZone?: number;
}

export interface SingleCluster extends LabCluster {
  /** Stops everything and removes its files. */
  stop(): Promise<void>;
}

/** The name under which `npm run lab -- up` starts the lab that other commands find. */
export const DEFAULT_LAB = 'default';

/**
 * Starts the source, recovery and objective clusters, with links and DNS. They exit with this process,
 * even if it is killed.
 * @throws LabError
 */
export async function startLab(options: LabOptions = {}): Promise<Lab> {
  const { directory, binaries, progress } = prepare(options);
  return cleanUpOnFailure(directory, options.signal, () =>
    runLab({
      name: options.name ?? basename(directory),
      directory,
      binaries,
      progress,
      ...(options.signal === undefined ? {} : { signal: options.signal }),
      remove: () => removeDirectory(directory),
    }),
  );
}

/**
 * Starts one cluster and its link, for tests that do not need a region outage.
 * @public
 * @throws LabError
 */
export async function startCluster(options: SingleClusterOptions = {}): Promise<SingleCluster> {
  const { name, ...rest } = options;
  const { directory, binaries } = prepare(rest);
  const region = options.region ?? 'local';
  const request = {
    name: name ?? region,
    region,
    zones: options.zones ?? [`${region}-a`],
    nodesPerZone: options.nodesPerZone ?? 2,
  };
  const single = await cleanUpOnFailure(directory, options.signal, () =>
    runSingle({ directory, binaries, request, remove: () => removeDirectory(directory) }),
  );
  return { ...clusterHandle(single.facts, single.tools, single.control), stop: () => single.control.stop() };
}

/**
 * Attaches to a running lab. `stop` stops it for all its users.
 * @param directory the lab's directory; defaults to the one used by `npm run lab -- up`
 * @throws LabError 'NotRunning'
 */
export async function attachLab(directory?: string): Promise<Lab> {
  return attachTo(directory ?? `${labsDirectory(process.env)}/${DEFAULT_LAB}`);
}

/** A cancelled start removes all files. A failed start keeps its logs. */
async function cleanUpOnFailure<T>(
  directory: string,
  signal: AbortSignal | undefined,
  start: () => Promise<T>,
): Promise<T> {
  try {
    return await start();
  } catch (error) {
    if (signal?.aborted === true) removeDirectory(directory);
    else abandonDirectory(directory);
    throw error;
  }
}

function prepare(options: LabOptions): {
  directory: string;
  binaries: Binaries;
  progress: (line: string) => void;
} {
  const environment = options.environment ?? process.env;
  const progress = options.progress ?? (() => undefined);
  const name = options.name ?? `run-${process.pid}-${randomBytes(3).toString('hex')}`;
  return {
    directory: claimDirectory(labsDirectory(environment), name),
    binaries: provideBinaries({ environment, progress, monotonic: () => performance.now() }),
    progress,
  };
}
