/** Tests Switchover and Failback with the Velero engine, with a Velero server in each region. */
import { afterAll, beforeAll, expect, test } from 'vitest';
import { ADD_ON_TIMEOUT_MS } from '../../../hack/harness/add-on.ts';
import { ensureCsi, type LabCsi } from '../../../hack/harness/csi.ts';
import { aClaim, applyTo, untilBound } from '../../../hack/harness/csi-claims.ts';
import { ensureVelero } from '../../../hack/harness/velero.ts';
import { readRows } from '../../../hack/harness/writer.ts';
import type { Lab } from '../../../hack/lab/types.ts';
import { getLab } from '../lab.ts';
import { type Antipode, aNamespace, apply, aScenario, installOn } from '../support/antipode.ts';
import { FOLDER, storeSecret, storeSpec } from '../velero/support.ts';
import { aDatabase, addRows } from './database.ts';
import {
  appsIn,
  aRelease,
  BOTH_WAYS,
  NEVER_STARTS,
  removeFromRegions,
  type Scenario,
  scenarioOn,
} from './support.ts';

const NAMESPACE = 'velero-round';
const KEY = { namespace: 'velero-round-dr', name: 'db' };
const CLAIM = { namespace: NAMESPACE, name: 'db' };
const bucket = 'velero-both-ways';
let lab: Lab;
let csi: LabCsi;
let antipode: Antipode;
let scenario: Scenario;

beforeAll(async () => {
  lab = await getLab();
  csi = await ensureCsi(lab, { backend: 'shared' });
  await applyTo(lab.source, [aNamespace(NAMESPACE), aClaim(CLAIM), aDatabase(NAMESPACE)]);
  await untilBound(lab.source, CLAIM);
  const storage = { bucket, prefix: `${FOLDER}/velero` };
  const { s3 } = await ensureVelero(lab, { ...storage, features: ['EnableCSI'], bothWays: true });
  antipode = await installOn(lab, { regionValues: [...BOTH_WAYS.regionValues, 'velero.enabled=true'] });
  scenario = scenarioOn(lab, antipode, KEY);
  const spec = {
    objectives: { rpo: '1h', rto: '10m' },
    replication: { engine: 'velero', store: { s3: { ...storeSpec(s3.endpoint), bucket } } },
  };
  await apply(lab.objective, [
    aNamespace(KEY.namespace),
    storeSecret(s3),
    aScenario(lab, { ...KEY, namespaces: [NAMESPACE], spec }),
  ]);
}, ADD_ON_TIMEOUT_MS);

afterAll(async () => {
  await antipode?.remove();
  await removeFromRegions(lab, [NAMESPACE]);
});

test.each([
  ['Switchover', 'source', 'recovery'],
  ['Failback', 'recovery', 'source'],
] as const)(
  'a %s transfers the rows and objects that were added after the last backup',
  async (kind, from, to) => {
    const name = kind.toLowerCase();
    await scenario.untilProtectedIn(lab[from]);
    const rows = await addRows(await csi[from].volumePath(NAMESPACE, CLAIM.name));
    await lab[from].kubectl(['-n', NAMESPACE, 'create', 'configmap', name]);

    const { message } = await scenario.execute(name, { kind });

    expect(message).toMatch(`moved to ${lab[to].name}: lost nothing,`);
    expect(await readRows(await csi[to].volumePath(NAMESPACE, CLAIM.name))).toMatchObject({
      rows,
      corrupt: [],
    });
    expect(await lab[to].kubectl(['-n', NAMESPACE, 'get', 'configmap', '-o', 'name'])).toContain(name);
    expect([await appsIn(lab[from], NAMESPACE), await appsIn(lab[to], NAMESPACE)]).toEqual([[], ['db']]);
  },
);

test('a switchover keeps a rollout that has finished since the last backup', async () => {
  const release = (version: number, pod = {}) =>
    apply(lab.source, [aRelease(NAMESPACE, 'web', version, pod)]);
  const rollOut = async (version: number) => {
    await release(version);
    await lab.source.kubectl(['-n', NAMESPACE, 'rollout', 'status', 'deployment/web', '--timeout=120s']);
  };
  await scenario.untilProtectedIn(lab.source);
  await rollOut(1);
  await release(2, NEVER_STARTS);
  expect(await scenario.execute('mid-rollout', { kind: 'Capture' })).toMatchObject({ phase: 'Succeeded' });
  await rollOut(3);

  expect(await scenario.execute('released', { kind: 'Switchover' })).toMatchObject({ phase: 'Succeeded' });

  const image = 'jsonpath={.spec.template.spec.containers[0].image}';
  expect(await lab.recovery.kubectl(['-n', NAMESPACE, 'get', 'deployment/web', '-o', image])).toBe('web:3');
});
