/** Tests the SnapshotHandle method: taking, verifying, restoring and deleting snapshots that both regions can read. */
import { readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { afterAll, afterEach, beforeAll, expect, test } from 'vitest';
import { ADD_ON_TIMEOUT_MS } from '../../../hack/harness/add-on.ts';
import { aClaim, applyTo, untilBound } from '../../../hack/harness/csi-claims.ts';
import { STORAGE_CLASS_WFFC } from '../../../hack/harness/csi-objects.ts';
import { waitFor } from '../../../hack/harness/wait.ts';
import { lossOf } from '../../../hack/harness/writer-rows.ts';
import { CHECK_NAMESPACE } from '../../../src/domain/objects/own-names.ts';
import { quiet } from '../connect.ts';
import { getLab } from '../lab.ts';
import { expectMethodContract } from './contract.ts';
import {
  aPod,
  claims,
  handlesOf,
  namesCreatedFor,
  pruneTo,
  restore,
  restoredRows,
  scenarioOf,
  signal,
  snapshotsInBackend,
  specOf,
  untilDataState,
  type VolumesWorld,
  verifiedPoint,
  volumesWorld,
} from './support.ts';

const keyOf = (namespace: string, name: string) => `PersistentVolumeClaim/${namespace}/${name}`;

let world: VolumesWorld;
beforeAll(async () => {
  world = await volumesWorld(await getLab(), { backend: 'shared' });
}, ADD_ON_TIMEOUT_MS);
afterEach(() => {
  world.csi.source.setFaults({});
  world.csi.recovery.setFaults({});
});
afterAll(() => world?.end());

test('verifying the first recovery point runs a sample restore and cleans it up', async () => {
  const metadata = { name: CHECK_NAMESPACE };
  await applyTo(world.lab.recovery, [{ apiVersion: 'v1', kind: 'Namespace', metadata }]);
  const namespace = await world.namespace();
  await claims(world, namespace, ['db']);
  const logged: unknown[] = [];
  const log = { ...quiet, info: (...line: readonly unknown[]) => void logged.push(line) };
  const engine = world.anotherEngine(undefined, log);

  const { manifest } = await verifiedPoint({ ...world, engine }, specOf(world, namespace));

  const filled = { point: manifest.name, claim: keyOf(namespace, 'db'), cluster: world.recovery.name };
  expect(logged).toContainEqual([filled, 'sample restore succeeded; its volume was deleted']);
  await waitFor({ what: 'the sample restore to be cleaned up', seconds: 120, every: 200 }, async () => {
    const kinds = ['persistentvolumeclaims', 'volumesnapshots', 'volumesnapshotcontents'];
    const left = await Promise.all(
      kinds.map((kind) => namesCreatedFor(world.lab.recovery, kind, scenarioOf(namespace))),
    );
    return left.flat().length === 0 ? true : undefined;
  });
});

test('a restore contains every row that is older than the recovery point, byte for byte', async () => {
  const namespace = await world.namespace();
  const scenario = scenarioOf(namespace);
  const [path = ''] = await claims(world, namespace, ['db']);
  const writer = await world.write(path);
  await writer.reached(50);

  const { manifest } = await verifiedPoint(world, specOf(world, namespace));
  const { point, outcomes } = await restore(world, manifest.name, scenario);
  await untilDataState(world, point, keyOf(namespace, 'db'), 'proven');
  await writer.stop();

  expect(manifest.volumes).toMatchObject([
    {
      strategy: 'SnapshotHandle',
      reason: expect.stringContaining('reads snapshots of csi.lab.antipode.dev'),
    },
  ]);
  expect(manifest.volumesWithoutData).toEqual([]);
  expect(outcomes.filter(({ kind }) => kind !== 'applied')).toEqual([]);
  const found = await restoredRows(world, namespace, 'db');
  const instant = Date.parse(manifest.capturedAt);
  const older = writer.acknowledged.filter(({ acknowledgedAt }) => acknowledgedAt < instant);
  expect(older.length).toBeGreaterThanOrEqual(50);
  expect(found).toMatchObject({ corrupt: [], firstMissing: undefined });
  expect(lossOf(older, found)).toEqual({ rows: 0, milliseconds: 0, differs: false });
  // The timestamp measures the data loss: it is the time of the snapshot, to the millisecond.
  expect(found.lastRowAt).toBeLessThanOrEqual(instant + 1);
  await waitFor({ what: 'the imported snapshots to be deleted', seconds: 120 }, async () => {
    const left = [
      ...(await namesCreatedFor(world.lab.recovery, 'volumesnapshots', scenario)),
      ...(await namesCreatedFor(world.lab.recovery, 'volumesnapshotcontents', scenario)),
    ];
    if (left.length > 0) throw new Error(left.join());
    return true;
  });
  // Deleting the imports has not deleted the snapshot from the storage.
  expect(await snapshotsInBackend(world)).toContain(handlesOf({ manifest, digest: '' })[0]);
});

test('a PVC that was deleted in the active region is restored there with its data', async () => {
  const namespace = await world.namespace();
  const key = keyOf(namespace, 'db');
  const [path = ''] = await claims(world, namespace, ['db']);
  await writeFile(join(path, 'orders'), 'of before');
  const { manifest } = await verifiedPoint(world, specOf(world, namespace));
  await world.lab.source.kubectl(['-n', namespace, 'delete', 'pvc', 'db', '--timeout=60s']);

  const point = await world.engine.open(manifest.name, signal);
  const options = { conflicts: 'Report' as const, overwrites: new Set([key]) };
  const scenario = scenarioOf(namespace);
  const outcomes = await world.engine.restore(point, [key], scenario, world.source, options, signal);

  expect(outcomes).toMatchObject([{ kind: 'applied' }]);
  await untilDataState({ ...world, recovery: world.source }, point, key, 'proven');
  const restored = await world.csi.source.volumePath(namespace, 'db');
  expect(await readFile(join(restored, 'orders'), 'utf8')).toBe('of before');
  // The recovery point keeps its snapshot for later restores.
  expect(await snapshotsInBackend(world)).toContain(handlesOf({ manifest, digest: '' })[0]);
  expect(await namesCreatedFor(world.lab.source, 'volumesnapshots', scenario)).toHaveLength(1);
});

test('an empty PVC with our label does not count as restored, although it is Bound', async () => {
  const namespace = await world.namespace();
  const scenario = scenarioOf(namespace);
  await claims(world, namespace, ['db']);
  const { manifest } = await verifiedPoint(world, specOf(world, namespace));
  await applyTo(world.lab.recovery, [
    { apiVersion: 'v1', kind: 'Namespace', metadata: { name: namespace } },
    aClaim({ namespace, name: 'db' }),
  ]);
  const label = `antipode.dev/scenario=${scenario.namespace}.${scenario.name}`;
  await world.lab.recovery.kubectl(['-n', namespace, 'label', 'pvc/db', label]);
  await untilBound(world.lab.recovery, { namespace, name: 'db' });

  const { point, outcomes } = await restore(world, manifest.name, scenario);

  expect(outcomes.find(({ kind }) => kind !== 'applied')).toMatchObject({ kind: 'refused' });
  const evidence = await world.engine.verifyVolumes(point, [keyOf(namespace, 'db')], world.recovery, signal);
  expect(evidence.get(keyOf(namespace, 'db'))).toMatchObject({
    kind: 'refuted',
    message: expect.stringContaining("was not restored from this recovery point's snapshot"),
  });
});

test('if a snapshot is deleted during the restore, the PVC never counts as restored and the error is reported', async () => {
  const namespace = await world.namespace();
  await claims(world, namespace, ['db']);
  const { manifest } = await verifiedPoint(world, specOf(world, namespace));
  world.csi.recovery.setFaults({ deleteWhileRestoring: true });

  const { point } = await restore(world, manifest.name, scenarioOf(namespace));

  await waitFor({ what: 'the loss of the snapshot to be reported', seconds: 120 }, async () => {
    const evidence = await world.engine.verifyVolumes(
      point,
      [keyOf(namespace, 'db')],
      world.recovery,
      signal,
    );
    const found = evidence.get(keyOf(namespace, 'db'));
    expect(found?.kind).toBe('pending');
    return found?.kind === 'pending' && /deleted while|no snapshot/.test(found.message) ? true : undefined;
  });
  await expect(world.csi.recovery.volumePath(namespace, 'db')).rejects.toThrow('is not bound');
});

test('an older recovery point restores intact rows after corruption has been replicated', async () => {
  const namespace = await world.namespace();
  const spec = specOf(world, namespace);
  const [path = ''] = await claims(world, namespace, ['db']);
  const writer = await world.write(path);
  await writer.reached(20);
  const sound = await verifiedPoint(world, spec);
  await writer.stop();
  await writeFile(join(path, 'rows.csv'), 'nonsense\n');
  const damaged = await verifiedPoint(world, spec);

  const { point } = await restore(world, sound.manifest.name, scenarioOf(namespace));
  await untilDataState(world, point, keyOf(namespace, 'db'), 'proven');

  expect(damaged.manifest.name).not.toBe(sound.manifest.name);
  const found = await restoredRows(world, namespace, 'db');
  expect(found).toMatchObject({ corrupt: [], firstMissing: undefined });
  expect(found.rows).toBeGreaterThanOrEqual(20);
});

test('a WaitForFirstConsumer PVC does not block the restore, and gets its data once a Pod uses it', async () => {
  const namespace = await world.namespace();
  await applyTo(world.lab.source, [
    aClaim({ namespace, name: 'db' }, { storageClass: STORAGE_CLASS_WFFC }),
    aPod(namespace, 'db', ['db']),
  ]);
  await untilBound(world.lab.source, { namespace, name: 'db' });
  const writer = await world.write(await world.csi.source.volumePath(namespace, 'db'));
  await writer.reached(20);
  const { manifest } = await verifiedPoint(world, specOf(world, namespace));
  const point = await world.engine.open(manifest.name, signal);
  const units = point.manifest.units.flatMap(({ objects }) => objects);
  const [pods, others] = [
    units.filter((key) => key.startsWith('Pod/')),
    units.filter((key) => !key.startsWith('Pod/')),
  ];
  const put = (keys: readonly string[]) =>
    world.engine.restore(point, keys, scenarioOf(namespace), world.recovery, { conflicts: 'Report' }, signal);

  await put(others);
  await untilDataState(world, point, keyOf(namespace, 'db'), 'waits-for-pod');
  await waitFor({ what: 'the Pod to be admitted', seconds: 120 }, async () => {
    const outcomes = await put(pods);
    return outcomes.every(({ kind }) => kind === 'applied') ? outcomes : undefined;
  });
  await untilDataState(world, point, keyOf(namespace, 'db'), 'proven');

  expect((await restoredRows(world, namespace, 'db')).rows).toBeGreaterThanOrEqual(20);
});

test('snapshots survive the deletion of their source namespace, until their recovery point is pruned', async () => {
  const namespace = await world.namespace();
  await claims(world, namespace, ['db']);
  const point = await verifiedPoint(world, specOf(world, namespace));
  const [handle = ''] = handlesOf(point);

  await world.lab.source.kubectl(['delete', 'namespace', namespace, '--timeout=120s']);
  expect(await snapshotsInBackend(world)).toContain(handle);
  const { point: opened } = await restore(world, point.manifest.name, scenarioOf(namespace));
  await untilDataState(world, opened, keyOf(namespace, 'db'), 'proven');

  await applyTo(world.lab.source, [{ apiVersion: 'v1', kind: 'Namespace', metadata: { name: namespace } }]);
  await claims(world, namespace, ['db']);
  const next = await verifiedPoint(world, specOf(world, namespace));
  await pruneTo(world, namespace, 1);
  await untilGone(world, [handle]);
  expect(await snapshotsInBackend(world)).toContain(handlesOf(next)[0]);
});

test('the next prune deletes the snapshots of a killed capture, and no others', async () => {
  const namespace = await world.namespace();
  await claims(world, namespace, ['db']);
  const point = await verifiedPoint(world, specOf(world, namespace));
  const before = await namesCreatedFor(world.lab.source, 'volumesnapshots', scenarioOf(namespace));
  const killed = new AbortController();
  // The snapshot never becomes ready, so the capture is still running when it is killed.
  world.csi.source.setFaults({ readyAfter: 'never' });
  const capturing = world
    .anotherEngine()
    .capture(scenarioOf(namespace), specOf(world, namespace), world, killed.signal);
  const orphan = await waitFor({ what: 'a second snapshot', seconds: 120 }, async () =>
    (await namesCreatedFor(world.lab.source, 'volumesnapshots', scenarioOf(namespace))).find(
      (name) => !before.includes(name),
    ),
  );
  killed.abort(new Error('killed'));
  await expect(capturing).rejects.toThrow(/./);
  world.csi.source.setFaults({});

  await pruneTo(world, namespace, 5);

  await waitFor({ what: `${orphan} to be deleted`, seconds: 120 }, async () => {
    const left = await namesCreatedFor(world.lab.source, 'volumesnapshots', scenarioOf(namespace));
    return left.includes(orphan) ? undefined : left;
  });
  expect(await snapshotsInBackend(world)).toContain(handlesOf(point)[0]);
});

async function untilGone(volumes: VolumesWorld, handles: readonly string[]): Promise<void> {
  await waitFor({ what: `${handles.join()} to be deleted from the storage`, seconds: 120 }, async () => {
    const there = await snapshotsInBackend(volumes);
    return handles.some((handle) => there.has(handle)) ? undefined : true;
  });
}

test('the snapshots of a deleted scenario can be removed manually by label', async () => {
  const namespace = await world.namespace();
  await claims(world, namespace, ['db']);
  const [handle = ''] = handlesOf(await verifiedPoint(world, specOf(world, namespace)));
  expect(await snapshotsInBackend(world)).toContain(handle);
  const kubectl = (args: readonly string[]) => world.lab.source.kubectl(args);
  const selector = `antipode.dev/scenario=dr.${namespace},antipode.dev/volume-purpose=point`;

  // These are the commands in docs/design/storage-format.md.
  const listed = await kubectl(['get', 'volumesnapshotcontents', '-l', selector, '-o', 'name']);
  const contents = listed.split(/\s+/).filter((name) => name !== '');
  const patch = ['--type=merge', '-p', '{"spec":{"deletionPolicy":"Delete"}}'];
  for (const content of contents) await kubectl(['patch', ...patch, content]);
  await kubectl(['delete', 'volumesnapshots', '-A', '-l', selector]);
  await kubectl(['delete', 'volumesnapshotcontents', '-l', selector]);

  expect(contents).toHaveLength(1);
  await waitFor({ what: 'its snapshot to be deleted', seconds: 120, every: 200 }, async () =>
    (await snapshotsInBackend(world)).has(handle) ? undefined : true,
  );
});

test('it meets the contract of replication methods', async () => {
  await expectMethodContract('SnapshotHandle', { ...world, spec: specOf(world, await world.namespace()) });
});
