/** Tests storage that the regions do not share: Auto excludes the data, and SnapshotHandle fails the capture. */
import { afterAll, beforeAll, expect, test } from 'vitest';
import { ADD_ON_TIMEOUT_MS } from '../../../hack/harness/add-on.ts';
import { waitFor } from '../../../hack/harness/wait.ts';
import { getLab } from '../lab.ts';
import {
  capture,
  claims,
  namesCreatedFor,
  scenarioOf,
  specOf,
  type VolumesWorld,
  verifiedPoint,
  volumesWorld,
} from './support.ts';

let world: VolumesWorld;
beforeAll(async () => {
  world = await volumesWorld(await getLab(), { backend: 'separate' });
}, ADD_ON_TIMEOUT_MS);
afterAll(() => world?.end());

test('Auto excludes a PVC whose snapshot the recovery region cannot read, lists the rejected methods, and deletes the snapshot', async () => {
  const namespace = await world.namespace();
  const claim = `PersistentVolumeClaim/${namespace}/db`;
  await claims(world, namespace, ['db']);

  const { manifest } = await verifiedPoint(world, specOf(world, namespace));

  expect(manifest.volumesWithoutData).toEqual([claim]);
  expect(manifest.volumes).toEqual([
    { claim, strategy: 'Exclude', reason: expect.any(String), volume: expect.any(Object) },
  ]);
  const reason = manifest.volumes?.[0]?.reason ?? '';
  expect(reason).toContain(`${world.lab.recovery.name} cannot read snapshots from ${world.lab.source.name}`);
  expect(reason).toContain('can not find snapshot');
  expect(reason).toContain('no VolSync');
  expect(reason).toContain('no data mover');
  await waitFor({ what: 'the trial snapshot to be deleted', seconds: 120 }, async () => {
    const left = await namesCreatedFor(world.lab.source, 'volumesnapshots', scenarioOf(namespace));
    return left.length === 0 ? true : undefined;
  });
});

test('requesting SnapshotHandle fails with the PVC, the unavailable method and the fix', async () => {
  const namespace = await world.namespace();
  await claims(world, namespace, ['db']);

  const result = await capture(
    world,
    world.engine,
    specOf(world, namespace, { volumes: { strategy: 'SnapshotHandle' } }),
  );

  expect(result.kind).toBe('incomplete');
  const [message = ''] = result.kind === 'incomplete' ? result.messages : [];
  expect(message).toContain(`PersistentVolumeClaim/${namespace}/db`);
  expect(message).toContain('requests SnapshotHandle, which is unavailable');
  expect(message).toContain('choose another strategy');
  expect(await namesCreatedFor(world.lab.recovery, 'volumesnapshotcontents', scenarioOf(namespace))).toEqual(
    [],
  );
});
