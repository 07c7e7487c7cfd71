/**
 * Provides the lab's programs by name. Modules are built sequentially in the order of `BINARY_MODULES`,
 * at most once per process, so clusters can start while the DNS programs are still building. Downloads start at once.
 */
import {
  BINARY_MODULES,
  type BinaryModule,
  type BinaryName,
  CORE_NAMES,
  OLDEST_KUBERNETES,
} from '../binaries.ts';
import { LabError } from '../errors.ts';
import { buildModule } from './build-module.ts';
import { findInstalled } from './find-installed.ts';
import { fetchPrebuilt } from './prebuilt.ts';

export interface Binaries {
  /**
   * Resolves to the path of a program once it is available.
   * @throws LabError 'GoUnusable' or 'BuildFailed'
   */
  path(name: BinaryName): Promise<string>;
  /** Resolves when all requested modules are available. @throws the first failure */
  all(): Promise<void>;
}

export interface BinariesOptions {
  readonly environment: NodeJS.ProcessEnv;
  /** Receives progress messages: the current module, its position and its build time. */
  readonly progress: (line: string) => void;
  /** Also reports modules that are cached or installed. Defaults to false. */
  readonly verbose?: boolean;
  /** Monotonic milliseconds. */
  readonly monotonic: () => number;
}

type Paths = ReadonlyMap<BinaryName, string>;

/** Immediately starts finding or building the named programs. The default excludes add-ons. */
export function provideBinaries(
  options: BinariesOptions,
  wanted: readonly BinaryName[] = CORE_NAMES,
): Binaries {
  const modules = BINARY_MODULES.filter((module) => module.names.some((name) => wanted.includes(name)));
  const ready = new Map<BinaryName, Promise<Paths>>();
  let previous: Promise<unknown> = Promise.resolve();
  for (const [index, module] of modules.entries()) {
    const paths = provide(module, `${index + 1}/${modules.length}`, options, previous);
    // A failure is reported to the callers that request this module. It does not block the next module.
    previous = Promise.allSettled([previous, paths]);
    for (const name of module.names) ready.set(name, paths);
  }
  const release = options.environment['ANTIPODE_LAB_KUBERNETES'] ?? '';
  const replaced = release === '' ? [] : OLDEST_KUBERNETES.names.filter((name) => ready.has(name));
  if (replaced.length > 0) {
    const paths = provideRelease(release, options.environment);
    // As above, only the callers that request these programs get the failure.
    void Promise.allSettled([paths]);
    for (const name of replaced) ready.set(name, paths);
  }
  return {
    path: async (name) => {
      const path = (await ready.get(name))?.get(name);
      if (path === undefined)
        throw new LabError('UnknownName', `${name} is not one of the requested programs`);
      return path;
    },
    all: async () => {
      await Promise.all(ready.values());
    },
  };
}

async function provideRelease(release: string, environment: NodeJS.ProcessEnv): Promise<Paths> {
  if (release !== 'oldest')
    throw new LabError(
      'UnknownName',
      `ANTIPODE_LAB_KUBERNETES="${release}" is not valid. Set it to oldest, or unset it.`,
    );
  const fetched = await fetchPrebuilt(OLDEST_KUBERNETES, environment);
  if (typeof fetched === 'string')
    throw new LabError(
      'CommandFailed',
      `Kubernetes ${OLDEST_KUBERNETES.version} is not available. ${fetched}`,
    );
  return fetched;
}

/** @param turn resolves when the earlier modules are done, so that this one may be compiled */
async function provide(
  module: BinaryModule,
  position: string,
  options: BinariesOptions,
  turn: Promise<unknown>,
): Promise<Paths> {
  const title = `[${position}] ${module.executable} ${module.version}`;
  const installed = await findInstalled(module, options.environment);
  if (installed !== undefined) {
    if (options.verbose === true) options.progress(`${title}: using ${[...installed.values()].join(', ')}`);
    return installed;
  }
  const { prebuilt, ...compiled } = module;
  if (prebuilt !== undefined && options.environment['ANTIPODE_LAB_PREBUILT'] === '1') {
    const fetched = await fetchPrebuilt(module, options.environment);
    if (typeof fetched !== 'string') {
      const rest =
        prebuilt.except && (await provide({ ...compiled, ...prebuilt.except }, position, options, turn));
      return new Map([...fetched, ...(rest ?? [])]);
    }
    options.progress(`${title}: ${fetched} Compiling it instead.`);
  }
  await turn;
  const started = options.monotonic();
  let built = false;
  const paths = await buildModule(module, options.environment, {
    onWait: (pid) => options.progress(`${title}: waiting for another build (process ${pid})`),
    onBuild: () => {
      built = true;
      options.progress(`${title}: building (${module.purpose})`);
    },
  });
  const seconds = ((options.monotonic() - started) / 1000).toFixed(1);
  if (built) options.progress(`${title}: built in ${seconds} s`);
  else if (options.verbose === true) options.progress(`${title}: cached`);
  return paths;
}
