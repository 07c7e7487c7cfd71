/** The operator runs in the recovery region, and there is no third cluster. */

import { mkdtempSync, writeFileSync } from 'node:fs';
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { installRegion, OPERATOR_NAMESPACE, putKubeconfig } from '../../../hack/harness/install.ts';
import { type Operator, startOperator } from '../../../hack/harness/operator.ts';
import { freePort } from '../../../hack/harness/ports.ts';
import type { Lab } from '../../../hack/lab/types.ts';
import { kinds } from '../../../src/api/v1alpha1/kinds.ts';
import { getLab } from '../lab.ts';
import { aDeployment, appsIn, removeFromRegions, type Scenario, scenarioOn } from '../moves/support.ts';
import {
  type Antipode,
  aNamespace,
  apply,
  aRegionHealth,
  aScenario,
  conditionIn,
  deleteRecoveryPoints,
  isProtected,
  removeFinalizers,
} from '../support/antipode.ts';

const APP = 'two';
const KEY = { namespace: 'two-dr', name: APP };
let lab: Lab;
let operator: Operator | undefined;
let scenario: Scenario;
let start: (...flags: string[]) => Promise<void>;

beforeAll(async () => {
  const three = await getLab();
  lab = { ...three, objective: three.recovery };
  const directory = mkdtempSync(join(lab.directory, 'two-'));
  const [kubeconfig, logFile] = [join(directory, 'kubeconfig'), join(directory, 'log')];
  const regions = [
    await installRegion(lab.source, 'source', []),
    await installRegion(lab.recovery, 'recovery', []),
  ];
  writeFileSync(kubeconfig, await installRegion(lab.recovery, 'operator', []));
  for (const [index, { name }] of [lab.source, lab.recovery].entries())
    await putKubeconfig(lab, name, regions[index] ?? '');
  start = async (...flags) => {
    await operator?.kill();
    const place = { kubeconfig, logFile, namespace: OPERATOR_NAMESPACE, storeDir: join(directory, 'points') };
    operator = await startOperator({ ...place, identity: APP, port: await freePort(), flags });
  };
  scenario = scenarioOn(lab, { log: () => readFile(logFile, 'utf8') } as Antipode, KEY);
  await apply(lab.source, [aNamespace(APP), aDeployment(APP, 'web')]);
  await apply(lab.objective, [
    aRegionHealth(lab.source),
    aRegionHealth(lab.recovery),
    aNamespace(KEY.namespace),
    aScenario(lab, { ...KEY, namespaces: [APP] }),
    aScenario(lab, {
      ...KEY,
      name: 'from-here',
      namespaces: [APP],
      spec: { source: { region: lab.recovery.name }, recovery: { region: lab.source.name } },
    }),
  ]);
});
afterAll(async () => {
  await operator?.stop();
  await removeFinalizers(lab.objective, 'drx,drs');
  await deleteRecoveryPoints(lab.objective);
  await lab.objective.kubectl(['delete', 'crd', ...kinds.map(({ plural }) => `${plural}.antipode.dev`)]);
  await removeFromRegions(lab, [APP, KEY.namespace]);
});

test('the scenario is refused by default, and the message names the setting', async () => {
  await start();

  const status = await scenario.until('a decision', (now) => conditionIn(now, 'Accepted') !== undefined);

  expect(conditionIn(status, 'Accepted')).toMatchObject({
    reason: 'ObjectiveInProtectedRegion',
    message: expect.stringContaining('allowRecoveryRegion'),
  });
});

test('with the setting it is protected and fails over, while a source there stays refused', async () => {
  await start('--allow-recovery-region');
  const status = await scenario.until('protection', isProtected);
  await lab.source.kill();

  expect(status.observedProblems).toMatchObject([{ reason: 'OperatorInRecoveryRegion' }]);
  expect((await scenario.execute('fire', { kind: 'Failover' })).phase).toBe('Succeeded');
  expect(await appsIn(lab.recovery, APP)).toEqual(['web']);
  const reason = 'jsonpath={.status.conditions[?(@.type=="Accepted")].reason}';
  expect(await scenario.kubectl('get', 'drs/from-here', '-o', reason)).toBe('ObjectiveInProtectedRegion');
});
