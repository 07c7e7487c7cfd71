/** Copies a bucket between two real S3 servers with rclone. BUCKET_OBJECTS=100000 runs it at full size. */
import { existsSync, readdirSync, renameSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { PutObjectCommand } from '@aws-sdk/client-s3';
import { afterAll, beforeAll, expect, test, vi } from 'vitest';
import { ADD_ON_TIMEOUT_MS, addOnPrograms } from '../../../hack/harness/add-on.ts';
import { OPERATOR_NAMESPACE } from '../../../hack/harness/install.ts';
import { clientOf, ensureS3, type LabS3 } from '../../../hack/harness/s3.ts';
import { waitFor } from '../../../hack/harness/wait.ts';
import type { Lab } from '../../../hack/lab/types.ts';
import { getLab } from '../lab.ts';
import { disableMover } from '../mover/support.ts';
import { aDeployment, removeFromRegions, type Scenario, scenarioOn } from '../moves/support.ts';
import { type Antipode, aNamespace, apply, aScenario, installOn } from '../support/antipode.ts';

const OBJECTS = Number(process.env['BUCKET_OBJECTS'] ?? 1000);
const SECONDS = 120 + OBJECTS / 100;
vi.setConfig({ testTimeout: SECONDS * 4000 });
const BUCKET = 'invoices';
const KEY = { namespace: 'invoices-dr', name: 'shop' };
let lab: Lab;
let antipode: Antipode;
let scenario: Scenario;
let west: LabS3;
let north: LabS3;

const pathIn = (s3: LabS3, ...key: string[]) => join(s3.directory, BUCKET, ...key);
const put = (s3: LabS3, Key: string) =>
  clientOf(s3).send(new PutObjectCommand({ Bucket: BUCKET, Key, Body: Key }));

/** Waits for a complete pass that started after this call. */
function untilCopied(primary: string) {
  const since = new Date().toISOString();
  return waitFor({ what: 'a complete pass', seconds: SECONDS, every: 500 }, async () => {
    const status = JSON.parse(
      await scenario.kubectl('get', 'drs', KEY.name, '-o', 'jsonpath={.status.replicators[0]}'),
    );
    if (status.primary !== primary || !(status.safeAsOf > since)) throw new Error(status.message);
    return status;
  });
}

async function sideOn(s3: LabS3, credentialsSecret: string) {
  const { endpoint, accessKeyId, secretAccessKey } = s3;
  await s3.makeBucket(BUCKET);
  const metadata = { namespace: OPERATOR_NAMESPACE, name: credentialsSecret };
  await apply(lab.objective, [
    { apiVersion: 'v1', kind: 'Secret', metadata, stringData: { accessKeyId, secretAccessKey } },
  ]);
  return { bucket: BUCKET, endpoint, forcePathStyle: true, credentialsSecret };
}

beforeAll(async () => {
  lab = await getLab();
  await addOnPrograms(['rclone']);
  [west, north] = [await ensureS3(lab, { name: 's3-west' }), await ensureS3(lab, { name: 's3-north' })];
  antipode = await installOn(lab, { regionValues: ['bothWays=true', 'mover.enabled=true'] });
  scenario = scenarioOn(lab, antipode, KEY);
  const bucket = {
    source: await sideOn(west, 'west'),
    recovery: await sideOn(north, 'north'),
    maxDeletions: 10,
  };
  const client = clientOf(west);
  for (let folder = 0; folder < OBJECTS / 100; folder += 1)
    await Promise.all(
      Array.from({ length: 100 }, (_, index) => `old-${folder}/${index}`).map((Key) =>
        client.send(new PutObjectCommand({ Bucket: BUCKET, Key, Body: Key })),
      ),
    );
  await apply(lab.source, [aNamespace(BUCKET), aDeployment(BUCKET, 'web')]);
  const spec = {
    objectives: { rpo: '20s', rto: '10m' },
    replication: { replicators: [{ name: BUCKET, bucket }] },
  };
  await apply(lab.objective, [
    aNamespace(KEY.namespace),
    aScenario(lab, { ...KEY, namespaces: [BUCKET], spec }),
  ]);
}, ADD_ON_TIMEOUT_MS);

afterAll(async () => {
  await antipode?.remove();
  await removeFromRegions(lab, [BUCKET]);
  await disableMover(lab);
  await Promise.all([west?.stop(), north?.stop()]);
});

const keysBelow = (...path: string[]) => readdirSync(join(...path), { recursive: true, encoding: 'utf8' });

test('a deleted object is kept aside, and a mass deletion is not copied', async () => {
  for (let index = 0; index < 20; index += 1) await put(west, `mass/ü ${index}?`);
  await untilCopied(lab.source.name);
  rmSync(pathIn(west, 'mass', 'ü 0?'));
  await untilCopied(lab.source.name);
  expect(keysBelow(pathIn(north, 'mass'))).toHaveLength(19);
  expect(keysBelow(pathIn(north, 'antipode-replicator', 'deleted'))).toContainEqual(
    expect.stringMatching(/mass\/ü 0\?$/),
  );

  rmSync(pathIn(west, 'mass'), { recursive: true });
  expect((await untilCopied(lab.source.name)).warning?.reason).toBe('DeletionsHeld');
  expect(keysBelow(pathIn(north, 'mass'))).toHaveLength(19);
  rmSync(pathIn(north, 'mass'), { recursive: true });
});

test('an emptied bucket is not copied, even within the default limit', async () => {
  const patch = [{ op: 'remove', path: '/spec/replication/replicators/0/bucket/maxDeletions' }];
  await scenario.kubectl('patch', 'drs', KEY.name, '--type=json', '-p', JSON.stringify(patch));
  await scenario.until('the default limit', ({ acceptedGeneration }) => acceptedGeneration === 2);
  const folders = readdirSync(pathIn(west)).filter((name) => name.startsWith('old-'));

  for (const folder of folders) renameSync(pathIn(west, folder), join(west.directory, folder));

  expect((await untilCopied(lab.source.name)).warning?.reason).toBe('DeletionsHeld');
  expect(keysBelow(pathIn(north, 'old-0'))).toHaveLength(100);
  for (const folder of folders) renameSync(join(west.directory, folder), pathIn(west, folder));
  expect((await untilCopied(lab.source.name)).warning).toBeUndefined();
});

test('after the source is killed, nothing older than the reported lag is missing, and the copy is reversed', async () => {
  const written: { key: string; at: number }[] = [];
  const client = clientOf(west);
  const writing = (async () => {
    for (;;) {
      const key = `new/${written.length}`;
      await client.send(new PutObjectCommand({ Bucket: BUCKET, Key: key, Body: key }));
      written.push({ key, at: Date.now() });
      await new Promise((resolve) => setTimeout(resolve, 100));
    }
  })();
  const interrupted = writing.catch(String);
  await untilCopied(lab.source.name);
  await untilCopied(lab.source.name);
  await put(west, 'last');
  const killedAt = Date.now();
  await Promise.all([west.kill(), lab.source.kill()]);
  expect(await interrupted).toMatch(/ECONN|socket/);

  const { phase, plan, report } = await scenario.execute('lost', { kind: 'Failover' });

  expect(phase).toBe('Succeeded');
  const safeAsOf = Date.parse(plan?.replicators?.[0]?.safeAsOf ?? '');
  const missing = written.filter(({ key }) => !existsSync(pathIn(north, key)));
  console.log({ written: written.length, missing: missing.length, lost: report?.replicators });
  expect(written.filter(({ at }) => at < safeAsOf).length).toBeGreaterThan(0);
  expect(missing.filter(({ at }) => at < safeAsOf)).toEqual([]);
  expect(report?.replicators?.[0]?.lostMillis).toBeGreaterThanOrEqual(
    killedAt - (missing[0]?.at ?? killedAt),
  );
  expect(keysBelow(pathIn(north)).filter((key) => /^old-\d+\/\d+$/.test(key))).toHaveLength(OBJECTS);

  await put(north, 'after-the-failover');
  await clientOf(north).send(new PutObjectCommand({ Bucket: BUCKET, Key: 'last', Body: 'edited' }));
  await Promise.all([west.start(), lab.source.start()]);
  await untilCopied(lab.recovery.name);
  expect(existsSync(pathIn(west, 'after-the-failover'))).toBe(true);
  expect(keysBelow(pathIn(west, 'antipode-replicator/replaced'))).toContainEqual(
    expect.stringMatching(/Z\/last$/),
  );
});
