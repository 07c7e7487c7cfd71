/** A tenant's whole cycle with the mover and real restic: a database on CSI, and a file tree on a hostPath volume. */
import { execFileSync } from 'node:child_process';
import { existsSync, mkdtempSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { ADD_ON_TIMEOUT_MS, addOnPrograms } from '../../../hack/harness/add-on.ts';
import { aClaim } from '../../../hack/harness/csi-claims.ts';
import { STORAGE_CLASS_WFFC } from '../../../hack/harness/csi-objects.ts';
import { runCli } from '../../../hack/harness/mover.ts';
import { readRows } from '../../../hack/harness/writer.ts';
import type { Lab } from '../../../hack/lab/types.ts';
import { textAt } from '../../../src/api/fields.ts';
import { getLab } from '../lab.ts';
import { addRows } from '../moves/database.ts';
import { objectsIn } from '../moves/support.ts';
import { apply, conditionIn } from '../support/antipode.ts';
import { anApp, type MoverWorld, moverWorld, pathOf, stagingIn, volumeIn } from './support.ts';
import { listTree, writeTree } from './tree.ts';

const APP = 'cycle';
const SPEC = { objectives: { rpo: '1h', rto: '10m' } };
let lab: Lab;
let world: MoverWorld;
let files: string;
let tree: string;
let rows: number;

beforeAll(async () => {
  lab = await getLab();
  await addOnPrograms(['restic']);
  // Such a driver reports any imported snapshot as ready, although the recovery region cannot read it.
  world = await moverWorld(lab, APP, ['bothWays=true', 'recovery.tests=true'], false, true);
  await apply(lab.source, [
    aClaim({ namespace: APP, name: 'db' }, { storageClass: STORAGE_CLASS_WFFC }),
    aClaim({ namespace: APP, name: 'files' }, { storageClass: 'standard' }),
  ]);
  files = await pathOf(lab.source, APP, 'files');
  // If the scheduler misses the binding of a PVC, it tries the Pod again only after five minutes.
  await apply(lab.source, [anApp(APP, 'app', ['db', 'files'])]);
  writeTree(files);
  [tree, rows] = [listTree(files), await addRows(await pathOf(lab.source, APP, 'db'))];
  await lab.source.kubectl(['-n', APP, 'rollout', 'status', 'deployment/app']);
}, ADD_ON_TIMEOUT_MS);
afterAll(() => world?.end());

test('Auto picks the mover, and a live copy is protected only when the user allows it', async () => {
  await world.protect({}, SPEC);
  const status = await world.untilCurrent();

  const restored = { region: lab.recovery.name };
  expect(volumeIn(status, 'db')).toMatchObject({ strategy: 'Mover', consistency: 'Crash', restored });
  expect(volumeIn(status, 'files')).toMatchObject({ strategy: 'Mover', consistency: 'None', restored });
  expect(status).toMatchObject({ phase: 'AtRisk', data: '1/2' });
  expect(conditionIn(status, 'VolumeDataProtected')?.reason).toBe('LiveCopyNotAllowed');
  expect(await objectsIn(lab.source, 'secrets', [APP])).toEqual([]);

  await world.protect({ mover: { allowLiveCopy: [`${APP}/files`] } }, SPEC);
  const allowed = await world.until(
    'Protected',
    ({ phase, acceptedGeneration }) => phase === 'Protected' && acceptedGeneration === 2,
  );
  expect(allowed.data).toBe('2/2');
});

test('restic alone restores a PVC with the commands that the CLI prints', async () => {
  const printed = await runCli(
    lab,
    'restic',
    APP,
    `${APP}/files`,
    '-n',
    world.key.namespace,
    '--key',
    world.keyFile,
  );
  const cwd = mkdtempSync(join(lab.directory, 'restic-'));
  const restic = (await addOnPrograms(['restic']))('restic');
  const env = {
    HOME: cwd,
    AWS_ACCESS_KEY_ID: world.s3.accessKeyId,
    AWS_SECRET_ACCESS_KEY: world.s3.secretAccessKey,
  };

  execFileSync('/bin/sh', ['-ec', printed.replaceAll('#   restic', restic)], { cwd, env });

  const belowTop = (listing: string) => listing.replace(/^\. d .*\n/m, '');
  expect(belowTop(listTree(join(cwd, 'DIRECTORY')))).toBe(belowTop(tree));
});

test('a DR test restores from the repository and leaves the pre-filled volumes alone', async () => {
  const names = async () => (await stagingIn(lab.recovery)).map(({ metadata }) => metadata.name);
  const before = await names();

  const { phase, report } = await world.execute('test', { kind: 'Test' });

  expect(phase).toBe('Succeeded');
  expect(report?.claims?.map(({ state }) => state)).toEqual(['HasData', 'HasData']);
  expect(await names()).toEqual(before);
});

test('a failover binds the pre-filled volumes, without the bucket transferring their data again', async () => {
  const prefilled = (await stagingIn(lab.recovery)).map((claim) => textAt(claim, 'spec', 'volumeName'));
  writeFileSync(join(files, 'unreplicated'), 'written after the last copy');
  await lab.source.kill();
  await lab.objective.kubectl([
    'wait',
    `rh/${lab.source.name}`,
    '--for=jsonpath={.status.verdict}=Failed',
    '--timeout=120s',
  ]);

  expect((await world.execute('fire', { kind: 'Failover' })).phase).toBe('Succeeded');

  const claims = await objectsIn(lab.recovery, 'pvc', [APP]);
  expect(new Set(claims.map((claim) => textAt(claim, 'spec', 'volumeName')))).toEqual(new Set(prefilled));
  expect(listTree(await pathOf(lab.recovery, APP, 'files'))).toBe(tree);
  expect(await readRows(await pathOf(lab.recovery, APP, 'db'))).toMatchObject({ rows, corrupt: [] });
});

test('a failback loses nothing, sends only the changes, and keeps the unreplicated data', async () => {
  const recoveredFiles = await pathOf(lab.recovery, APP, 'files');
  await lab.source.start();
  await world.untilProtectedIn(lab.recovery);
  const reversed = await world.until(
    'pre-filled in the primary region',
    (status) => volumeIn(status, 'files')?.restored?.region === lab.source.name,
  );
  const { bytes = 0, bytesUploaded } = volumeIn(reversed, 'files') ?? {};
  expect(bytesUploaded).toBeLessThan(bytes / 20);
  writeFileSync(join(recoveredFiles, 'photos/2026/7.jpg'), 'changed in the recovery region');
  [tree, rows] = [listTree(recoveredFiles), await addRows(await pathOf(lab.recovery, APP, 'db'))];

  const { phase, report } = await world.execute('home', { kind: 'Failback' });

  expect({ phase, lost: report?.achievedRpoMillis }).toEqual({ phase: 'Succeeded', lost: 0 });
  expect(listTree(await pathOf(lab.source, APP, 'files'))).toBe(tree);
  expect(await readRows(await pathOf(lab.source, APP, 'db'))).toMatchObject({ rows, corrupt: [] });
  expect(existsSync(join(files, 'unreplicated'))).toBe(true);
  const fills = (await world.antipode.log()).split('\n').filter((line) => line.includes('filled a volume'));
  const inPrimary = fills
    .map((line) => JSON.parse(line))
    .filter(({ cluster }) => cluster === lab.source.name);
  expect(inPrimary).not.toEqual([]);
  expect(inPrimary.reduce((sum, { bytesWritten }) => sum + bytesWritten, 0)).toBeLessThan(bytes / 20);
});

test('a Restore recreates a deleted PVC from the repository', async () => {
  const { recoveryPoint } = await world.untilProtectedIn(lab.source);
  await lab.source.kubectl(['-n', APP, 'delete', 'deployment/app', 'pvc/files']);
  const objects = [`PersistentVolumeClaim/${APP}/files`];

  const { phase } = await world.execute('undo', {
    kind: 'Restore',
    objects,
    recoveryPoint: recoveryPoint?.name,
  });

  expect(phase).toBe('Succeeded');
  expect(listTree(await pathOf(lab.source, APP, 'files'))).toBe(tree);
});

test('a Restore fails, and names the PVC, if a deployer has already recreated it with an empty volume', async () => {
  const { recoveryPoint } = await world.untilProtectedIn(lab.source);
  const inSource = (args: string[], input?: string) =>
    lab.source.kubectl(['-n', APP, ...args], input === undefined ? {} : { input });
  const { spec } = JSON.parse(await inSource(['get', 'pvc/files', '-o', 'json']));
  const { accessModes, resources, storageClassName } = spec;
  const empty = {
    apiVersion: 'v1',
    kind: 'PersistentVolumeClaim',
    metadata: { name: 'files' },
    spec: { accessModes, resources, storageClassName },
  };
  await inSource(['delete', 'pvc/files']);
  await inSource(['create', '-f', '-'], JSON.stringify(empty));

  const { phase, message } = await world.execute('too-late', {
    kind: 'Restore',
    objects: [`Namespace/${APP}`],
    recoveryPoint: recoveryPoint?.name,
  });

  expect([phase, message]).toEqual(['Failed', expect.stringContaining(`PersistentVolumeClaim/${APP}/files`)]);
});
