/** Driver properties and excluded paths, with the real CSI sidecars and restic. The tests build on each other. */
import { mkdirSync, readdirSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { ADD_ON_TIMEOUT_MS, addOnPrograms } from '../../../hack/harness/add-on.ts';
import { ensureCsi, type LabCsi } from '../../../hack/harness/csi.ts';
import { aClaim } from '../../../hack/harness/csi-claims.ts';
import { CSI_DRIVER } from '../../../hack/harness/csi-objects.ts';
import { waitFor } from '../../../hack/harness/wait.ts';
import type { Lab } from '../../../hack/lab/types.ts';
import { textAt } from '../../../src/api/fields.ts';
import { RECOVERY_POINT_ANNOTATION } from '../../../src/api/ownership.ts';
import { getLab } from '../lab.ts';
import { objectsIn } from '../moves/support.ts';
import { apply, conditionIn } from '../support/antipode.ts';
import { anApp, type MoverWorld, moverWorld, pathOf, volumeIn } from './support.ts';

const APP = 'drivers';
const CLONE_CLASS = 'retained-clones';
const EXCLUDED = ['cache', 'logs/debug', '[a]*', '$HOME\\'];
const KEPT = ['a1', 'data/cache'];
let lab: Lab;
let csi: LabCsi;
let world: MoverWorld;

/** An edit applies from the next scheduled capture, so the RPO is short. */
const protect = (driver: object, more: object = {}) =>
  world.protect(
    { strategy: 'Mover', drivers: [{ name: CSI_DRIVER, ...driver }], ...more },
    { objectives: { rpo: '30s', rto: '10m' } },
  );
const untilSnapshots = (count: number) =>
  waitFor(
    { what: `${count} snapshots`, seconds: 60 },
    async () => (await objectsIn(lab.source, 'volumesnapshots', [APP])).length === count || undefined,
  );

beforeAll(async () => {
  lab = await getLab();
  await addOnPrograms(['restic']);
  world = await moverWorld(lab, APP, ['bothWays=true']);
  csi = await ensureCsi(lab, { backend: 'separate', listsSnapshots: true });
  await apply(lab.source, [
    {
      apiVersion: 'storage.k8s.io/v1',
      kind: 'StorageClass',
      metadata: { name: CLONE_CLASS },
      provisioner: CSI_DRIVER,
      reclaimPolicy: 'Retain',
    },
    aClaim({ namespace: APP, name: 'db' }),
    anApp(APP, 'app', ['db']),
  ]);
  const root = await pathOf(lab.source, APP, 'db');
  for (const path of [...EXCLUDED, ...KEPT]) {
    mkdirSync(dirname(join(root, path)), { recursive: true });
    writeFileSync(join(root, path), path);
  }
  await lab.source.kubectl(['-n', APP, 'rollout', 'status', 'deployment/app']);
}, ADD_ON_TIMEOUT_MS);
afterAll(async () => {
  csi?.source.setFaults({});
  await world?.end();
  await lab.source.kubectl(['delete', '--ignore-not-found', 'storageclass', CLONE_CLASS]);
});

test('a clone in another class may take longer than snapshotTimeout, and its snapshot is not kept', async () => {
  csi.source.setFaults({ slow: { calls: ['CreateVolume'], milliseconds: 18_000 } });
  await protect({ clone: 'ReadOnly', cloneStorageClass: CLONE_CLASS }, { snapshotTimeout: '12s' });
  const clone = await waitFor({ what: 'a clone', seconds: 60 }, async () =>
    (await objectsIn(lab.source, 'pvc', ['antipode-data'])).find(
      (pvc) => textAt(pvc, 'spec', 'storageClassName') === CLONE_CLASS,
    ),
  );
  // The provisioner's own timeout may be shorter than the delay, so the fault must end for it to succeed.
  await waitFor(
    { what: 'snapshotTimeout to pass', seconds: 60 },
    async () => Date.now() - Date.parse(clone.metadata.creationTimestamp ?? '') > 18_000 || undefined,
  );
  csi.source.setFaults({});
  const status = await world.until('a copy', (now) => volumeIn(now, 'db')?.prefill?.state === 'Ready');

  expect(clone).toMatchObject({ spec: { accessModes: ['ReadOnlyMany'] } });
  expect(status.recoveryPoints?.map(({ name }) => name)).toContain(
    clone.metadata.annotations?.[RECOVERY_POINT_ANNOTATION],
  );
  expect(volumeIn(status, 'db')).toMatchObject({ consistency: 'Crash', snapshotDriver: CSI_DRIVER });
  await untilSnapshots(0);
});

test('without atomic snapshots the copy is live, and lost owners are announced', async () => {
  await protect({ atomicSnapshots: false, setsOwners: false });
  const status = await world.until('a live copy', (now) => volumeIn(now, 'db')?.consistency === 'None');

  expect(volumeIn(status, 'db')?.snapshotDriver).toBeUndefined();
  expect(conditionIn(status, 'VolumeDataProtected')?.reason).toBe('LiveCopyNotAllowed');
  expect(status.graph?.warnings).toContainEqual(expect.stringContaining('owners'));
});

test('the API server rejects a path outside the volume', async () => {
  const mover = { exclude: [{ claim: `${APP}/db`, paths: ['../x'] }] };
  const patch = JSON.stringify({ spec: { replication: { volumes: { mover } } } });

  await expect(
    lab.objective.kubectl(['-n', world.key.namespace, 'patch', 'drs', APP, '--type=merge', '-p', patch]),
  ).rejects.toThrow('from the top of the volume');
});

test('a switchover needs no snapshot, and omits exactly the excluded paths', async () => {
  await protect({ keepSnapshot: true }, { mover: { exclude: [{ claim: `${APP}/*`, paths: EXCLUDED }] } });
  const status = await world.until('exclusions', (now) => volumeIn(now, 'db')?.excludedPaths !== undefined);
  await untilSnapshots(1);
  csi.source.setFaults({ error: { calls: ['CreateSnapshot'], code: 'INTERNAL', message: 'not now' } });

  const { phase, report } = await world.execute('move', { kind: 'Switchover' });

  expect(volumeIn(status, 'db')?.excludedPaths).toEqual(EXCLUDED);
  expect(phase).toBe('Succeeded');
  expect(report?.warnings).toContainEqual(expect.stringContaining('logs/debug'));
  expect(
    readdirSync(await pathOf(lab.recovery, APP, 'db'), { recursive: true, encoding: 'utf8' }).toSorted(),
  ).toEqual([...KEPT, 'data', 'logs'].toSorted());
});
