/** Builds the CLI as a Node.js single executable application, with the console's files embedded. */
import { copyFile, glob, mkdir, readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { CHART_ASSET } from '../../src/cli/install/system-helm.ts';
import type { NodeRuntime } from './node-runtime.ts';
import { run } from './run.ts';

interface ArchiveRequest {
  readonly root: string;
  /** Runs on this machine, and must have the same version as `node`. */
  readonly builder: NodeRuntime;
  /** The runtime to embed, for any platform. */
  readonly node: NodeRuntime;
  /** The path of the packaged chart, which only `install` needs. */
  readonly chart?: string;
  /** A new folder for the archive's contents. */
  readonly folder: string;
  readonly archive: string;
}

async function buildExecutable({ root, builder, node, chart, folder }: ArchiveRequest): Promise<void> {
  await writeFile(join(folder, 'antipode.cjs'), "require('./dist/cli/main.js');\n");
  // The executable mounts its assets as files, at the paths that they have in the npm package.
  const files = await Array.fromAsync(glob('dist/{cli,console}/*', { cwd: root }));
  const assets = [
    ...files.map((path) => [path, join(root, path)]),
    ...(chart === undefined ? [] : [[CHART_ASSET, chart]]),
  ];
  const config = {
    main: 'antipode.cjs',
    executable: node.executable,
    output: 'antipode',
    disableExperimentalSEAWarning: true,
    useVfs: true,
    assets: Object.fromEntries(assets),
  };
  await writeFile(join(folder, 'sea.json'), JSON.stringify(config));
  await run(builder.executable, ['--build-sea', 'sea.json'], folder);
}

/** Packs the executable with its licences. The archive has only regular files, because krew rejects links. */
export async function buildArchive(request: ArchiveRequest): Promise<void> {
  const { root, node, folder, archive } = request;
  await mkdir(folder);
  await buildExecutable(request);
  await copyFile(join(root, 'LICENSE'), join(folder, 'LICENSE'));
  const licenses = [join(root, 'dist/LICENSES.txt'), node.license].map((file) => readFile(file, 'utf8'));
  await writeFile(join(folder, 'LICENSES.txt'), (await Promise.all(licenses)).join(`\n${'-'.repeat(80)}\n`));
  const files = ['antipode', 'LICENSE', 'LICENSES.txt'];
  await run('tar', ['-czf', archive, '--owner=0', '--group=0', '--numeric-owner', ...files], folder);
}
