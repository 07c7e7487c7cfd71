/** Tests that stock Velero restores Antipode's recovery points, and Antipode restores Velero's backups with data. */

import { readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { ADD_ON_TIMEOUT_MS } from '../../../hack/harness/add-on.ts';
import { ensureCsi, type LabCsi } from '../../../hack/harness/csi.ts';
import { aClaim, untilBound } from '../../../hack/harness/csi-claims.ts';
import { waitFor } from '../../../hack/harness/wait.ts';
import type { Lab, LabCluster } from '../../../hack/lab/types.ts';
import { exportPoint } from '../../../src/cli/emergency/export.ts';
import type { PointManifest } from '../../../src/domain/objects/point-format/point.ts';
import { importVeleroBackup } from '../../../src/replication/velero/backup/import.ts';
import { unlimitedMemory } from '../../../src/system/memory/size-limits.ts';
import { nativeEngine } from '../../support/services.ts';
import { directoryStore } from '../../support/store/directory-store.ts';
import { aKey, keyringOf, withKeyring, withoutKey } from '../../support/store/keyring.ts';
import { apply, clock, restoreAll, silent } from '../engine/support.ts';
import { getLab } from '../lab.ts';
import {
  application,
  enginesOn,
  phaseOf,
  removeApplication,
  scenarioNamed,
  specFor,
  veleroNames,
  veleroWorld,
  type World,
} from './support.ts';

/** Unique, because an attached lab keeps the objects of earlier runs. */
const RUN = Date.now().toString(36);
const [NATIVE, STOCK, EXPORTED] = [`native-${RUN}`, `stock-${RUN}`, `exported-${RUN}`];
const CLAIM = { namespace: STOCK, name: 'data' };
const CLAIM_KEY = `PersistentVolumeClaim/${STOCK}/data`;
const { signal } = new AbortController();
/** Velero checks for new backups every minute, and skips every second check. */
const SYNC_TIMEOUT_SECONDS = 400;

let lab: Lab;
let csi: LabCsi;
let world: World;
beforeAll(async () => {
  lab = await getLab();
  csi = await ensureCsi(lab, { backend: 'shared', progress: (line) => console.log(`lab: ${line}`) });
  await apply(
    lab.source,
    ...application(NATIVE),
    ...application(STOCK),
    ...application(EXPORTED),
    aClaim(CLAIM),
  );
  await untilBound(lab.source, CLAIM);
  world = await veleroWorld(lab, ['EnableCSI']);
}, ADD_ON_TIMEOUT_MS);
afterAll(async () => {
  for (const name of [NATIVE, STOCK, EXPORTED])
    await Promise.all([removeApplication(lab.source, name), removeApplication(lab.recovery, name)]);
});

/** Returns the keys of a recovery point's objects that are missing in a cluster. */
async function missingIn(cluster: LabCluster, { objects }: PointManifest): Promise<readonly string[]> {
  const missing: string[] = [];
  for (const { key } of objects) {
    const [kind = '', ...place] = key.split('/');
    const [namespace, name] = place.length === 2 ? place : [undefined, place[0]];
    const where = namespace === undefined ? [] : ['-n', namespace];
    const found = await cluster.kubectl([
      ...where,
      'get',
      kind,
      name ?? '',
      '--ignore-not-found',
      '-o',
      'name',
    ]);
    if (found === '') missing.push(key);
  }
  return missing;
}

const memory = unlimitedMemory();
/** An imported backup is unsigned. `engine-failover.test.ts` has the step that trusts one. */
const withoutSignatures = () => nativeEngine({ store: withoutKey(world.store), clock, log: silent });

/** Captures an encrypted point in another store, and exports it into Velero's bucket. */
async function exportedPoint(): Promise<PointManifest> {
  const store = withKeyring(directoryStore(join(lab.directory, EXPORTED)), keyringOf([await aKey()]));
  const engine = nativeEngine({ store, clock, log: silent });
  const result = await engine.capture(
    scenarioNamed(EXPORTED),
    specFor(world.velero, [EXPORTED]),
    world.regions,
    signal,
  );
  if (result.kind !== 'captured') throw new Error(JSON.stringify(result));
  const point = await engine.open(result.point.manifest.name, signal);
  await exportPoint(point, store, world.store, signal);
  return point.manifest;
}

test('stock Velero finds an exported recovery point, and restores all of it', {
  timeout: 900_000,
}, async () => {
  const manifest = await exportedPoint();
  expect(await missingIn(lab.recovery, manifest)).toHaveLength(manifest.objects.length);
  await waitFor({ what: 'Velero to find the point', seconds: SYNC_TIMEOUT_SECONDS, every: 1000 }, async () =>
    (await veleroNames(lab.recovery, 'backups')).includes(manifest.name) ? true : undefined,
  );
  await world.velero.recovery.cli(['restore', 'create', EXPORTED, '--from-backup', manifest.name, '--wait']);

  expect(await phaseOf(lab.recovery, 'restore', EXPORTED)).toBe('Completed');
  expect(await missingIn(lab.recovery, manifest)).toEqual([]);
  for (const name of ['db', 'web'])
    await lab.recovery.kubectl(['-n', EXPORTED, 'rollout', 'status', `deployment/${name}`, '--timeout=120s']);
});

test("the Velero engine's point is signed, and its archive stays readable by Velero", async () => {
  const [key, { regions, velero }] = [await aKey(), world];
  const { engine } = enginesOn(velero, withKeyring(world.store, keyringOf([key])), regions);
  const spec = specFor(velero, [NATIVE]);

  const result = await engine.capture(scenarioNamed(`signed-${RUN}`), spec, regions, signal);

  if (result.kind !== 'captured') throw new Error(JSON.stringify(result));
  expect([result.point.key, result.point.manifest.archive.encrypted]).toEqual([key.id, undefined]);
  expect(await engine.verify(result.point, spec, regions, signal)).toMatchObject({ kind: 'verified' });
});

test('the native engine restores a backup from velero backup create in dependency order, with its volume data', async () => {
  const { regions, store, velero } = world;
  const native = withoutSignatures();
  const rows = join(await csi.source.volumePath(STOCK, 'data'), 'rows');
  await writeFile(rows, 'before');
  const scenario = scenarioNamed(STOCK);
  const spec = specFor(velero, [STOCK]);
  await velero.source.cli(['backup', 'create', STOCK, '--include-namespaces', STOCK, '--wait']);
  await writeFile(rows, 'after');

  const imported = await importVeleroBackup({ store, clock, memory }, STOCK, scenario, spec, signal);
  if (imported.kind !== 'imported') throw new Error(JSON.stringify(imported));
  const point = await native.open(STOCK, signal);
  await restoreAll(native, point, scenario, regions.recovery, signal);

  const { manifest } = imported.point;
  expect(manifest.objects.map(({ key }) => key)).toEqual(
    expect.arrayContaining([
      `ClusterRole.rbac.authorization.k8s.io/${STOCK}-reader`,
      `ConfigMap/${STOCK}/settings`,
      `Deployment.apps/${STOCK}/web`,
      `Secret/${STOCK}/password`,
    ]),
  );
  expect(manifest.objects.filter(({ key }) => /^(Pod|ReplicaSet|Event)/.test(key))).toEqual([]);
  expect(await missingIn(lab.recovery, manifest)).toEqual([]);
  expect(manifest.edges).toContainEqual(expect.objectContaining({ from: `Deployment.apps/${STOCK}/web` }));
  await lab.recovery.kubectl(['-n', STOCK, 'rollout', 'status', 'deployment/web', '--timeout=120s']);
  expect(manifest.volumes).toEqual([
    expect.objectContaining({ claim: CLAIM_KEY, strategy: 'SnapshotHandle' }),
  ]);
  await waitFor({ what: 'the volume data to be verified', seconds: 120 }, async () => {
    const evidence = await native.verifyVolumes(point, [CLAIM_KEY], regions.recovery, signal);
    return evidence.get(CLAIM_KEY)?.kind === 'proven' ? true : undefined;
  });
  expect(await readFile(join(await csi.recovery.volumePath(STOCK, 'data'), 'rows'), 'utf8')).toBe('before');
});

test('importing a backup again gives the same recovery point, which is not subject to retention', async () => {
  const { store, velero } = world;
  const native = withoutSignatures();
  const scenario = scenarioNamed(STOCK);
  const spec = specFor(velero, [STOCK]);

  const again = await importVeleroBackup({ store, clock, memory }, STOCK, scenario, spec, signal);

  const { digest } = await native.open(STOCK, signal);
  expect(again).toMatchObject({ kind: 'imported', point: { digest } });
  expect(await native.list(scenario, signal)).toEqual([]);
});

test.each([
  ['it does not exist', `${STOCK}-none`, { kind: 'not-found' }],
  [
    'it belongs to another scenario',
    STOCK,
    { kind: 'unusable', message: expect.stringContaining('belongs to the scenario') },
  ],
])('a backup is not imported when %s', async (_, name, refusal) => {
  const { store, velero } = world;
  const other = scenarioNamed('another');

  const result = await importVeleroBackup(
    { store, clock, memory },
    name,
    other,
    specFor(velero, [STOCK]),
    signal,
  );

  expect(result).toMatchObject(refusal);
});
