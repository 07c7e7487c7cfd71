/** A tenant's cycle with a raw device, a file system that is copied as blocks, and files with a spare volume. */
import { randomBytes } from 'node:crypto';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { ADD_ON_TIMEOUT_MS, addOnPrograms } from '../../../hack/harness/add-on.ts';
import { aClaim, applyTo } from '../../../hack/harness/csi-claims.ts';
import { CSI_DRIVER } from '../../../hack/harness/csi-objects.ts';
import { runCli } from '../../../hack/harness/mover.ts';
import type { Lab, LabCluster } from '../../../hack/lab/types.ts';
import { checksumOf, scribble, writeAt } from '../../support/disk.ts';
import { makeExt4 } from '../../support/ext4.ts';
import { getLab } from '../lab.ts';
import { anApp, type MoverWorld, moverWorld, pathOf, stagingIn, volumeIn } from './support.ts';

const APP = 'blocks';
const CLAIMS = ['raw', 'mounted', 'files'];
let lab: Lab;
let world: MoverWorld;

const disksIn = (region: LabCluster) =>
  Promise.all(CLAIMS.map(async (claim) => join(await pathOf(region, APP, claim), 'disk.img')));
const checksumsIn = async (region: LabCluster) => (await disksIn(region)).map(checksumOf);

async function change(region: LabCluster) {
  for (const disk of await disksIn(region)) scribble(disk, [3, 900, 1700]);
  return checksumsIn(region);
}

async function capture(name: string) {
  const current = world.untilCurrent();
  expect((await world.execute(name, { kind: 'Capture' })).phase).toBe('Succeeded');
  return current;
}

beforeAll(async () => {
  lab = await getLab();
  await addOnPrograms(['restic']);
  world = await moverWorld(lab, APP, ['bothWays=true', 'recovery.tests=true'], true, true);
  const disks = {
    apiVersion: 'storage.k8s.io/v1',
    kind: 'StorageClass',
    metadata: { name: 'disks' },
    provisioner: CSI_DRIVER,
    parameters: { disk: 'true' },
    volumeBindingMode: 'WaitForFirstConsumer',
  };
  for (const region of [lab.source, lab.recovery]) await applyTo(region, [disks]);
  const spec = {
    storageClassName: 'disks',
    accessModes: ['ReadWriteOnce'],
    resources: { requests: { storage: '16Mi' } },
  };
  await applyTo(lab.source, [
    aClaim({ namespace: APP, name: 'raw' }, { blockSize: '16Mi' }),
    { ...aClaim({ namespace: APP, name: 'mounted' }), spec },
    aClaim({ namespace: APP, name: 'files' }),
    anApp(APP, 'app', CLAIMS),
  ]);
  for (const disk of await disksIn(lab.source)) writeFileSync(disk, randomBytes(16 * 2 ** 20));
  makeExt4(join(await pathOf(lab.source, APP, 'mounted'), 'disk.img'));
  await lab.source.kubectl(['-n', APP, 'rollout', 'status', 'deployment/app']);
}, ADD_ON_TIMEOUT_MS);

afterAll(async () => {
  await world?.end();
  for (const region of [lab.source, lab.recovery]) await region.kubectl(['delete', 'storageclass', 'disks']);
});

test('only the changed blocks are uploaded, and other PVCs keep their method', async () => {
  await world.protect(
    { strategy: 'Mover', mover: { blocks: [`${APP}/mounted`], spare: [`${APP}/files`] } },
    { objectives: { rpo: '1h', rto: '10m' } },
  );
  await world.untilProtectedIn(lab.source);
  await change(lab.source);
  const status = await capture('second');

  expect(CLAIMS.map((claim) => volumeIn(status, claim)?.blocks)).toEqual(['Compared', 'Compared', undefined]);
  for (const claim of ['raw', 'mounted'])
    expect(volumeIn(status, claim)?.bytesUploaded).toBeLessThan(6 * 4096);
  await expect(
    runCli(
      lab,
      'download',
      APP,
      `${APP}/raw`,
      'x',
      '--to',
      join(lab.directory, 'x'),
      '-n',
      world.key.namespace,
    ),
  ).rejects.toThrow('--copy-to');
});

test('a DR test restores the devices', async () => {
  const { phase, report } = await world.execute('test', { kind: 'Test' });
  expect([phase, report?.claims?.map(({ state }) => state)]).toEqual([
    'Succeeded',
    ['HasData', 'HasData', 'HasData'],
  ]);
});

test('a failover to the point before the newest takes the spare as it is, and rewinds or refills the devices', async () => {
  const before = await checksumsIn(lab.source);
  const status = await world.untilProtectedIn(lab.source);
  await change(lab.source);
  await capture('third');
  const staged = await stagingIn(lab.recovery);
  const spare = staged.find(
    ({ metadata }) => metadata.annotations?.['antipode.dev/holds'] === volumeIn(status, 'files')?.snapshot,
  );
  const pathOfStaged = (name = '') => pathOf(lab.recovery, 'antipode-data', name);
  const sparePath = await pathOfStaged(spare?.metadata.name);
  writeAt(
    join(
      await pathOfStaged(staged.find(({ metadata }) => metadata.name.includes('-raw'))?.metadata.name),
      'disk.img',
    ),
    0,
    Buffer.alloc(2 ** 23),
  );

  expect(
    (await world.execute('fire', { kind: 'Failover', recoveryPoint: status.recoveryPoint?.name })).phase,
  ).toBe('Succeeded');
  expect(await checksumsIn(lab.recovery)).toEqual(before);
  expect(await pathOf(lab.recovery, APP, 'files')).toBe(sparePath);
  expect(await stagingIn(lab.recovery)).toEqual([]);
});

test('a failback uploads only the changes, and leaves the devices identical', async () => {
  const reversed = await world.until('pre-filled in the primary region', ({ volumes = [] }) =>
    volumes.every(({ restored }) => restored?.region === lab.source.name),
  );
  expect(volumeIn(reversed, 'raw')?.bytesUploaded).toBeLessThan(6 * 4096);
  const changed = await change(lab.recovery);

  expect((await world.execute('home', { kind: 'Failback' })).phase).toBe('Succeeded');
  expect(await checksumsIn(lab.source)).toEqual(changed);
});
