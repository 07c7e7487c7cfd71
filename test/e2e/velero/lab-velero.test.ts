/** Tests the lab's Velero and S3 add-ons, which the engine and store tests rely on. */
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { ADD_ON_TIMEOUT_MS } from '../../../hack/harness/add-on.ts';
import { ensureS3, type LabS3 } from '../../../hack/harness/s3.ts';
import { ensureVelero, type LabVelero } from '../../../hack/harness/velero.ts';
import type { LabVeleroServer } from '../../../hack/harness/velero-server.ts';
import type { Lab } from '../../../hack/lab/types.ts';
import { getLab } from '../lab.ts';

const BUCKET = 'lab-velero';
/** Unique, because an attached lab keeps the objects of earlier runs. */
const NAME = `lab-velero-${Date.now().toString(36)}`;
const progress = (line: string): void => console.log(`lab: ${line}`);

let lab: Lab;
let velero: LabVelero;
beforeAll(async () => {
  lab = await getLab();
  velero = await ensureVelero(lab, { bucket: BUCKET, progress });
  await lab.source.kubectl(['apply', '-f', '-'], { input: application() });
}, ADD_ON_TIMEOUT_MS);
afterAll(async () => {
  const away = ['delete', 'namespace', NAME, '--ignore-not-found', '--wait=false'];
  await Promise.all([lab.source.kubectl(away), lab.recovery.kubectl(away)]);
});

test('a Backup created in the source is restored in the recovery region', async () => {
  const { source, recovery } = velero;

  await source.cli(['backup', 'create', NAME, '--include-namespaces', NAME, '--wait']);
  expect(await phaseOf(source, 'backup', NAME)).toBe('Completed');
  await copyToRecovery(NAME);
  await recovery.cli(['restore', 'create', NAME, '--from-backup', NAME, '--wait']);

  expect(await phaseOf(recovery, 'restore', NAME)).toBe('Completed');
  const value = ['-n', NAME, 'get', 'configmap/settings', '-o', 'jsonpath={.data.colour}'];
  expect(await lab.recovery.kubectl(value)).toBe('green');
  await lab.recovery.kubectl(['-n', NAME, 'rollout', 'status', 'deployment/web', '--timeout=120s']);
});

test('Velero stores a backup as files in the bucket, and can read its log back', async () => {
  const backup = join(velero.s3.directory, BUCKET, 'backups', NAME);

  expect(existsSync(join(backup, 'velero-backup.json'))).toBe(true);
  expect(await velero.source.cli(['backup', 'logs', NAME])).toContain('Backed up a total of');
});

test('a Backup requested while the server is down completes when it is back', async () => {
  await velero.source.kill();
  const backup = {
    apiVersion: 'velero.io/v1',
    kind: 'Backup',
    metadata: { name: `${NAME}-late`, namespace: velero.source.namespace },
    spec: { includedNamespaces: [NAME], storageLocation: 'default' },
  };
  await lab.source.kubectl(['apply', '-f', '-'], { input: JSON.stringify(backup) });

  await velero.source.start();

  await expect
    .poll(() => phaseOf(velero.source, 'backup', `${NAME}-late`), { timeout: 120_000 })
    .toBe('Completed');
});

test('a killed S3 server refuses connections, and restarts with the same objects and address', async () => {
  const { s3, source } = velero;
  await s3.kill();
  await expect(fetch(s3.endpoint)).rejects.toMatchObject({ cause: { code: 'ECONNREFUSED' } });

  await s3.start();

  expect(await source.cli(['backup', 'logs', NAME])).toContain('Backed up a total of');
});

test('ensureVelero reuses running servers, and restarts them if the options differ', async () => {
  const before = await lab.program('velero-recovery').start();

  await ensureVelero(lab, { bucket: BUCKET });
  expect(await lab.program('velero-recovery').start()).toEqual(before);

  const other = await ensureVelero(lab, { bucket: BUCKET, prefix: 'elsewhere' });
  expect(await other.recovery.cli(['backup-location', 'get'])).toMatch(/lab-velero\/elsewhere\s+Available/);
  expect((await lab.program('velero-recovery').start()).pid).not.toBe(before.pid);
});

test('S3 is also served over TLS, to clients that trust its CA', async () => {
  const plain: LabS3 = velero.s3;
  const s3 = await ensureS3(lab, { tls: true });

  await expect(fetch(s3.endpoint)).rejects.toMatchObject({
    cause: { code: 'UNABLE_TO_VERIFY_LEAF_SIGNATURE' },
  });
  const trusting = await ensureVelero(lab, { bucket: BUCKET, tls: true });

  expect(s3.endpoint).toMatch(/^https:/);
  expect(trusting.s3.endpoint).toBe(s3.endpoint);
  expect(trusting.s3.directory).not.toBe(plain.directory);
});

async function phaseOf(server: LabVeleroServer, kind: 'backup' | 'restore', name: string): Promise<string> {
  const args = ['-n', server.namespace, 'get', `${kind}.velero.io/${name}`, '-o', 'jsonpath={.status.phase}'];
  return server.cluster.kubectl(args);
}

/** Copies a Backup with its status, so that the test need not wait for Velero's backup sync. */
async function copyToRecovery(name: string): Promise<void> {
  const from = ['-n', velero.source.namespace, 'get', `backup.velero.io/${name}`, '-o', 'json'];
  const backup = JSON.parse(await lab.source.kubectl(from));
  const { namespace, labels, annotations } = backup.metadata;
  const copy = { ...backup, metadata: { name, namespace, labels, annotations } };
  await lab.recovery.kubectl(['create', '-f', '-'], { input: JSON.stringify(copy) });
}

function application(): string {
  const labels = { app: 'web' };
  const metadata = (name: string) => ({ name, namespace: NAME });
  const template = { metadata: { labels }, spec: { containers: [{ name: 'web', image: 'web' }] } };
  const items = [
    { apiVersion: 'v1', kind: 'Namespace', metadata: { name: NAME } },
    { apiVersion: 'v1', kind: 'ConfigMap', metadata: metadata('settings'), data: { colour: 'green' } },
    { apiVersion: 'v1', kind: 'Secret', metadata: metadata('key'), stringData: { password: 'hidden' } },
    {
      apiVersion: 'v1',
      kind: 'Service',
      metadata: metadata('web'),
      spec: { selector: labels, ports: [{ port: 80 }] },
    },
    {
      apiVersion: 'apps/v1',
      kind: 'Deployment',
      metadata: metadata('web'),
      spec: { replicas: 2, selector: { matchLabels: labels }, template },
    },
  ];
  return JSON.stringify({ apiVersion: 'v1', kind: 'List', items });
}
