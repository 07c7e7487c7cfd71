/** A volume that has not changed costs no refresh, and one that no Pod has used costs no copy. */
import { readFileSync, rmSync, utimesSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { ADD_ON_TIMEOUT_MS, addOnPrograms } from '../../../hack/harness/add-on.ts';
import { aClaim } from '../../../hack/harness/csi-claims.ts';
import { STORAGE_CLASS } from '../../../hack/harness/csi-objects.ts';
import type { Lab } from '../../../hack/lab/types.ts';
import type { DRScenarioStatus } from '../../../src/api/v1alpha1/dr-scenario.ts';
import { snapshotKey } from '../../../src/domain/data/mover/repository.ts';
import { getLab } from '../lab.ts';
import { apply } from '../support/antipode.ts';
import { anApp, type MoverWorld, moverWorld, pathOf, volumeIn } from './support.ts';

const APP = 'unchanged';
const CLAIMS = ['quiet', 'unused', 'visited', 'lost'];
let lab: Lab;
let world: MoverWorld;
let last: DRScenarioStatus;

const write = async (claim: string, text: string) =>
  writeFileSync(join(await pathOf(lab.source, APP, claim), 'file'), text);

/** A copy that reads the volume finds this change, and makes a new snapshot. */
async function touch(claims: readonly string[]): Promise<void> {
  for (const claim of claims) utimesSync(join(await pathOf(lab.source, APP, claim), 'file'), 0, new Date());
}

/** @returns the PVCs that have a new snapshot in the next point */
async function nextPoint(): Promise<string[]> {
  const before = last;
  last = await world.until('another pre-filled point', (status) =>
    CLAIMS.every(
      (name) => (volumeIn(status, name)?.prefill?.asOf ?? '') > (volumeIn(before, name)?.instant ?? ''),
    ),
  );
  return CLAIMS.filter((name) => volumeIn(last, name)?.snapshot !== volumeIn(before, name)?.snapshot);
}

async function fillsOf(claim: string): Promise<number> {
  const lines = (await world.antipode.log()).split('\n');
  return lines.filter((line) => line.includes('filled a volume') && line.includes(`${APP}/${claim}`)).length;
}

beforeAll(async () => {
  lab = await getLab();
  await addOnPrograms(['restic']);
  world = await moverWorld(lab, APP, []);
  await apply(lab.source, [
    ...CLAIMS.map((name) =>
      aClaim({ namespace: APP, name }, { storageClass: name === 'unused' ? STORAGE_CLASS : 'standard' }),
    ),
    anApp(APP, 'app', ['quiet']),
  ]);
  for (const name of CLAIMS) await write(name, 'first');
  await world.protect(
    { strategy: 'Mover', mover: { allowLiveCopy: [`${APP}/quiet`] } },
    { objectives: { rpo: '2m', rto: '10m' } },
  );
  last = await world.untilCurrent();
}, ADD_ON_TIMEOUT_MS);
afterAll(() => world?.end());

test('volumes are read until their Pods have been watched, and unchanged ones are neither stored nor refreshed', async () => {
  const watchedLongEnough = new Date(Date.now() + 30_000).toISOString();
  await touch(['unused', 'visited', 'lost']);
  expect(await nextPoint()).toEqual(['unused', 'visited', 'lost']);
  while ((last.recoveryPoint?.confirmedAt ?? '') < watchedLongEnough) await nextPoint();
  expect(await fillsOf('quiet')).toBe(1);
});

test('an unused volume keeps its copy, unless a Pod came and went or the copy is lost', async () => {
  const { repository = '', snapshot = '' } = volumeIn(last, 'lost') ?? {};
  rmSync(join(world.s3.directory, APP, snapshotKey(repository, snapshot)));
  await apply(lab.source, [anApp(APP, 'visitor', ['visited'])]);
  await lab.source.kubectl(['-n', APP, 'rollout', 'status', 'deployment/visitor']);
  await write('visited', 'second');
  await lab.source.kubectl(['-n', APP, 'delete', 'deployment/visitor', '--cascade=foreground']);
  await touch(['quiet', 'unused']);
  const fills = await fillsOf('unused');

  expect(await nextPoint()).toEqual(['quiet', 'visited', 'lost']);
  expect([last.phase, await fillsOf('unused')]).toEqual(['Protected', fills]);
});

test('a requested capture reads every volume, and the point before it still has all data', async () => {
  const recoveryPoint = last.recoveryPoint?.name;
  await write('unused', 'written on the node');
  await touch(CLAIMS);
  await world.start('now', { kind: 'Capture' });
  expect(await nextPoint()).toEqual(CLAIMS);

  expect((await world.execute('fire', { kind: 'Failover', recoveryPoint })).phase).toBe('Succeeded');
  const read = async (name: string) =>
    readFileSync(join(await pathOf(lab.recovery, APP, name), 'file'), 'utf8');
  expect(await Promise.all(CLAIMS.map(read))).toEqual(['first', 'first', 'second', 'first']);
});
