/** Fails over from the newest Kubernetes to the oldest supported one, and fails back. */
import { afterAll, beforeAll, expect, test } from 'vitest';
import { ADD_ON_TIMEOUT_MS } from '../../../hack/harness/add-on.ts';
import { deployShop, loadShop } from '../../../hack/harness/shop.ts';
import { KUBERNETES, OLDEST_KUBERNETES } from '../../../hack/lab/binaries.ts';
import { fits } from '../../../hack/lab/build/versions.ts';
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

const runs = async (cluster: LabCluster, version: string) =>
  fits(JSON.parse(await cluster.kubectl(['get', '--raw', '/version'])).gitVersion, {
    version,
    precision: 'minor',
  });

beforeAll(async () => {
  lab = await getLab();
  antipode = await installOn(lab, BOTH_WAYS);
  const environment = { ...process.env, ANTIPODE_LAB_KUBERNETES: 'oldest' };
  older = await startRegion(lab, 'eu-older', BOTH_WAYS.regionValues, {}, environment);
}, ADD_ON_TIMEOUT_MS);

afterAll(async () => {
  await antipode?.remove();
  await older?.stop();
  await removeFromRegions(lab, NAMESPACES);
});

test('the shop fails over from the newest Kubernetes to the oldest, and back', async () => {
  expect(await runs(lab.source, KUBERNETES)).toBe(true);
  expect(await runs(older, OLDEST_KUBERNETES.version)).toBe(true);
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

  const back = await scenario.execute('back', { kind: 'Failback' });

  expect(back.phase, back.message).toBe('Succeeded');
  expect(await appsIn(lab.source, ...NAMESPACES)).toEqual(apps);
});
