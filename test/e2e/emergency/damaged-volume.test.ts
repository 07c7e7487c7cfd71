/** `antipode recover` treats a damaged copy of a volume as the operator does. */
import { randomBytes } from 'node:crypto';
import { readdirSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { ADD_ON_TIMEOUT_MS, addOnPrograms } from '../../../hack/harness/add-on.ts';
import { aClaim } from '../../../hack/harness/csi-claims.ts';
import type { Lab } from '../../../hack/lab/types.ts';
import { dataPacks } from '../../support/restic-repository.ts';
import { getLab } from '../lab.ts';
import { type MoverWorld, moverWorld, pathOf, volumeIn } from '../mover/support.ts';
import { apply } from '../support/antipode.ts';
import { laptop } from './support.ts';

const APP = 'older-copy';
let lab: Lab;
let world: MoverWorld;
const points: string[] = [];

const recover = (...flags: string[]) =>
  laptop(lab, world.s3).succeed(
    'recover',
    `${APP}-dr/${APP}`,
    '--store',
    `s3://${APP}`,
    '--key',
    world.keyFile,
    '--yes',
    ...flags,
  );

beforeAll(async () => {
  lab = await getLab();
  await addOnPrograms(['restic']);
  world = await moverWorld(lab, APP, ['bothWays=true'], true, true);
  await apply(lab.source, [aClaim({ namespace: APP, name: 'files' }, { storageClass: 'standard' })]);
}, ADD_ON_TIMEOUT_MS);
afterAll(async () => {
  await world?.antipode.killAndRestart();
  await world?.end();
});

/** Adds a file, and starts a capture by editing the selection. */
async function captureWith(file: string) {
  writeFileSync(join(await pathOf(lab.source, APP, 'files'), file), randomBytes(300_000));
  const since = new Date().toISOString();
  const resources = { namespaces: [APP], exclude: [`ConfigMap/${APP}/${file}`] };
  await world.protect({ mover: { prefill: false } }, { objectives: { rpo: '1h', rto: '10m' }, resources });
  const status = await world.until(
    'a point',
    ({ phase, recoveryPoint }) => phase === 'Protected' && (recoveryPoint?.capturedAt ?? '') > since,
  );
  points.push(status.recoveryPoint?.name ?? '');
  const { repository = '', instant = 'unknown' } = volumeIn(status, 'files') ?? {};
  return { instant, packs: dataPacks(join(world.s3.directory, APP, 'antipode/volumes', repository)) };
}

test('it restores the newest intact copy, and reports its time', async () => {
  const intact = await captureWith('first');
  const newest = await captureWith('second');
  await world.antipode.operator().kill();
  for (const pack of newest.packs) if (!intact.packs.includes(pack)) rmSync(pack);

  const output = await recover();

  expect(readdirSync(await pathOf(lab.recovery, APP, 'files'))).toEqual(['first']);
  expect(output).toContain(intact.instant);
});

test('--restart replaces a PVC that an earlier recovery restored from another point', async () => {
  const rehearsed = await pathOf(lab.recovery, APP, 'files');
  writeFileSync(join(rehearsed, 'rehearsal'), '');

  await recover('--restart', '--point', points[0] ?? '');

  expect(readdirSync(await pathOf(lab.recovery, APP, 'files'))).toEqual(['first']);
  expect(readdirSync(rehearsed)).toContain('rehearsal');
});
