/** `antipode recover` does not report a success that it has not had. */

import { rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { TEST_KEY } from '../../../hack/harness/test-key.ts';
import type { Lab } from '../../../hack/lab/types.ts';
import { writeManifest } from '../../../src/replication/points/manifest-file.ts';
import { openPoint } from '../../../src/replication/points/points.ts';
import { directoryStore } from '../../support/store/directory-store.ts';
import { getLab } from '../lab.ts';
import { aDeployment, appsIn, removeFromRegions, scenarioOn } from '../moves/support.ts';
import { type Antipode, aNamespace, apply, aScenario, installOn } from '../support/antipode.ts';
import { KEY_FILE, laptop } from './support.ts';

const APP = 'rehearsed';
const KEY = { namespace: 'rehearsed-dr', name: APP };
let lab: Lab;
let antipode: Antipode;
let point: string;

const recover = (...flags: string[]) =>
  laptop(lab).run(
    'recover',
    `${KEY.namespace}/${APP}`,
    '--store',
    antipode.storeDir,
    '--key',
    KEY_FILE,
    '--yes',
    ...flags,
  );

beforeAll(async () => {
  lab = await getLab();
  antipode = await installOn(lab);
  await apply(lab.source, [aNamespace(APP), aDeployment(APP, 'web')]);
  await apply(lab.objective, [aNamespace(KEY.namespace), aScenario(lab, { ...KEY, namespaces: [APP] })]);
  const { recoveryPoint } = await scenarioOn(lab, antipode, KEY).until(
    'protection',
    ({ phase }) => phase === 'Protected',
  );
  point = recoveryPoint?.name ?? '';
  await lab.objective.kubectl(['-n', KEY.namespace, 'delete', 'drs', APP]);
});
afterAll(async () => {
  await antipode?.remove();
  await removeFromRegions(lab, [APP]);
});

test('it does not choose between the points of two objective clusters', async () => {
  const fileOf = (name: string) => join(antipode.storeDir, `antipode/points/${name}.json`);
  const name = `${point}-staging`;
  const [store, { signal }] = [directoryStore(antipode.storeDir), new AbortController()];
  const { manifest } = await openPoint(store, point, signal);
  await writeManifest(store, { ...manifest, name, objective: 'other' }, TEST_KEY, signal);
  const result = await recover();
  rmSync(fileOf(name));
  expect(result).toMatchObject({ code: 1, stderr: expect.stringContaining(name) });
  expect(await appsIn(lab.recovery, APP)).toEqual([]);
});

test('after a rehearsal that was removed it fails, and restores again with --restart', async () => {
  expect(await recover()).toMatchObject({ code: 0 });
  await lab.recovery.kubectl(['delete', 'namespace', APP]);
  expect(await recover()).toMatchObject({ code: 1, stderr: expect.stringContaining('--restart') });
  expect(await recover('--restart')).toMatchObject({ code: 0, stderr: '' });
  expect(await appsIn(lab.recovery, APP)).toEqual(['web']);
  expect(await recover()).toMatchObject({ code: 0 });
});

test('it stops at a newer point that it cannot use, but not at an older one', async () => {
  const damagedIn = (year: number) =>
    join(antipode.storeDir, `antipode/points/${KEY.namespace}-${APP}-${year}0101000000.json`);
  writeFileSync(damagedIn(2001), '{');
  expect(await recover('--restart')).toMatchObject({ code: 0 });
  writeFileSync(damagedIn(2999), '{');
  expect(await recover('--restart')).toMatchObject({
    code: 1,
    stderr: expect.stringContaining(`--point ${point}`),
  });
  expect(await recover('--restart', '--point', point)).toMatchObject({ code: 0 });
  for (const year of [2001, 2999]) rmSync(damagedIn(year));
});

test('it can be started again although its journal is damaged', async () => {
  const damage = JSON.stringify({ data: { 'execution.json.gz': btoa('damaged') } });
  const journal = `secret/antipode-recover.${KEY.namespace}.${APP}`;
  await lab.recovery.kubectl(['-n', 'antipode-system', 'patch', journal, '-p', damage]);
  await lab.recovery.kubectl(['-n', APP, 'delete', 'deployment/web']);
  expect(await recover()).toMatchObject({ code: 1, stderr: expect.stringContaining('--restart') });
  expect(await recover('--restart')).toMatchObject({ code: 0, stderr: '' });
  expect(await appsIn(lab.recovery, APP)).toEqual(['web']);
  expect(await recover()).toMatchObject({ code: 0 });
});
