/** Tests the demo shop with its data: a Failover, a Failback, and then a planned round trip. */

import { execFile } from 'node:child_process';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { ADD_ON_TIMEOUT_MS } from '../../../hack/harness/add-on.ts';
import { ensureCsi, type LabCsi } from '../../../hack/harness/csi.ts';
import { STORAGE_CLASS } from '../../../hack/harness/csi-objects.ts';
import { askAuthority } from '../../../hack/harness/dns.ts';
import { deployShop, loadShop } from '../../../hack/harness/shop.ts';
import { readRows } from '../../../hack/harness/writer.ts';
import type { Lab, LabCluster } from '../../../hack/lab/types.ts';
import { objectKey } from '../../../src/api/object.ts';
import { differingFields } from '../../../src/replication/objects/compare.ts';
import { normalize } from '../../../src/replication/objects/normalize.ts';
import { getLab } from '../lab.ts';
import {
  type Antipode,
  aNamespace,
  apply,
  aScenario,
  conditionIn,
  decryptedFile,
  installOn,
} from '../support/antipode.ts';
import { addRows } from './database.ts';
import {
  aDeployment,
  appsIn,
  BOTH_WAYS,
  objectsIn,
  removeFromRegions,
  type Scenario,
  scenarioOn,
} from './support.ts';

const [FRONT, DATA, FRONT_AWAY, OTHER] = ['round', 'round-data', 'round-away', 'round-other'];
const run = promisify(execFile);
const CLI = join(import.meta.dirname, '../../../dist/cli/main.js');
const KEY = { namespace: 'round-dr', name: 'shop' };
const HOSTNAME = 'round.dr.test';
const KINDS = 'deploy,sts,job,svc,cm,secret,sa,role,rolebinding,hpa,pdb,netpol,ingress,promotions';
let lab: Lab;
let csi: LabCsi;
let antipode: Antipode;
let scenario: Scenario;
let atStart: object;
let apps: readonly string[];
/** The database's volume as it was when the source region failed. */
let lost: { readonly path: string; readonly rows: number };

const atHome = async () =>
  Object.fromEntries(
    (await objectsIn(lab.source, KINDS, [FRONT, DATA])).map((one) => [objectKey(one), normalize(one)]),
  );
const volumeIn = (cluster: LabCluster) =>
  (cluster === lab.source ? csi.source : csi.recovery).volumePath(DATA, 'data-db-0');
const away = (...args: string[]) => lab.recovery.kubectl(['-n', FRONT_AWAY, ...args]);

async function expectMoved(command: 'switchover' | 'failback', from: LabCluster, to: LabCluster) {
  const rows = await addRows(await volumeIn(from));
  await run(process.execPath, [
    CLI,
    command,
    KEY.name,
    '-n',
    KEY.namespace,
    '--yes',
    '--kubeconfig',
    lab.objective.kubeconfig,
  ]);
  const { placement } = await scenario.untilProtectedIn(to);
  const name = placement?.execution ?? '';
  const status = await scenario.untilExecution(name);
  expect(await scenario.kubectl('get', 'drx', name, '-o', 'jsonpath={.spec.requestedBy}')).toBe(
    await scenario.kubectl('auth', 'whoami', '-o', 'jsonpath={.status.userInfo.username}'),
  );
  expect(status.message).toMatch(`moved to ${to.name}: lost nothing,`);
  expect(await readRows(await volumeIn(to))).toMatchObject({ rows, corrupt: [] });
  expect((await askAuthority(lab.dns.server, HOSTNAME))?.[0]).toMatch(
    to === lab.source ? /^127\.1\./ : /^127\.2\./,
  );
  expect(await appsIn(from, FRONT, FRONT_AWAY, DATA)).toEqual(from === lab.source ? [] : ['neighbour']);
}

beforeAll(async () => {
  lab = await getLab();
  await apply(lab.recovery, [aNamespace(FRONT_AWAY), aDeployment(FRONT_AWAY, 'neighbour')]);
  // With a ServiceAccount of the same name elsewhere, the database's looks like one that a platform adds everywhere.
  await apply(lab.source, [
    aNamespace(OTHER),
    { apiVersion: 'v1', kind: 'ServiceAccount', metadata: { namespace: OTHER, name: 'db' } },
  ]);
  csi = await ensureCsi(lab, { backend: 'shared' });
  antipode = await installOn(lab, BOTH_WAYS);
  scenario = scenarioOn(lab, antipode, KEY);
  const shop = await loadShop(FRONT);
  const manifest = shop.manifest.replaceAll(
    '"accessModes"',
    `"storageClassName":"${STORAGE_CLASS}","accessModes"`,
  );
  await deployShop(lab.source, { ...shop, manifest });
  await addRows(await volumeIn(lab.source));
  [atStart, apps] = await Promise.all([atHome(), appsIn(lab.source, FRONT, DATA)]);
  const transforms = [
    { name: 'place', namespaces: [{ from: FRONT, to: FRONT_AWAY }] },
    {
      name: 'smaller',
      match: "object.kind == 'Deployment' && object.metadata.name == 'cart'",
      patch: [{ op: 'replace', path: '/spec/replicas', value: '1' }],
    },
  ];
  const web = (namespace: string) => ({ service: { namespace, name: 'web' } });
  const dns = {
    records: [{ hostname: HOSTNAME, source: web(FRONT), recovery: web(FRONT_AWAY) }],
    authoritativeServers: [lab.dns.server],
  };
  const edges = [{ before: `StatefulSet/${DATA}/db`, after: `Deployment/${FRONT}/orders` }];
  const spec = {
    objectives: { rpo: '1h', rto: '10m' },
    replication: { transforms },
    dependencies: { edges },
    dns,
  };
  await apply(lab.objective, [
    aNamespace(KEY.namespace),
    aScenario(lab, { ...KEY, namespaces: [FRONT, DATA], spec }),
  ]);
  await scenario.untilProtectedIn(lab.source);
}, ADD_ON_TIMEOUT_MS);

afterAll(async () => {
  await antipode?.remove();
  await removeFromRegions(lab, [FRONT, DATA, FRONT_AWAY, OTHER]);
});

test('a failed region is fenced when it returns, its unreplicated changes are listed, and replication is reversed', async () => {
  const path = await volumeIn(lab.source);
  lost = { path, rows: await addRows(path) };
  await lab.source.kubectl([
    '-n',
    FRONT,
    'patch',
    'cm',
    'web-config',
    '-p',
    '{"data":{"late":"never copied"}}',
  ]);
  await lab.source.kill();
  expect((await scenario.execute('lost', { kind: 'Failover' })).phase).toBe('Succeeded');
  await scenario.until('not fenced', (status) => conditionIn(status, 'Fenced')?.reason === 'RegionSilent');

  await lab.source.start();

  const { divergence } = await scenario.untilProtectedIn(lab.recovery);
  expect(await appsIn(lab.source, FRONT, DATA)).toEqual([]);
  await expect(lab.source.kubectl(['-n', FRONT, 'run', 'by-hand', '--image=x'])).rejects.toThrow(
    /fenced by Antipode: DRScenario round-dr\/shop runs in eu-north/,
  );
  expect(divergence?.changes).toEqual([`Changed ConfigMap/${FRONT}/web-config: data.late`]);
  expect(divergence?.claims).toContain(`PersistentVolumeClaim/${DATA}/data-db-0`);
  expect(await decryptedFile(antipode, divergence?.file ?? '')).toContain('never copied');
  const reviewed = await scenario.until(
    'checked for feasibility',
    (status) => conditionIn(status, 'Feasible')?.status !== 'Unknown',
  );
  expect(reviewed.feasibility?.findings?.filter(({ reason }) => reason === 'RecoveryRefuses') ?? []).toEqual(
    [],
  );
});

test('a second Failover does not move the application back by mistake', async () => {
  expect((await scenario.execute('lost-again', { kind: 'Failover' })).message).toMatch(
    /AlreadyFailedOver.*Failback/,
  );
});

test('a Failback transfers every row, and keeps the volume with the unreplicated data', async () => {
  await away('set', 'image', 'deployment/cart', '*=cart:next');
  await away('create', 'configmap', 'born-away');
  await away('delete', 'promotion', 'autumn');

  await expectMoved('failback', lab.recovery, lab.source);

  expect(await volumeIn(lab.source)).not.toBe(lost.path);
  expect((await readRows(lost.path)).rows).toBe(lost.rows);
});

test('after another round trip, only the changes made by users differ from the start', async () => {
  await expectMoved('switchover', lab.source, lab.recovery);
  expect(await away('get', 'deployment/cart', '-o', 'jsonpath={.spec.replicas} {..image}')).toBe(
    '1 cart:next',
  );
  await expectMoved('failback', lab.recovery, lab.source);

  expect(differingFields(atStart, await atHome()).toSorted()).toEqual([
    `ConfigMap/${FRONT}/born-away`,
    `Deployment.apps/${FRONT}/cart.spec.template.spec.containers[0].image`,
    `Promotion.shop.example.com/${FRONT}/autumn`,
  ]);
  expect(await appsIn(lab.source, FRONT, DATA)).toEqual(apps);
});

test('an execution that is applied again from Git does not run again', async () => {
  await scenario.kubectl('delete', 'drx', 'lost');
  expect((await scenario.execute('lost', { kind: 'Failover' })).message).toMatch('AlreadyRun');
});
