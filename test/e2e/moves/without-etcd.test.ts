/** The regions forbid fences, so the store tells an objective cluster about the failover that it has forgotten. */

import { readdir, readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { waitFor } from '../../../hack/harness/wait.ts';
import type { Lab } from '../../../hack/lab/types.ts';
import { FIELD_MANAGER } from '../../../src/api/ownership.ts';
import { listMoveRecords } from '../../../src/replication/points/move-records.ts';
import { directoryStore } from '../../support/store/directory-store.ts';
import { KEY_FILE, laptop } from '../emergency/support.ts';
import { getLab } from '../lab.ts';
import {
  type Antipode,
  aNamespace,
  apply,
  aScenario,
  conditionIn,
  installOn,
  isProtected,
  removeFences,
} from '../support/antipode.ts';
import { aDeployment, recoveryNodes, removeFromRegions, type Scenario, scenarioOn } from './support.ts';

const APP = 'forgotten';
const KEY = { namespace: 'forgotten-dr', name: APP };
let lab: Lab;
let antipode: Antipode;
let scenario: Scenario;

const protect = () =>
  apply(lab.objective, [
    aNamespace(KEY.namespace),
    aScenario(lab, {
      ...KEY,
      namespaces: [APP],
      spec: { failover: { mode: 'Manual', reprotect: 'Manual' } },
    }),
  ]);
const setStatus = (kind: string, name: string, status: unknown) =>
  lab.objective.kubectl(
    ['apply', '--server-side', '--subresource=status', `--field-manager=${FIELD_MANAGER}`, '-f', '-'],
    {
      input: JSON.stringify({
        apiVersion: 'antipode.dev/v1alpha1',
        kind,
        metadata: { ...KEY, name },
        status,
      }),
    },
  );

async function stored(kind: string) {
  const folder = join(antipode.storeDir, 'antipode', kind, `${KEY.namespace}.${APP}`);
  return (
    await Promise.all((await readdir(folder)).map((file) => readFile(join(folder, file), 'utf8')))
  ).join();
}

beforeAll(async () => {
  lab = await getLab();
  antipode = await installOn(lab, { regionValues: ['bothWays=false'] });
  scenario = scenarioOn(lab, antipode, KEY);
  await apply(lab.source, [aNamespace(APP), aDeployment(APP, 'web')]);
  await protect();
});
afterAll(async () => {
  await lab.recovery.link.heal();
  await recoveryNodes(lab, 'uncordon');
  await antipode.remove();
  await removeFromRegions(lab, [APP]);
});

test('a failover that is running again in a restored status is not resumed, and keeps its report', async () => {
  const before = await scenario.until('protected', isProtected);
  await recoveryNodes(lab, 'cordon');
  await scenario.start('fire', { kind: 'Failover' });
  const running = await scenario.untilExecution('fire', ({ phase }) => phase === 'Running');
  await recoveryNodes(lab, 'uncordon');
  await scenario.untilExecution('fire', ({ evidence }) => evidence?.state === 'Written');
  await waitFor({ what: 'the record of the move', seconds: 60 }, async () => {
    const { signal } = new AbortController();
    const { records } = await listMoveRecords(directoryStore(antipode.storeDir), KEY, signal);
    return JSON.stringify([...records.values()]).includes('"Complete"') || undefined;
  });
  const report = await stored('reports');

  await antipode.operator().kill();
  await removeFences(lab.recovery);
  await setStatus('DRScenario', APP, { ...before, rto: undefined });
  await setStatus('DRExecution', 'fire', running);
  await antipode.killAndRestart();

  const ended = await scenario.untilExecution('fire', ({ evidence }) => evidence?.state === 'None');
  expect(conditionIn(ended, 'Admitted')?.reason).toBe('AlreadyRun');
  expect(await stored('reports')).toBe(report);
  await scenario.until('failed over', ({ activeRegion }) => activeRegion === lab.recovery.name);
});

test('antipode recover does not restore over the application that the operator has recovered', async () => {
  const result = await laptop(lab).run(
    'recover',
    `${KEY.namespace}/${APP}`,
    '--store',
    antipode.storeDir,
    '--key',
    KEY_FILE,
    '--yes',
  );

  expect(result).toMatchObject({ code: 1, stderr: expect.stringContaining('--restart') });
});

test('a new scenario is not protected, and asks about the recorded move once the recovery region has confirmed it', async () => {
  await scenario.kubectl('delete', 'drs,drx', '--all');
  await lab.recovery.link.cut();
  await protect();

  const cutOff = await scenario.until('a status', ({ phase }) => phase !== undefined);
  await lab.recovery.link.heal();

  expect([isProtected(cutOff), conditionIn(cutOff, 'Replicated')?.reason]).toEqual([
    false,
    'ActiveRegionUnconfirmed',
  ]);
  const asked = await scenario.until(
    'asks',
    (status) => conditionIn(status, 'Fenced')?.reason === 'PersonDecides',
  );
  expect([isProtected(asked), asked.attemptedPlacement?.epoch]).toEqual([false, 3]);
});

test('once the recovered copy is deleted, a new scenario starts in the source with higher epochs', async () => {
  await scenario.kubectl('delete', 'drs', '--all');
  await lab.recovery.kubectl(['delete', 'namespace', APP]);
  await protect();
  await scenario.until('protected', isProtected);

  const { phase, plan } = await scenario.execute('again', { kind: 'Failover' });

  expect([phase, plan?.move?.epoch]).toEqual(['Succeeded', 6]);
});
