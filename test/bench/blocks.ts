/**
 * `make bench NAME=blocks [ARGS="1 10 first-1 first-10 sparse pruning"]`: block copies of PostgreSQL on kind, beside the file mover and Velero.
 * Numbers are sizes in GB. README.md has the method.
 */
import { closeSync, openSync, readSync } from 'node:fs';
import { bundle } from '../../hack/bundle.ts';
import { waitFor } from '../../hack/harness/wait.ts';
import { bash } from '../../hack/kind/bash.ts';
import { s3Endpoint } from '../../hack/kind/clusters.ts';
import { changedExtents } from '../../hack/lab/csi-driver/extents.ts';

import { type BlockDatabase, blockDatabase, blockSite, storageOf } from '../kind/block-database.ts';
import type { Site } from '../kind/site.ts';
import { measureCycles, measureFirstCopy, measureSparse } from './blocks-local.ts';
import { secondsOf, watchMemory } from './data-cycle.ts';
import { type Figure, print, withinLimits } from './figures.ts';
import { tuneVelero } from './tuned-velero.ts';

const MIB = 2 ** 20;
const [TRANSACTIONS, PER_SECOND] = [1000, 30];

interface Cycle {
  readonly seconds: number;
  readonly uploaded: number;
}

const bucketOf = ({ clusters }: Site, path = ''): string => storageOf(clusters.objective, 's3/points', path);

/** The same writes and the same scales for every method. */
async function cycle(site: Site, app: BlockDatabase, copy: () => Promise<unknown>): Promise<Cycle> {
  await app.write(site.clusters.source, TRANSACTIONS);
  const since = Date.now() / 1000;
  const seconds = await secondsOf(copy);
  const sizes = await bash(
    `find ${bucketOf(site)} -ignore_readdir_race -type f -newermt @${since} -printf '%s\\n'`,
  );
  const measured = {
    seconds,
    uploaded: sizes.split('\n').reduce((sum, size) => sum + Number(size), 0) / MIB,
  };
  console.log(app.name, measured);
  return measured;
}

async function installVelero(site: Site): Promise<void> {
  await bash('hack/kind/velero/up.sh');
  await site.run(`printf '[default]\\naws_access_key_id=%s\\naws_secret_access_key=%s\\n' "$AWS_ACCESS_KEY_ID" "$AWS_SECRET_ACCESS_KEY" >credentials
    velero --kubecontext eu-west install --provider aws --plugins velero/velero-plugin-for-aws:v1.15.0 --bucket points --prefix velero \\
      --backup-location-config region=eu-central-1,s3ForcePathStyle=true,s3Url=${await s3Endpoint()} --secret-file credentials \\
      --features EnableCSI --use-node-agent --use-volume-snapshots=false`);
  await tuneVelero(site.clusters.source);
}

async function withVelero(site: Site, app: BlockDatabase): Promise<Cycle> {
  const copy = async () => {
    const output = await site.run(
      `velero --kubecontext eu-west backup create b${Date.now()} --include-namespaces ${app.name} --include-resources pvc,pv --snapshot-move-data --parallel-files-upload 4 --wait`,
    );
    if (!output.includes('status: Completed')) throw new Error(output);
  };
  await copy();
  const measured = await cycle(site, app, copy);
  await bash(`rm -r ${bucketOf(site, `velero/kopia/${app.name}`)}`);
  return measured;
}

async function unprotect(site: Site, { name }: BlockDatabase): Promise<void> {
  await site.run(`kubectl -n dr delete drs ${name}
    for region in eu-west eu-north; do kubectl --context $region -n antipode-data delete pods,pvc -l antipode.dev/scenario=dr.${name}; done
    rm -r ${bucketOf(site, `antipode/volumes/dr.${name}`)}`);
}

/** With default settings. Only its copies are compared, so a quota keeps pre-filling from competing with them. */
async function withFiles(site: Site, app: BlockDatabase): Promise<{ files: Cycle; wal: Cycle }> {
  await site.run('kubectl --context eu-north -n antipode-data create quota no-pods --hard=pods=0');
  await app.protect({}, '20m');
  await app.until('a first point', ({ recoveryPoint }) => recoveryPoint !== undefined);
  // The first point is from a snapshot. The second is the base, and the third adds the WAL.
  const next = () => cycle(site, app, () => app.succeed('Capture'));
  const measured = { files: await next(), wal: await next() };
  await unprotect(site, app);
  await site.run('kubectl --context eu-north -n antipode-data delete quota no-pods');
  return measured;
}

/** The MiB of blocks whose content differs. Extents only tell where to look. */
async function differing(now: string, before: string): Promise<number> {
  const files = [now, before].map((path) => openSync(path, 'r'));
  let bytes = 0;
  for (const { offset, size } of await changedExtents(now, before))
    for (let at = offset; at < offset + size; at += 4096) {
      const blocks = files.map((file) => {
        const block = Buffer.alloc(4096);
        readSync(file, block, 0, 4096, at);
        return block.toString('latin1');
      });
      if (blocks[0] !== blocks[1]) bytes += 4096;
    }
  for (const file of files) closeSync(file);
  return bytes / MIB;
}

async function withBlocks(site: Site, app: BlockDatabase) {
  const { source } = site.clusters;
  await app.protect({ blocks: [`${app.name}/db`] });
  await app.untilPrefilled();
  const disk = await app.diskOf(source, 'db');
  const [before, after] = [storageOf(source, 'before'), storageOf(source, 'after')];
  const measured = async (method: string) => {
    await bash(`cp --reflink ${disk} ${before}`);
    const result = await cycle(site, app, () => app.succeed('Capture'));
    await bash(`cp --reflink ${disk} ${after}`);
    const changed = await differing(after, before);
    await bash(`rm ${before} ${after}`);
    const [volume] = (await app.untilPrefilled()).volumes ?? [];
    if (volume?.blocks !== method) throw new Error(volume?.reason);
    return { ...result, changed };
  };
  // The first one overlaps with the first check of the repository.
  await measured('Tracked');
  const tracked = await measured('Tracked');
  await bash(`rm -r ${storageOf(source, 'snapshots')}/*`);
  const compared = await measured('Compared');
  const read = await secondsOf(() =>
    bash(`dd if=$(losetup -nO NAME -j ${disk}) of=/dev/null bs=16M iflag=direct`),
  );
  return { tracked, compared, read };
}

async function underWrites(site: Site, app: BlockDatabase) {
  await app.keepWriting(PER_SECOND);
  await app.protect({ blocks: [`${app.name}/db`] }, '1m');
  const points: number[] = [];
  let age = 0;
  await app.until('five points', ({ recoveryPoint }) => {
    const at = Date.parse(recoveryPoint?.capturedAt ?? '');
    // The first is from before the RPO was lowered.
    if (points.length > 1) age = Math.max(age, (Date.now() - Math.max(...points)) / 1000);
    return !points.includes(at) && points.push(at) > 5;
  });
  const restart = await app.killSource();
  const [bound] = await Promise.all([
    secondsOf(() =>
      waitFor(
        { what: 'the PVC', seconds: 3600, every: 500 },
        async () => /Bound/.exec(await site.clusters.recovery.kubectl(['-n', app.name, 'get', 'pvc']))?.[0],
      ),
    ),
    app.succeed('Failover'),
  ]);
  const rows = Number(await app.exec(site.clusters.recovery, 'db', "psql -Atc 'select count(*) from items'"));
  if (rows !== app.rows) throw new Error(`${rows} of ${app.rows} rows were recovered`);
  await restart();
  return { age, bound };
}

async function ofSize(site: Site, gigabytes: number) {
  const app = blockDatabase(site, `rows-${gigabytes}`, gigabytes * 1e9);
  await app.create();
  const [velero, { files, wal }] = [await withVelero(site, app), await withFiles(site, app)];
  const peak = await watchMemory();
  const { tracked, compared, read } = await withBlocks(site, app);
  const memory = await peak();
  const { age, bound } = await underWrites(site, app);
  const figures: Figure[] = [
    ...Object.entries({
      Velero: velero,
      files,
      WAL: wal,
      'tracked blocks': tracked,
      'compared blocks': compared,
    }).flatMap(([method, { seconds, uploaded }]): Figure[] => [
      { what: `${method}: cycle`, value: seconds, unit: 's' },
      { what: `${method}: uploaded`, value: uploaded, unit: 'MiB', ...(method === 'WAL' && { limit: 15 }) },
    ]),
    { what: 'uploaded / changed blocks', value: tracked.uploaded / tracked.changed, unit: 'x', limit: 2 },
    { what: 'uploaded / file mover', value: tracked.uploaded / files.uploaded, unit: 'x', limit: 0.2 },
    { what: 'one sequential read', value: read, unit: 's' },
    { what: 'cycle without tracking / that read', value: compared.seconds / read, unit: 'x', limit: 1.5 },
    { what: 'oldest point under writes', value: age, unit: 's', limit: 60 },
    { what: 'failover until the PVC is bound', value: bound, unit: 's', limit: 15 },
    { what: 'memory', value: memory, unit: 'MiB', limit: 512 },
  ];
  print(figures);
  await unprotect(site, app);
  await site.run(
    `for region in eu-west eu-north; do kubectl --context $region delete namespace ${app.name} --wait=false; done`,
  );
  return {
    seconds: tracked.seconds,
    figures: figures.map((figure) => ({ ...figure, what: `${gigabytes} GB: ${figure.what}` })),
  };
}

const parts =
  process.argv.length > 2 ? process.argv.slice(2) : ['1', '10', 'first-1', 'first-10', 'sparse', 'pruning'];
if (!parts.every((part) => /^([1-9]\d*|first-\d*\.?\d+|sparse|pruning)$/.test(part)))
  throw new Error('ARGS: name sizes in GB, first-SIZE, sparse or pruning');
const sizes = parts.map(Number).filter(Boolean);
const all: Figure[] = [];
if (sizes.length > 0) {
  const site = await blockSite();
  try {
    await installVelero(site);
    const cycles: number[] = [];
    for (const size of sizes) {
      const { seconds, figures } = await ofSize(site, size);
      cycles.push(seconds);
      all.push(...figures);
    }
    if (sizes.length > 1)
      all.push({
        what: 'cycle with tracking, last size / first',
        value: Number(cycles.at(-1)) / Number(cycles[0]),
        unit: 'x',
        limit: 1.5,
      });
  } finally {
    await site.remove();
  }
}
if (sizes.length < parts.length) await bundle();
for (const part of parts.filter((one) => one.startsWith('first-')))
  all.push(...(await measureFirstCopy(Number(part.replace('first-', '')))));
if (parts.includes('sparse')) all.push(...(await measureSparse()));
if (parts.includes('pruning')) all.push(...(await measureCycles()));
print(all);
process.exitCode = withinLimits(all) ? 0 : 1;
