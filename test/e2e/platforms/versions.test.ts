/** Fails over to a region with an older Kubernetes minor version, and its protection continues from there. */
import { afterAll, beforeAll, expect, test } from 'vitest';
import { ADD_ON_TIMEOUT_MS } from '../../../hack/harness/add-on.ts';
import { deployShop, loadShop } from '../../../hack/harness/shop.ts';
import type { Lab, LabCluster } from '../../../hack/lab/types.ts';
import { getLab } from '../lab.ts';
import { appsIn, BOTH_WAYS, removeFromRegions, scenarioOn } from '../moves/support.ts';
import { type Antipode, aNamespace, apply, aScenario, installOn } from '../support/antipode.ts';
import { type StartedCluster, startRegion } from '../support/extra-region.ts';

const KEY = { namespace: 'skew-dr', name: 'shop' };
const NAMESPACES = ['skew', 'skew-data'];
let lab: Lab;
let antipode: Antipode;
let older: StartedCluster;

const minorOf = async (cluster: LabCluster) =>
  Number(/^v1\.(\d+)/.exec(JSON.parse(await cluster.kubectl(['get', '--raw', '/version'])).gitVersion)?.[1]);

beforeAll(async () => {
  lab = await getLab();
  antipode = await installOn(lab, BOTH_WAYS);
  const environment = { ...process.env, ANTIPODE_LAB_PREBUILT: '1', KUBEBUILDER_ASSETS: '' };
  older = await startRegion(lab, 'eu-older', BOTH_WAYS.regionValues, {}, environment);
}, ADD_ON_TIMEOUT_MS);

afterAll(async () => {
  await antipode?.remove();
  await older?.stop();
  await removeFromRegions(lab, NAMESPACES);
});

test('the shop fails over to the previous minor version', async () => {
  expect(await minorOf(older)).toBe((await minorOf(lab.source)) - 1);
  await deployShop(lab.source, await loadShop('skew'));
  const apps = await appsIn(lab.source, ...NAMESPACES);
  const spec = { recovery: { region: older.name }, replication: { volumes: { strategy: 'Exclude' } } };
  await apply(lab.objective, [
    aNamespace(KEY.namespace),
    aScenario(lab, { ...KEY, namespaces: NAMESPACES, spec }),
  ]);
  const scenario = scenarioOn(lab, antipode, KEY);
  await scenario.untilProtectedIn(lab.source);
  await lab.source.kill();
  await lab.objective.kubectl([
    'wait',
    `rh/${lab.source.name}`,
    '--for=jsonpath={.status.verdict}=Failed',
    '--timeout=2m',
  ]);

  const { phase, message } = await scenario.execute('fire', { kind: 'Failover' });

  expect(phase, message).toBe('Succeeded');
  expect(await appsIn(older, ...NAMESPACES)).toEqual(apps);
  await lab.source.start();
  await scenario.untilProtectedIn(older);
});
