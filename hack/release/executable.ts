/** Builds the CLI as a Node.js single executable application, with the console's files embedded. */
import { chmod, copyFile, mkdir, readdir, readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { CHART_ASSET } from '../../src/cli/install/system-helm.ts';
import type { NodeRuntime } from './node-runtime.ts';
import { run } from './run.ts';

/** Node.js looks for this marker in its own executable. */
const FUSE = 'NODE_SEA_FUSE_fce680ab2cc467b6e072b8b5df1996b2';

/**
 * Writes the CLI and the console in `dist` to a blob that suits every platform.
 * @param node must be the version that the blob is injected into
 * @param chart the path of the packaged chart, which only `install` needs
 * @returns the blob's path
 */
export async function buildBlob(
  root: string,
  node: NodeRuntime,
  work: string,
  chart?: string,
): Promise<string> {
  await copyFile(join(root, 'dist/cli/main.js'), join(work, 'antipode.cjs'));
  const pages = join(root, 'dist/console');
  const config = {
    main: 'antipode.cjs',
    output: 'antipode.blob',
    disableExperimentalSEAWarning: true,
    assets: Object.fromEntries((await readdir(pages)).map((name) => [name, join(pages, name)])),
  };
  const cli = ['commands.js', 'sdks.js', 'help.json'].map((name) => [
    `cli/${name}`,
    join(root, 'dist/cli', name),
  ]);
  const assets = { ...config.assets, ...Object.fromEntries(cli), ...(chart && { [CHART_ASSET]: chart }) };
  await writeFile(join(work, 'sea.json'), JSON.stringify({ ...config, assets }));
  await run(node.executable, ['--experimental-sea-config', 'sea.json'], work);
  return join(work, config.output);
}

interface ArchiveRequest {
  readonly root: string;
  readonly blob: string;
  readonly node: NodeRuntime;
  /** A new folder for the archive's contents. */
  readonly folder: string;
  readonly archive: string;
}

/** Packs the executable with its licences. The archive has only regular files, because krew rejects links. */
export async function buildArchive({ root, blob, node, folder, archive }: ArchiveRequest): Promise<void> {
  await mkdir(folder);
  const executable = join(folder, 'antipode');
  await copyFile(node.executable, executable);
  await chmod(executable, 0o755);
  await run('npx', ['--no', 'postject', executable, 'NODE_SEA_BLOB', blob, '--sentinel-fuse', FUSE], root);
  await copyFile(join(root, 'LICENSE'), join(folder, 'LICENSE'));
  const licenses = [join(root, 'dist/LICENSES.txt'), node.license].map((file) => readFile(file, 'utf8'));
  await writeFile(join(folder, 'LICENSES.txt'), (await Promise.all(licenses)).join(`\n${'-'.repeat(80)}\n`));
  const files = ['antipode', 'LICENSE', 'LICENSES.txt'];
  await run('tar', ['-czf', archive, '--owner=0', '--group=0', '--numeric-owner', ...files], folder);
}
