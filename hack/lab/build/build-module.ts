/**
 * Builds one lab module into the user's cache. The build runs in a temporary directory that is renamed
 * into place on completion, so the cache never contains a partial build.
 */
import {
  existsSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  renameSync,
  rmSync,
  symlinkSync,
} from 'node:fs';
import { homedir } from 'node:os';
import { join, relative } from 'node:path';
import { type BinaryModule, type BinaryName, MODULES_DIRECTORY } from '../binaries.ts';
import { fingerprint, type SourceFile } from './fingerprint.ts';
import { compilerVersion, goBuild } from './go.ts';
import { withLock } from './lock.ts';
import { replacePackages } from './partial-module.ts';

export interface BuildEvents {
  /** Called when a build starts because no cached or installed copy is usable. */
  readonly onBuild?: (module: BinaryModule) => void;
  /** Called when this process waits for another process's build. */
  readonly onWait?: (pid: number) => void;
}

/** `$XDG_CACHE_HOME/antipode/lab`, by default in `~/.cache`. */
export function cacheDirectory(environment: NodeJS.ProcessEnv): string {
  const configured = environment['XDG_CACHE_HOME'];
  const base = configured === undefined || configured === '' ? join(homedir(), '.cache') : configured;
  return join(base, 'antipode', 'lab');
}

/**
 * The `go build` flags, except the output path. Debug information is not compiled, since `-w` would drop it.
 * @param isQuick turns optimisation off, which saves about a tenth of the time
 */
export function buildFlags(module: BinaryModule, isQuick = false): readonly string[] {
  const linker = ['-s', '-w', ...(module.linkerFlags ?? [])].join(' ');
  const tags = module.tags === undefined ? [] : ['-tags', module.tags.join(',')];
  return ['-trimpath', `-gcflags=all=-dwarf=false${isQuick ? ' -N -l' : ''}`, '-ldflags', linker, ...tags];
}

/**
 * @returns the path of each program in the module, newly built or cached
 * @throws LabError 'GoUnusable' or 'BuildFailed'
 */
export async function buildModule(
  module: BinaryModule,
  environment: NodeJS.ProcessEnv,
  events: BuildEvents = {},
): Promise<ReadonlyMap<BinaryName, string>> {
  const source = join(MODULES_DIRECTORY, module.module);
  const compiler = await compilerVersion(source, environment);
  const cache = cacheDirectory(environment);
  const targetOf = (used: readonly string[]): string => {
    // Programs from the same module may differ only in their package.
    const cacheKeyFlags = module.package === '.' ? used : [...used, module.package];
    return join(cache, fingerprint({ files: sourceFiles(source), compiler, flags: cacheKeyFlags }));
  };
  const doesMuchWork = module.prebuilt !== undefined || module.isAlwaysOptimised === true;
  const mayBeSlow = environment['ANTIPODE_LAB_PREBUILT'] === '1' && !doesMuchWork;
  const flags = buildFlags(module, mayBeSlow && !existsSync(targetOf(buildFlags(module))));
  const target = targetOf(flags);
  if (!existsSync(target)) {
    const isDone = () => existsSync(target);
    const onWait = (holder: { readonly pid: number }) => events.onWait?.(holder.pid);
    await withLock(join(cache, 'lock'), { onWait, isDone }, async () => {
      // The previous lock holder may have built the same module.
      if (isDone()) return;
      events.onBuild?.(module);
      await buildInto(target, { module, source, flags, environment, cache });
    });
  }
  return new Map(module.names.map((name) => [name, join(target, name)]));
}

async function buildInto(
  target: string,
  build: {
    readonly module: BinaryModule;
    readonly source: string;
    readonly flags: readonly string[];
    readonly environment: NodeJS.ProcessEnv;
    readonly cache: string;
  },
): Promise<void> {
  const { module } = build;
  // The lock is held, so a folder that is still here was left by a killed build.
  for (const name of readdirSync(build.cache)) {
    if (name.startsWith('building-')) rmSync(join(build.cache, name), { recursive: true, force: true });
  }
  const draft = mkdtempSync(join(build.cache, 'building-'));
  try {
    mkdirSync(draft, { recursive: true });
    const output = join(draft, module.executable);
    const parts = join(draft, 'parts');
    const partial =
      module.replaces === undefined
        ? []
        : await replacePackages(
            { path: module.replaces, source: build.source, draft: parts },
            build.environment,
          );
    await goBuild(
      {
        directory: build.source,
        arguments: ['build', ...build.flags, ...partial, '-o', output, module.package],
        what: `${module.executable} ${module.version}`,
      },
      build.environment,
    );
    rmSync(parts, { recursive: true, force: true });
    for (const name of module.names) {
      if (name !== module.executable) symlinkSync(module.executable, join(draft, name));
    }
    renameSync(draft, target);
  } finally {
    rmSync(draft, { recursive: true, force: true });
  }
}

function sourceFiles(directory: string): SourceFile[] {
  return readdirSync(directory, { recursive: true, withFileTypes: true })
    .filter((entry) => entry.isFile())
    .map((entry) => join(entry.parentPath, entry.name))
    .map((path) => ({
      path: relative(directory, path).replaceAll('\\', '/'),
      content: readFileSync(path),
    }));
}
