/** Tests slow, failing and lossy storage. A bad snapshot never yields a verified recovery point. */

import { afterAll, afterEach, beforeAll, expect, test } from 'vitest';
import { ADD_ON_TIMEOUT_MS } from '../../../hack/harness/add-on.ts';
import { waitFor } from '../../../hack/harness/wait.ts';
import type { Cluster } from '../../../src/system/kube/cluster.ts';
import { released } from '../../support/permit.ts';
import { getLab } from '../lab.ts';
import {
  capture,
  claims,
  handlesOf,
  namesCreatedFor,
  pruneTo,
  restore,
  scenarioOf,
  signal,
  snapshotsInBackend,
  specOf,
  untilDataState,
  type VolumesWorld,
  verifiedPoint,
  volumesWorld,
} from './support.ts';

/** A short timeout, within which a snapshot must be taken or the storage must report an error. */
const SHORT_TIMEOUT = { volumes: { snapshotTimeout: '15s' } };

let world: VolumesWorld;
beforeAll(async () => {
  world = await volumesWorld(await getLab(), { backend: 'shared' });
}, ADD_ON_TIMEOUT_MS);
afterEach(() => {
  world.csi.source.setFaults({});
  world.csi.recovery.setFaults({});
});
afterAll(() => world?.end());

test('a snapshot that never becomes ready fails the capture with the PVC name, is deleted, and leaves the earlier recovery point intact', async () => {
  const namespace = await world.namespace();
  await claims(world, namespace, ['db']);
  const earlier = await verifiedPoint(world, specOf(world, namespace));
  world.csi.source.setFaults({ readyAfter: 'never' });

  const volumes = { ...SHORT_TIMEOUT.volumes, firstSnapshotTimeout: '15s' };
  const result = await capture(world, world.engine, specOf(world, namespace, { volumes }));

  expect(result).toMatchObject({
    kind: 'incomplete',
    messages: [
      `PersistentVolumeClaim/${namespace}/db: its snapshot was taken, but is not ready to use after 15s`,
    ],
  });
  await untilOnly(namespace, earlier.manifest.name);
  const points = await world.engine.list(scenarioOf(namespace), signal);
  expect(points.map(({ name }) => name)).toEqual([earlier.manifest.name]);
});

test('a snapshot may need longer than snapshotTimeout to become ready, even if it is not the first', async () => {
  const namespace = await world.namespace();
  await claims(world, namespace, ['db']);
  await verifiedPoint(world, specOf(world, namespace));
  world.csi.source.setFaults({ readyAfter: 20_000 });

  const result = await capture(world, world.engine, specOf(world, namespace, SHORT_TIMEOUT));

  expect(result).toMatchObject({ kind: 'captured', point: { manifest: { volumesWithoutData: [] } } });
});

test('a PVC whose snapshot is refused keeps its last one, which outlives the point that took it', async () => {
  const namespace = await world.namespace();
  await claims(world, namespace, ['db', 'files']);
  const [spec, scenario] = [specOf(world, namespace), scenarioOf(namespace)];
  const earlier = await verifiedPoint(world, spec);
  const create: Cluster['create'] = (object, creating, options) => {
    const isRefused = object.kind === 'VolumeSnapshot' && object.metadata.name.startsWith('db');
    return world.source.create(isRefused ? { ...object, spec: {} } : object, creating, options);
  };

  const point = await verifiedPoint({ ...world, source: { ...world.source, create } }, spec);

  const [db, files] = handlesOf(earlier);
  expect(handlesOf(point)).toEqual([db, expect.toSatisfy((handle) => handle !== files)]);
  expect(await pruneTo(world, namespace, 1)).toEqual([]);
  await world.engine.remove(scenario, released(earlier.manifest.name), signal);
  await pruneTo(world, namespace, 1);
  const restored = await restore(world, point.manifest.name, scenario);
  await untilDataState(world, restored.point, `PersistentVolumeClaim/${namespace}/db`, 'proven');
  expect(await snapshotsInBackend(world)).toContain(db);
});

test('a storage error is reported verbatim', async () => {
  const namespace = await world.namespace();
  await claims(world, namespace, ['db']);
  const message = 'the pool is full';
  world.csi.source.setFaults({
    error: { calls: ['CreateSnapshot'], code: 'RESOURCE_EXHAUSTED', message },
  });

  const result = await capture(world, world.engine, specOf(world, namespace, SHORT_TIMEOUT));

  expect(result).toMatchObject({ kind: 'incomplete', messages: [expect.stringContaining(message)] });
  // The snapshot controller releases a requested snapshot only after the storage has responded.
  world.csi.source.setFaults({});
  await untilOnly(namespace, undefined);
});

test('a slow snapshot and its recovery point are dated by when the snapshot was taken', async () => {
  const namespace = await world.namespace();
  await claims(world, namespace, ['db']);
  world.csi.source.setFaults({ slow: { calls: ['CreateSnapshot'], milliseconds: 2500 } });

  const { manifest } = await verifiedPoint(world, specOf(world, namespace));

  expect(manifest.capturedAt).toBe(manifest.volumes?.[0]?.instant);
  expect(Date.parse(manifest.finishedAt) - Date.parse(manifest.capturedAt)).toBeGreaterThanOrEqual(2500);
});

test('verification reports a snapshot that is missing from the storage, with the PVC and the error', async () => {
  const namespace = await world.namespace();
  await claims(world, namespace, ['db']);
  const spec = specOf(world, namespace);
  const point = await verifiedPoint(world, spec);
  for (const handle of handlesOf(point)) world.csi.source.vanish(handle);

  const verified = await world.engine.verify(point, spec, world, signal);

  expect(verified).toEqual({
    kind: 'mismatch',
    differences: [
      expect.stringMatching(
        new RegExp(`^PersistentVolumeClaim/${namespace}/db: .* cannot read its snapshot: .*can not find`),
      ),
    ],
  });
});

test('a recovery point is verified only while the recovery region is reachable', async () => {
  const namespace = await world.namespace();
  await claims(world, namespace, ['db']);
  const spec = specOf(world, namespace);
  const point = await verifiedPoint(world, spec);
  const { source, recovery, engine } = world;

  const alone = await engine.verify(point, spec, { source, recovery: undefined }, signal);
  const both = await engine.verify(point, spec, { source, recovery }, signal);

  expect(alone).toMatchObject({
    kind: 'mismatch',
    differences: [expect.stringContaining('cannot be reached')],
  });
  expect(both).toMatchObject({ kind: 'verified' });
});

async function untilOnly(namespace: string, point: string | undefined): Promise<void> {
  await waitFor({ what: 'the snapshots of the failed capture to be deleted', seconds: 120 }, async () => {
    const left = await namesCreatedFor(world.lab.source, 'volumesnapshots', scenarioOf(namespace));
    const others = left.filter((name) => point === undefined || !name.includes(point));
    if (others.length > 0) throw new Error(others.join());
    return true;
  });
}
