/** An attacker with the operator's credentials destroys what they can in a bucket with Object Lock. */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { DeleteObjectCommand, ListObjectVersionsCommand, PutObjectCommand } from '@aws-sdk/client-s3';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { ADD_ON_TIMEOUT_MS, addOnPrograms } from '../../../hack/harness/add-on.ts';
import { aClaim } from '../../../hack/harness/csi-claims.ts';
import { clientOf, ensureS3, type LabS3 } from '../../../hack/harness/s3.ts';
import type { Lab, LabCluster } from '../../../hack/lab/types.ts';
import { checksumOf, scribble } from '../../support/disk.ts';
import { getLab } from '../lab.ts';
import { anApp, type MoverWorld, moverWorld, pathOf } from '../mover/support.ts';
import { listTree, writeTree } from '../mover/tree.ts';
import { aNamespace, apply, aScenario, conditionIn } from '../support/antipode.ts';
import { POLLING } from '../support/small-app.ts';
import { laptop } from './support.ts';

const APP = 'locked';
const Bucket = APP;
let lab: Lab;
let world: MoverWorld;
let s3: LabS3;
let files: string;
const diskIn = async (region: LabCluster) => join(await pathOf(region, APP, 'disk'), 'disk.img');

function protect(bucket: object) {
  const store = { s3: { ...bucket, objectLock: { period: '1h' } } };
  const replication = {
    store,
    keep: 1,
    retention: { hourly: 0, daily: 0 },
    volumes: { strategy: 'Mover', mover: { allowLiveCopy: [`${APP}/files`] } },
  };
  const spec = { replication, objectives: { rpo: '1m', rto: '10m' } };
  return apply(lab.objective, [
    aNamespace(world.key.namespace),
    aScenario(lab, { ...world.key, namespaces: [APP], spec }),
  ]);
}
const versions = () => clientOf(s3).send(new ListObjectVersionsCommand({ Bucket }));

beforeAll(async () => {
  lab = await getLab();
  await addOnPrograms(['restic']);
  world = await moverWorld(lab, APP, ['bothWays=false']);
  s3 = await ensureS3(lab, { objectLock: true });
  await s3.makeBucket(Bucket);
  const stringData = { accessKeyId: s3.accessKeyId, secretAccessKey: s3.secretAccessKey };
  await apply(lab.objective, [
    { apiVersion: 'v1', kind: 'Secret', metadata: { namespace: 'antipode-system', name: APP }, stringData },
  ]);
  await apply(lab.source, [
    aClaim({ namespace: APP, name: 'files' }, { storageClass: 'standard' }),
    aClaim({ namespace: APP, name: 'disk' }, { blockSize: '4Mi' }),
    anApp(APP, 'app', ['files']),
  ]);
  files = await pathOf(lab.source, APP, 'files');
  writeTree(files);
  scribble(await diskIn(lab.source), [0, 1, 500]);
}, ADD_ON_TIMEOUT_MS);
afterAll(() => world?.end());

test('a bucket without Object Lock is reported', async () => {
  await protect(world.store.s3);

  const status = await world.until('a result', (now) => conditionIn(now, 'Immutable') !== undefined);

  expect(conditionIn(status, 'Immutable')).toMatchObject({ status: 'False', reason: 'LockFailed' });
});

test('points are locked, and pruned all the same', async () => {
  await protect({ ...world.store.s3, endpoint: s3.endpoint, credentialsSecret: APP });
  const { recoveryPoint } = await world.until(
    'a lock',
    (now) => conditionIn(now, 'Immutable')?.status === 'True',
  );
  writeFileSync(join(files, 'later'), 'shares its other data with the pruned point');

  scribble(await diskIn(lab.source), [7]);
  const deleted = async () => (await versions()).DeleteMarkers?.map(({ Key }) => Key);
  await expect
    .poll(deleted, { ...POLLING, timeout: 180_000 })
    .toContain(`antipode/points/${recoveryPoint?.name}.json`);
}, 300_000);

test('the newest point restores after every file was overwritten, deleted or purged', async () => {
  const tree = listTree(files);
  const since = new Date().toISOString();
  const { recoveryPoint } = await world.until('the newest point to be locked', (now) => {
    const { name = '?', confirmedAt = '' } = now.recoveryPoint ?? {};
    const { status, message = '' } = conditionIn(now, 'Immutable') ?? {};
    return confirmedAt > since && status === 'True' && message.includes(name);
  });
  await world.antipode.operator().kill();
  await lab.recovery.kubectl(['-n', 'antipode-data', 'delete', 'pods,pvc', '--all']);
  const client = clientOf(s3);
  const { Versions = [], IsTruncated } = await versions();
  const keys = [...new Set(Versions.map(({ Key }) => Key))];
  const purged = await Promise.allSettled(
    Versions.map(({ Key, VersionId }) => client.send(new DeleteObjectCommand({ Bucket, Key, VersionId }))),
  );
  // The server's times have whole seconds, and the attack must be later than the point.
  await expect.poll(() => Date.now() - Date.parse(recoveryPoint?.verifiedAt ?? '')).toBeGreaterThan(1000);
  for (const [index, Key] of [
    ...keys,
    `antipode/volumes/${APP}-dr.${APP}/${APP}.files/index/${'0'.repeat(64)}`,
  ].entries()) {
    await client.send(new PutObjectCommand({ Bucket, Key, Body: 'ransom' }));
    if (index % 2 === 0 && index < keys.length) await client.send(new DeleteObjectCommand({ Bucket, Key }));
  }
  const cli = laptop(lab, s3);
  const args = [`${APP}-dr/${APP}`, '--store', `s3://${Bucket}`, '--key', world.keyFile, '--yes'];
  expect({ IsTruncated, results: new Set(purged.map(({ status }) => status)) }).toEqual({
    IsTruncated: false,
    results: new Set(['fulfilled', 'rejected']),
  });
  expect((await cli.run('recover', ...args)).code).toBe(1);

  await cli.succeed('undelete', ...args);
  await cli.succeed('recover', ...args);

  expect(listTree(await pathOf(lab.recovery, APP, 'files'))).toBe(tree);
  expect(checksumOf(await diskIn(lab.recovery))).toBe(checksumOf(await diskIn(lab.source)));
});

test('an operator without permission to fence keeps the move too, and says that the old region still runs', async () => {
  await world.antipode.killAndRestart();

  const status = await world.until('the move', (now) => conditionIn(now, 'Fenced')?.reason === 'NotFenced');

  expect(status.activeRegion).toBe(lab.recovery.name);
  expect(conditionIn(status, 'Ready')?.status).not.toBe('True');
});
