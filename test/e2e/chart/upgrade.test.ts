/** Tests the Helm lifecycle: the state of an earlier release survives upgrade, rollback, uninstall and reinstall. */
import { readdir, readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { load } from 'js-yaml';
import { afterAll, beforeAll, expect, it } from 'vitest';
import type { Lab, LabCluster } from '../../../hack/lab/types.ts';
import { arrayAt, type Fields, textAt } from '../../../src/api/fields.ts';
import type { KubeObject } from '../../../src/api/object.ts';
import { KEY_SECRET } from '../../../src/domain/objects/point-format/recovery-key.ts';
import { MANIFESTS } from '../../../src/replication/points/layout.ts';
import { getLab } from '../lab.ts';
import { aNamespace, apply, conditionIn, isProtected, untilScenario } from '../support/antipode.ts';
import { removals, runShown } from './documented-commands.ts';
import { CHART, RELEASE } from './helm.ts';
import { expectPermissions, operatorPermissions, regionPermissions } from './permissions.ts';
import { EXECUTION, FAILED_OVER, putReleased, RELEASED_CHART, SCENARIO } from './released.ts';
import {
  CLAIM,
  connectRegions,
  DEFINITIONS,
  helmOn,
  inEach,
  OPERATOR,
  provideClaim,
  REGION,
  type RunningRelease,
  removeReleases,
  runRelease,
} from './releases.ts';

const PROTECTED = ['shop', 'shop-data'];
const ADMINISTRATORS = ['--set', `access.administrators={${SCENARIO.namespace},${FAILED_OVER.namespace}}`];
let lab: Lab;
let storeDir: string;
let running: RunningRelease | undefined;

beforeAll(async () => {
  lab = await getLab();
  await removeReleases(lab);
  storeDir = join(await provideClaim(lab), 'points');
  await inEach(lab, (cluster, values) =>
    helmOn(cluster, ['install', RELEASE, RELEASED_CHART, '--create-namespace', '--wait', ...values]),
  );
  await connectRegions(lab);
  await apply(lab.source, [...PROTECTED.map(aNamespace), settings('as before')]);
  await putReleased(lab, storeDir);
});

afterAll(async () => {
  await running?.end();
  await removeReleases(lab);
  await lab.objective.kubectl([
    'delete',
    'namespace',
    SCENARIO.namespace,
    FAILED_OVER.namespace,
    '--ignore-not-found',
  ]);
  await lab.source.kubectl(['delete', 'namespace', ...PROTECTED, '--ignore-not-found']);
});

const settings = (text: string): Fields => ({
  apiVersion: 'v1',
  kind: 'ConfigMap',
  metadata: { name: 'settings', namespace: 'shop' },
  data: { text },
});

async function listed(cluster: LabCluster, ...what: readonly string[]): Promise<readonly KubeObject[]> {
  return JSON.parse(await cluster.kubectl(['get', ...what, '-o', 'json'])).items;
}
const declared = () => listed(lab.objective, 'rh,drs,drx', '-A');

/** Returns the parts of an object that only its user changes. */
const identityOf = ({ kind, metadata, ...object }: KubeObject) => ({
  kind,
  uid: metadata.uid,
  spec: object['spec'],
});

const pointsIn = (status: unknown): readonly string[] =>
  arrayAt(status, 'recoveryPoints').map((point) => textAt(point, 'name') ?? '');

const pointsNow = async () => {
  const [scenario] = (await declared()).filter(({ kind }) => kind === 'DRScenario');
  return pointsIn(scenario?.['status']);
};

/** Waits until the scenario is protected by a point that is not in `known`. */
const untilNewPoint = (known: readonly string[]): Promise<Fields> => {
  const log = async () => (await running?.log()) ?? '';
  const hasNewPoint = (status: Fields): boolean => {
    const newest = textAt(status, 'recoveryPoint', 'name') ?? '';
    return isProtected(status) && !known.includes(newest) && pointsIn(status).includes(newest);
  };
  return untilScenario(lab, { log }, SCENARIO, 'protected by a new recovery point', hasNewPoint, 300);
};

it.each([
  ['--reset-then-reuse-values', [], () => ['--reset-then-reuse-values']],
  ['the same values, after a rollback,', ['rollback', RELEASE, '1'], (values: readonly string[]) => values],
])('helm upgrade with %s installs the new CRDs and changes no object', async (_how, back, options) => {
  if (back.length > 0) await inEach(lab, (cluster) => helmOn(cluster, back));
  const before = await declared();

  await inEach(lab, (cluster, values) =>
    helmOn(cluster, ['upgrade', RELEASE, CHART, '--wait', ...ADMINISTRATORS, ...options(values)]),
  );

  const folder = join(CHART, 'files/crds');
  const files = (await readdir(folder)).toSorted();
  const expected = files.map(async (file) => load(await readFile(join(folder, file), 'utf8')));
  expect(await listed(lab.objective, 'crd', ...DEFINITIONS)).toMatchObject(await Promise.all(expected));
  expect(before.map(({ kind }) => kind)).toEqual([
    'RegionHealth',
    'RegionHealth',
    'DRScenario',
    'DRScenario',
    'DRExecution',
    'DRExecution',
  ]);
  expect(await declared()).toMatchObject(before);
});

it('the ServiceAccounts have the permissions that the new version needs', async () => {
  await Promise.all([
    expectPermissions(lab.objective, OPERATOR, operatorPermissions),
    expectPermissions(lab.source, REGION, regionPermissions),
    expectPermissions(lab.recovery, REGION, regionPermissions),
  ]);
});

it('the new version resumes protection and keeps the existing recovery points', async () => {
  const before = await declared();
  const points = await pointsNow();
  running = await runRelease(lab, storeDir);

  const status = await untilNewPoint(points);

  expect(pointsIn(status)).toEqual(expect.arrayContaining([...points]));
  expect(status).toMatchObject({ activeRegion: lab.source.name });
  const isEnded = ({ metadata }: KubeObject) => metadata.name === EXECUTION;
  expect((await declared()).find(isEnded)).toEqual(before.find(isEnded));
});

it('a scenario that has failed over stays in the recovery region, and its old source is not captured', async () => {
  const log = async () => (await running?.log()) ?? '';
  const isFailedOver = (status: Fields): boolean =>
    conditionIn(status, 'Replicated')?.reason === 'FailedOver';
  const before = await untilScenario(lab, { log }, FAILED_OVER, 'reconciled as FailedOver', isFailedOver);

  expect(before).toMatchObject({ activeRegion: lab.recovery.name, phase: 'FailedOver' });
  expect(pointsIn(before)).toHaveLength(4);
});

it('helm uninstall removes the operator and its RBAC, and keeps custom resources and stored data', async () => {
  const manifest = await helmOn(lab.objective, ['get', 'manifest', RELEASE]);
  const before = (await declared()).map(identityOf);

  await helmOn(lab.objective, ['uninstall', RELEASE, '--wait']);
  // The Pod is terminated only after its roles have been deleted.
  await running?.end();
  running = undefined;

  const found = ['get', '-f', '-', '--ignore-not-found', '-o', 'jsonpath={.items[*].metadata.name}'];
  const left = await lab.objective.kubectl(found, { input: manifest });
  expect(left.split(' ').toSorted()).toEqual(DEFINITIONS);
  expect((await declared()).map(identityOf)).toEqual(before);
  const kept = await listed(lab.objective, 'pvc,secrets', '-n', RELEASE);
  const secrets = [lab.recovery, lab.source].map(({ name }) => `${name}-kubeconfig`);
  expect(kept.map(({ metadata }) => metadata.name)).toEqual([CLAIM, KEY_SECRET.name, ...secrets]);
  expect(await readdir(join(storeDir, MANIFESTS))).toEqual(
    expect.arrayContaining((await pointsNow()).map((name) => `${name}.json`)),
  );
});

it('a new installation adopts the remaining objects and resumes protection', async () => {
  const points = await pointsNow();
  await apply(lab.source, [settings('changed meanwhile')]);
  await helmOn(lab.objective, ['install', RELEASE, CHART, '--wait', '--set', `store.existingClaim=${CLAIM}`]);
  running = await runRelease(lab, storeDir);

  const status = await untilNewPoint(points);

  // The scenario is at its retention limit, so the oldest point was pruned.
  expect(pointsIn(status).slice(1)).toEqual(points.slice(0, -1));
});

it('the documented uninstall commands remove everything', async () => {
  const [inObjective = '', inRegion = ''] = await removals();

  await runShown(lab.objective, inObjective);
  await running?.end();
  running = undefined;
  await Promise.all([lab.source, lab.recovery].map((region) => runShown(region, inRegion)));

  const ours = ['clusterroles,clusterrolebindings', '-l', `app.kubernetes.io/instance=${RELEASE}`];
  for (const cluster of [lab.objective, lab.source, lab.recovery]) {
    expect(await listed(cluster, ...ours)).toEqual([]);
    for (const name of [RELEASE, 'antipode-data'])
      expect(await listed(cluster, 'namespaces', '--field-selector', `metadata.name=${name}`)).toEqual([]);
  }
  expect(await lab.objective.kubectl(['get', 'crd', '-o', 'name'])).not.toContain('antipode.dev');
});
