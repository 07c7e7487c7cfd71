/** A user captures before a change, the change destroys a volume, and the files come back. */
import { execFile } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { ADD_ON_TIMEOUT_MS, addOnPrograms } from '../../../hack/harness/add-on.ts';
import { aClaim } from '../../../hack/harness/csi-claims.ts';
import type { Lab } from '../../../hack/lab/types.ts';
import { getLab } from '../lab.ts';
import { apply, conditionIn } from '../support/antipode.ts';
import { type MoverWorld, moverWorld, pathOf, volumeIn } from './support.ts';

const APP = 'history';
const INVOICE = 'total: 42\n'.repeat(100);
const CLI = join(import.meta.dirname, '../../../dist/cli/main.js');
let lab: Lab;
let world: MoverWorld;
let files: string;

const dr = (command: string, ...args: string[]) =>
  promisify(execFile)(process.execPath, [
    CLI,
    command,
    APP,
    ...args,
    '-n',
    world.key.namespace,
    '--kubeconfig',
    lab.objective.kubeconfig,
  ]);
const status = () => world.until('a status', () => true);
const keepOf = (point: string) => world.kubectl('get', `rp/${point}`, '-o', 'jsonpath={.spec.keep}');
const protect = (mover = {}) =>
  world.protect({ mover: { prefill: false, ...mover } }, { objectives: { rpo: '24h', rto: '10m' } });

function writeAll(content: () => string | Buffer) {
  for (let index = 0; index < 30; index += 1) writeFileSync(join(files, `invoice-${index}`), content());
}

async function capture(name: string, ...options: string[]) {
  await dr('capture', '--name', name, ...options);
  return world.kubectl('get', `drx/${name}`, '-o', 'jsonpath={.status.capturedPoint}');
}

async function confirm(point: string) {
  await world.kubectl('patch', `rp/${point}`, '--type=merge', '-p', '{"spec":{"keep":"confirmed"}}');
  await world.until('the confirmation', ({ vanished }) => vanished?.point === undefined);
}

beforeAll(async () => {
  lab = await getLab();
  await addOnPrograms(['restic']);
  world = await moverWorld(lab, APP, ['bothWays=true'], true, true);
  await apply(lab.source, [aClaim({ namespace: APP, name: 'files' }, { storageClass: 'standard' })]);
  files = await pathOf(lab.source, APP, 'files');
  await protect();
  await world.untilProtectedIn(lab.source);
}, ADD_ON_TIMEOUT_MS);
afterAll(() => world?.end());

test('a requested capture survives an operator kill, has the latest files and is kept', async () => {
  writeAll(() => INVOICE);
  await dr('capture', '--name', 'before-release', '--keep', '--no-wait');
  await world.untilExecution('before-release', ({ phase }) => phase !== undefined);

  await world.antipode.killAndRestart();

  const { capturedPoint = '' } = await world.untilExecution(
    'before-release',
    ({ evidence }) => evidence?.state === 'Written',
  );
  expect(await keepOf(capturedPoint)).toBe('before-release');
  expect(volumeIn(await status(), 'files')?.bytes).toBe(30 * INVOICE.length);
});

test('the point before an emptied volume outlives later ones, although new files arrive', async () => {
  const good = await capture('good');
  for (const name of readdirSync(files)) rmSync(join(files, name));
  await capture('emptied');
  writeAll(() => INVOICE.toUpperCase());

  for (const index of [1, 2, 3]) await capture(`later-${index}`);

  const current = await status();
  expect(current).toMatchObject({ phase: 'AtRisk', vanished: { point: good } });
  expect(conditionIn(current, 'SourceIntact')?.reason).toBe('MuchVanished');
  expect(await keepOf(good)).toBe('deleted by mistake?');
  await confirm(good);
});

test('encrypted files are noticed, unless the PVC is volatile', async () => {
  const readable = await capture('readable');
  writeAll(() => randomBytes(INVOICE.length + 16));
  await capture('encrypted');
  expect((await status()).vanished?.point).toBe(readable);
  await confirm(readable);

  await protect({ volatile: [`${APP}/*`] });
  await capture('full');
  for (const name of readdirSync(files)) rmSync(join(files, name));
  await capture('drained');
  expect((await status()).vanished?.point).toBeUndefined();
});

test.each(['--point', '--at'])('a PVC is restored with %s', async (option) => {
  const { finishedAt = '' } = await world.untilExecution('before-release');
  await lab.source.kubectl(['-n', APP, 'delete', 'pvc/files']);

  await dr(
    'restore',
    `PersistentVolumeClaim/${APP}/files`,
    option,
    option === '--at' ? finishedAt : 'before-release',
  );

  expect(readFileSync(join(await pathOf(lab.source, APP, 'files'), 'invoice-7'), 'utf8')).toBe(INVOICE);
});

test('the command fails if the store is down', async () => {
  await world.s3.stop();

  await expect(capture('doomed')).rejects.toMatchObject({ code: 1 });

  expect((await world.untilExecution('doomed')).conditions).toContainEqual(
    expect.objectContaining({ reason: 'NotCaptured' }),
  );
});
