/** `make release`: builds the files of a release in `dist/release`. It publishes nothing. */
import { createHash } from 'node:crypto';
import { copyFile, mkdir, mkdtemp, readdir, readFile, rename, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { dump } from 'js-yaml';
import { ANTIPODE_VERSION as version } from '../../src/system/version.ts';
import { bundle } from '../bundle.ts';
import { provideBinaries } from '../lab/build/ensure.ts';
import { buildChart } from './chart.ts';
import { checkExecutable } from './check-executable.ts';
import { buildArchive } from './executable.ts';
import { type Archive, krewManifest } from './krew.ts';
import { fetchNode, hostPlatform, NODE_VERSION } from './node-runtime.ts';
import { type Platform, parseParameters, type ReleaseParameters } from './parameters.ts';
import { run } from './run.ts';
import { sbom } from './sbom.ts';

const root = join(import.meta.dirname, '../..');
const RELEASE = join(root, 'dist/release');

const progress = (line: string): void => console.error(line);
const sha256Of = async (path: string): Promise<string> =>
  createHash('sha256')
    .update(await readFile(path))
    .digest('hex');

async function buildExecutables(
  platforms: readonly Platform[],
  work: string,
  output: string,
): Promise<Archive[]> {
  const host = hostPlatform(process);
  const hostNode = await fetchNode(host, work);
  const chart = join(output, `antipode-${version}.tgz`);
  const archives: Archive[] = [];
  for (const platform of platforms) {
    progress(`Building the CLI for ${platform}`);
    const file = `antipode-${version}-${platform}.tar.gz`;
    const archive = join(output, file);
    const node = platform === host ? hostNode : await fetchNode(platform, work);
    await buildArchive({ root, builder: hostNode, node, chart, folder: join(work, platform), archive });
    if (platform === host) {
      progress('Checking it with an empty PATH');
      await checkExecutable({ archive, pages: join(root, 'dist/console'), folder: join(work, 'check') });
    }
    archives.push({ platform, file, sha256: await sha256Of(archive) });
  }
  return archives;
}

/** The package's chart gets the release's defaults, so that its `install` needs no `--image` either. */
async function buildNpmPackage(values: string, work: string, output: string): Promise<void> {
  await run('npm', ['pack', '--pack-destination', work], root);
  await run('tar', ['-xzf', `antipode-${version}.tgz`], work);
  await copyFile(values, join(work, 'package/charts/antipode/values.yaml'));
  // npm gives its package the same file name as Helm gives the chart.
  const archive = join(output, `antipode-${version}-npm.tgz`);
  await run('tar', ['-czf', archive, '--owner=0', '--group=0', '--numeric-owner', 'package'], work);
}

async function buildRelease(parameters: ReleaseParameters, work: string, output: string): Promise<void> {
  progress('Packaging the chart');
  const deps = { environment: process.env, progress, monotonic: () => performance.now() };
  const helm = await provideBinaries(deps, ['helm']).path('helm');
  const values = await buildChart({ root, work, output, helm, version, parameters });

  progress('Bundling');
  await buildNpmPackage(values, work, output);
  const packages = await bundle();
  const components = JSON.stringify(sbom(version, NODE_VERSION, packages), undefined, 2);
  await writeFile(join(output, `antipode-${version}.cdx.json`), `${components}\n`);

  const archives = await buildExecutables(parameters.platforms, work, output);
  await writeFile(join(output, 'dr.yaml'), dump(krewManifest(version, archives, parameters)));

  const files = (await readdir(output)).toSorted();
  const sums = files.map(async (file) => `${await sha256Of(join(output, file))}  ${file}\n`);
  await writeFile(join(output, 'SHA256SUMS'), (await Promise.all(sums)).join(''));
}

/** A failed build leaves no `dist/release`, so that stale or partial files cannot be published. */
async function release(parameters: ReleaseParameters): Promise<void> {
  await rm(RELEASE, { recursive: true, force: true });
  await mkdir(join(root, 'dist'), { recursive: true });
  const work = await mkdtemp(`${RELEASE}-`);
  try {
    const output = join(work, 'output');
    await mkdir(output);
    await buildRelease(parameters, work, output);
    await rename(output, RELEASE);
  } finally {
    await rm(work, { recursive: true });
  }
  for (const file of await readdir(RELEASE)) console.log(`dist/release/${file}`);
  if (parameters.image === undefined)
    progress(`IMAGE is not set, so the chart and install.yaml use the local image antipode:${version}.`);
  if (parameters.downloadUrl === undefined)
    progress('DOWNLOAD_URL is not set, so dr.yaml works only with kubectl krew install --archive.');
  if (parameters.runbooksUrl === undefined)
    progress('RUNBOOKS_URL is not set, so alerts name their runbook but do not link to it.');
}

const parsed = parseParameters(process.env, version);
if (parsed.kind === 'parameters') await release(parsed.parameters);
else {
  for (const problem of parsed.problems) console.error(problem);
  process.exitCode = 1;
}
