/** Block copies on real devices: PostgreSQL's file system, and a raw disk with a Linux guest. The tracking service is simulated. */
import { truncateSync } from 'node:fs';
import { afterAll, beforeAll, expect, test, vi } from 'vitest';
import { waitFor } from '../../hack/harness/wait.ts';
import { bash } from '../../hack/kind/bash.ts';
import { onAnyNode } from '../../hack/kind/clusters.ts';
import { writeFaults } from '../../hack/lab/csi-driver/faults.ts';
import { DISK_FILE, idOf } from '../../hack/lab/csi-driver/state.ts';
import type { Cluster } from '../../hack/lab/types.ts';
import type { DRScenarioStatus } from '../../src/api/v1alpha1/dr-scenario.ts';
import { OMITTED_BLOCKS } from '../../src/domain/data/mover/block-copy.ts';
import { checksumOf } from '../support/disk.ts';
import { type BlockDatabase, blockDatabase, blockSite, storageOf } from './block-database.ts';
import type { Site } from './site.ts';

vi.setConfig({ testTimeout: 1_200_000, hookTimeout: 3_600_000 });

const MOVER = { blocks: ['disks/db'] };
let site: Site;
let app: BlockDatabase;
let source: Cluster;
let recovery: Cluster;
let objective: Cluster;

const guest = async (action: string, region: Cluster) =>
  bash(`hack/kind/guest.sh ${action} ${await app.diskOf(region, 'raw')}`);
/** Behind the guest's file system. */
const overwrite = (region: Cluster, at: number, mebibytes: number) =>
  app.exec(
    region,
    'raw',
    `dd if=/dev/urandom of=/disk bs=1M seek=${64 + at} count=${mebibytes} oflag=direct`,
  );
const stateIn = async (region: Cluster) => ({
  disk: await app.exec(region, 'raw', 'dd if=/disk bs=1M iflag=direct | cksum'),
  rows: await app.exec(
    region,
    'db',
    `psql -Atc "select count(*), md5(string_agg(md5(body), '' order by id)) from items"`,
  ),
});
const capture = () => app.succeed('Capture').then(() => app.untilPrefilled());
const methods = ({ volumes }: DRScenarioStatus) => volumes?.map(({ blocks }) => blocks);

async function expectCurrentPrefill() {
  const staged = await recovery.kubectl(['-n', 'antipode-data', 'get', 'pvc', '--no-headers']);
  const volume = /^disks-raw\S* +Bound +(\S+)/m.exec(staged)?.[1] ?? '';
  expect(checksumOf(storageOf(recovery, 'volumes', idOf('vol', volume), 'data', DISK_FILE))).toBe(
    checksumOf(await app.diskOf(source, 'raw')),
  );
}

beforeAll(async () => {
  site = await blockSite();
  ({ source, recovery, objective } = site.clusters);
  app = blockDatabase(site, 'disks', 20e6);
});

afterAll(() => site?.remove());

test('both kinds of volume are copied with tracking', async () => {
  await app.create();
  await app.addRawDisk(256);
  await guest('install', source);
  await overwrite(source, 0, 100);
  await app.protect(MOVER);
  await app.untilPrefilled();
  expect(await guest('boot', source)).toContain('boot number 1');
  await app.write(source, 100);

  const status = await capture();
  expect(methods(status)).toEqual(['Tracked', 'Tracked']);
  for (const { bytesUploaded } of status.volumes ?? []) expect(bytesUploaded).toBeLessThan(5e6);
  await expectCurrentPrefill();
});

test('without the base snapshot, all blocks are compared', async () => {
  await bash(`rm -r ${storageOf(source, 'snapshots')}/*`);
  await overwrite(source, 5, 1);
  expect(methods(await capture())).toEqual(['Compared', 'Compared']);
  await expectCurrentPrefill();
});

test.for(['mover', 'operator', 'store'] as const)(
  'the %s is killed during a copy that merges, and during the refresh',
  async (victim) => {
    const pattern = { mover: '[m]over/main.js', operator: '[d]ist/main.js', store: '[v]ersitygw' }[victim];
    const killDuring = async (command: string, region: Cluster) => {
      // The nodes share /storage, so the one that sees restic ends the wait of the other.
      const seen = `/storage/seen-${Date.now()}`;
      const wait = `until pgrep -f "^restic ${command}" || [ -e ${seen} ]; do sleep 0.1; done; touch ${seen}`;
      await onAnyNode(region, `timeout 300 sh -c '${wait}'`);
      await onAnyNode(victim === 'mover' ? region : objective, `pkill -KILL -f "${pattern}"`);
    };
    await overwrite(source, 0, 70);
    const since = new Date().toISOString();
    await Promise.all([
      app.execute('Capture').then((first) => (first.phase === 'Succeeded' ? first : app.succeed('Capture'))),
      killDuring('backup', source).then(() => killDuring('restore', recovery)),
    ]);
    await app.until('new copies', ({ volumes = [] }) =>
      volumes.every(({ prefill }) => (prefill?.asOf ?? '') > since),
    );
    await expectCurrentPrefill();
  },
);

test('a resized volume gets a larger pre-filled one', async () => {
  // The lab has no resizer.
  truncateSync(await app.diskOf(source, 'raw'), 320 * 2 ** 20);
  await bash(`losetup -c $(losetup -nO NAME -j ${await app.diskOf(source, 'raw')})`);
  await source.kubectl([
    '-n',
    app.name,
    'patch',
    'pvc/raw',
    '-p',
    '{"spec":{"resources":{"requests":{"storage":"320Mi"}}}}',
  ]);
  await overwrite(source, 240, 2);
  await capture();
  await expectCurrentPrefill();
});

test('a range that tracking omits is found within the period, and the points that lack it are marked', async () => {
  writeFaults(storageOf(source, 'faults.json'), { omitFrom: 300 * 2 ** 20 });
  await overwrite(source, 245, 1);
  const wrong = (await capture()).recoveryPoint?.name;
  await expect(expectCurrentPrefill()).rejects.toThrow('expected');
  writeFaults(storageOf(source, 'faults.json'), {});

  await app.protect({ ...MOVER, checkPeriod: '10s' });
  await app.until('the new period', ({ acceptedGeneration }) => acceptedGeneration === 2);
  await app.succeed('Capture');
  await app.until('the omission', (status) => methods(status)?.[1] === 'Compared');
  await app.protect(MOVER);
  await capture();
  await expectCurrentPrefill();
  await waitFor(
    { what: 'the damage', seconds: 120 },
    async () =>
      (await objective.kubectl([
        '-n',
        'dr',
        'get',
        'recoverypoint',
        `${wrong}`,
        '-o',
        'jsonpath={.status.damage}',
      ])) || undefined,
  );
  const { report } = await app.succeed('Test', { recoveryPoint: wrong });
  expect(report?.warnings?.join()).toContain(OMITTED_BLOCKS);
});

test('devices are identical after a region kill and after the failback, and the guest boots', async () => {
  const before = await stateIn(source);
  await app.write(source, 10);
  await overwrite(source, 30, 1);
  const restart = await app.killSource();
  await app.succeed('Failover');
  expect(await stateIn(recovery)).toEqual(before);

  const [output] = await Promise.all([guest('boot', recovery), restart()]);
  expect(output).toContain('boot number 2');
  await app.untilPrefilled(source);
  await app.write(recovery, 100);
  await overwrite(recovery, 60, 1);
  const changed = await stateIn(recovery);
  await app.exec(recovery, 'db', 'echo kept >/data/unflushed');
  await app.succeed('Failback');
  expect(await stateIn(source)).toEqual(changed);
  expect(await app.exec(source, 'db', 'cat /data/unflushed')).toContain('kept');
});
