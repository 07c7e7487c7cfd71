import { afterEach, beforeEach, describe, expect, test, vi } from 'vitest';
import { anObject } from '../../../../test/support/objects.ts';
import { nativeEngine } from '../../../../test/support/services.ts';
import { silent } from '../../../../test/support/silent-log.ts';
import { shop, specWith, type VeleroWorld, veleroWorld } from '../../../../test/support/velero/world.ts';
import type { DRScenarioSpec } from '../../../api/v1alpha1/dr-scenario.ts';
import { instant, minutes } from '../../../domain/base/time.ts';
import { mayDelete } from '../../../domain/executions/deletion/may-delete.ts';
import { KubeError, type KubeErrorCode } from '../../../system/kube/errors.ts';
import { OversizedFileError } from '../../../system/store/limits.ts';
import { backupKey, manifestKey } from '../../points/layout.ts';
import { erasePoint } from '../../points/publish.ts';

let world: VeleroWorld;
beforeEach(async () => {
  world = await veleroWorld();
});
afterEach(() => world.remove());

async function captured(spec?: DRScenarioSpec) {
  const result = await world.capture(spec);
  if (result.kind !== 'captured') throw new Error(JSON.stringify(result));
  return result.point.manifest;
}

const backups = () => world.source.objects.filter(({ kind }) => kind === 'Backup').length;

describe('a source API whose discovery fails', () => {
  const failed = [{ group: 'shop.test', version: 'v1', message: 'its server does not answer' }];

  test('stops the capture before a backup is requested, if an earlier point has one of its kinds', async () => {
    const earlier = await captured();
    expect(earlier.objects.map(({ key }) => key)).toContain('Widget.shop.test/shop/gadget');
    world.source.failed = failed;

    const refused = world.capture();

    await expect(refused).rejects.toMatchObject({ name: 'KubeError', code: 'Unavailable' });
    await expect(refused).rejects.toThrow(/cannot list Widget\.shop\.test.*resources\.excludeKinds/s);
    expect(backups()).toBe(1);
  });

  test('is a warning if no earlier point has its kinds', async () => {
    world.source.failed = failed;

    const { warnings } = await captured();

    expect(warnings).toEqual([expect.stringContaining('shop.test/v1')]);
  });

  test('does not stop the capture if its kinds are excluded', async () => {
    await captured();
    world.source.failed = failed;

    const without = specWith({}, { excludeKinds: ['Widget.shop.test'] });

    expect((await captured(without)).objects.map(({ key }) => key)).toContain('ConfigMap/shop/settings');
  });
});

describe('a recovery region', () => {
  const refuseAll = (code: KubeErrorCode) => {
    const error = new KubeError(code, `eu-north: ${code}`, { cluster: 'eu-north' });
    world.recovery.refusal = { error };
  };

  test.each<KubeErrorCode>(['Unreachable', 'Unavailable', 'UntrustedCertificate'])(
    'that is unreachable (%s) adds a warning and does not block the capture',
    async (code) => {
      refuseAll(code);

      const { warnings } = await captured();

      expect(warnings).toEqual([
        `cannot check that Velero in eu-north can restore this point: eu-north: ${code}`,
      ]);
    },
  );

  test('that denies access to Velero stops the capture, because the point could not be restored', async () => {
    refuseAll('Forbidden');

    await expect(world.capture()).rejects.toMatchObject({ code: 'Forbidden', cluster: 'eu-north' });
    expect(backups()).toBe(0);
  });

  test('that is reachable receives a copy of the Backup object', async () => {
    await captured();

    expect(world.recovery.objects).toContainEqual(
      expect.objectContaining({ kind: 'Backup', status: { phase: 'Completed' } }),
    );
  });
});

describe('explicit volume settings', () => {
  const pvc = anObject('PersistentVolumeClaim', 'shop/data', { spec: { volumeName: 'pv-1' } });
  const byName = specWith({ volumes: { strategy: 'SnapshotHandle' } });

  test('fail the capture, naming the PVC, if Velero took no snapshot', async () => {
    world.source.objects.push(pvc);

    expect(await world.capture(byName)).toEqual({
      kind: 'incomplete',
      messages: [
        expect.stringMatching(
          /^PersistentVolumeClaim\/shop\/data was not copied with the configured strategy SnapshotHandle: Velero took no snapshot/,
        ),
      ],
    });
  });

  test('do not apply to an unbound PVC', async () => {
    world.source.objects.push({ ...pvc, spec: {} });

    expect((await captured(byName)).volumesWithoutData).toEqual(['PersistentVolumeClaim/shop/data']);
  });

  test('pass the snapshot class and its driver to Velero', async () => {
    const driver = 'ebs.csi.example.com';
    const fast = { apiVersion: 'snapshot.storage.k8s.io/v1', driver };
    world.source.objects.push(anObject('VolumeSnapshotClass', 'fast', fast));

    await captured(specWith({ volumes: { snapshotClass: 'fast' } }));

    const backup = world.source.objects.find(({ kind }) => kind === 'Backup');
    expect(backup?.metadata.annotations).toMatchObject({
      [`velero.io/csi-volumesnapshot-class_${driver}`]: 'fast',
    });
  });

  test('report a missing snapshot class before a backup is requested', async () => {
    expect(await world.capture(specWith({ volumes: { snapshotClass: 'fast' } }))).toEqual({
      kind: 'incomplete',
      messages: [expect.stringContaining('eu-west has no VolumeSnapshotClass fast')],
    });
    expect(backups()).toBe(0);
  });
});

describe('volume data that is in the newest point', () => {
  const name = 'PersistentVolumeClaim/shop/data';
  const pvc = anObject('PersistentVolumeClaim', 'shop/data', { spec: { volumeName: 'pv-1' } });
  const entry = { pvcNamespace: 'shop', pvcName: 'data' };
  const csiSnapshotInfo = { snapshotHandle: 'snap-1', driver: 'csi.example.com', vscName: 'vsc-1' };
  /** Sets Velero's volume info for the PVC. Without `info` there is no entry. */
  const setVolumeInfo = (info?: object) => {
    const infos = info === undefined ? [] : [{ ...entry, ...info }];
    world.source.files = { 'volumeinfo.json.gz': JSON.stringify(infos) };
  };

  beforeEach(async () => {
    world.source.objects.push(pvc);
    setVolumeInfo({ csiSnapshotInfo });
    const { volumes } = await captured();
    if (volumes?.[0]?.strategy !== 'SnapshotHandle') throw new Error('the first point is to have the data');
    await world.clock.advance(minutes(5));
  });

  test.each([
    ['no longer reports it', () => setVolumeInfo(), /took no snapshot.*EnableCSI/],
    [
      'skips it by a resource policy',
      () => setVolumeInfo({ skipped: true, skippedReason: 'by policy' }),
      /by policy/,
    ],
  ])('fails the capture if Velero %s', async (_, begin, reason) => {
    begin();

    const result = await world.capture();

    expect(result).toEqual({ kind: 'incomplete', messages: [expect.stringMatching(reason)] });
    expect(result).toEqual({
      kind: 'incomplete',
      messages: [expect.stringMatching(new RegExp(`^${name}: .*strategy: Exclude`))],
    });
    expect(await world.engine().list(shop, new AbortController().signal)).toHaveLength(1);
  });

  test('is omitted once the user excludes all volume data, and from then on', async () => {
    setVolumeInfo();

    expect((await captured(specWith({ volumes: { strategy: 'Exclude' } }))).volumesWithoutData).toEqual([
      name,
    ]);
    await world.clock.advance(minutes(5));
    expect((await captured()).volumesWithoutData).toEqual([name]);
  });

  test('is not required for a recreated PVC that is still unbound', async () => {
    setVolumeInfo();
    world.source.objects.splice(world.source.objects.indexOf(pvc), 1, { ...pvc, spec: {} });

    expect((await captured()).volumesWithoutData).toEqual([name]);
  });

  test('is not required for a different recovery region, which never had it', async () => {
    setVolumeInfo();

    const south = { ...specWith(), recovery: { region: 'eu-south' } };

    expect((await captured(south)).volumesWithoutData).toEqual([name]);
  });
});

describe('an unsuccessful backup', () => {
  const logOf = (...messages: readonly string[]) =>
    messages.map((msg) => `time="2026-01-02T03:04:05Z" level=error msg="${msg}"\n`).join('');

  test("is reported with Velero's reason and the last errors in its log", async () => {
    world.source.status = { phase: 'Failed', failureReason: 'error uploading the backup' };
    world.source.files = { 'logs.gz': logOf('no space left in the bucket') };

    expect(await world.capture()).toEqual({
      kind: 'incomplete',
      messages: [
        expect.stringMatching(
          /failed: error uploading the backup; last errors in its log: no space left in the bucket$/,
        ),
      ],
    });
  });

  test('that contains the whole point is published, with a warning about the errors', async () => {
    const errors = {
      namespaces: { other: [' resource: /secrets name: /key message: /Error backing up item'] },
    };
    world.source.status = { phase: 'PartiallyFailed', errors: 7 };
    world.source.files = { 'results.gz': JSON.stringify({ errors }) };

    const { warnings } = await captured();

    expect(warnings).toEqual([
      expect.stringMatching(
        /is PartiallyFailed with 7 errors; the recovery point is complete: Error backing up item$/,
      ),
    ]);
  });

  test('that is incomplete is reported with what is missing and the other errors in its log', async () => {
    const pvc = anObject('PersistentVolumeClaim', 'shop/data', { spec: { volumeName: 'pv-1' } });
    world.source.objects.push(pvc);
    const failed = { pvcNamespace: 'shop', pvcName: 'data', result: 'failed' };
    world.source.status = { phase: 'PartiallyFailed', errors: 1 };
    world.source.files = {
      'volumeinfo.json.gz': JSON.stringify([failed]),
      'logs.gz': logOf('no snapshot class for driver x'),
    };

    expect(await world.capture()).toEqual({
      kind: 'incomplete',
      messages: [
        'PersistentVolumeClaim/shop/data: Velero failed to copy its data; last errors in its log: no snapshot class for driver x',
      ],
    });
  });
});

test('a point captured after the clock was set back counts as the newer one', async () => {
  const ahead = minutes(30);
  world.clock.setWall(instant(world.clock.now() + ahead));
  const first = await captured();
  world.clock.setWall(instant(world.clock.now() - ahead));

  const second = await captured();

  expect([first.sequence, second.sequence]).toEqual([1, 2]);
  const { signal } = new AbortController();
  const points = await world.engine().list(shop, signal);
  expect(points.map(({ name }) => name)).toEqual([second.name, first.name]);
});

test('a backup requested after the clock was set back is resumed instead of requesting another', async () => {
  const ahead = minutes(30);
  world.clock.setWall(instant(world.clock.now() + ahead));
  await captured();
  world.clock.setWall(instant(world.clock.now() - ahead));
  const { name } = await captured();
  // Simulates an operator that exited before publishing the point.
  const { signal } = new AbortController();
  await world.store.remove(manifestKey(name), signal);
  const { objects } = world.source;
  for (const [index, object] of objects.entries()) {
    const creationTimestamp = new Date(Date.UTC(2027, 0, 15, 8, index)).toISOString();
    objects[index] = { ...object, metadata: { ...object.metadata, creationTimestamp } };
  }

  expect((await captured()).name).toBe(name);
  expect(backups()).toBe(2);
});

describe('the capture of a fenced source', () => {
  const { signal } = new AbortController();
  const fenced = () => ({ source: world.source.cluster, recovery: undefined, isSourceFenced: true });

  test('does not resume a backup that started while the application was writing', async () => {
    const { name } = await captured();
    await world.store.remove(manifestKey(name), signal);
    world.source.objects.push(anObject('ConfigMap', 'shop/last-write'));

    const result = await world.engine().capture(shop, specWith(), fenced(), signal);

    const objects = expect.arrayContaining([expect.objectContaining({ key: 'ConfigMap/shop/last-write' })]);
    expect(result).toMatchObject({ kind: 'captured', point: { manifest: { objects } } });
    expect(await world.store.get(manifestKey(name), signal)).toBeUndefined();
  });

  test.each(['velero', 'native'])('needs no Pods for its hooks with the %s engine', async (name) => {
    const hook = { name: 'flush', when: 'BeforeCapture', namespace: 'shop', podSelector: { app: 'db' } };
    const spec = specWith({ engine: name, hooks: [{ ...hook, command: ['sync'] }] });
    const engine = name === 'velero' ? world.engine() : nativeEngine({ ...world, log: silent });

    expect(await engine.capture(shop, spec, fenced(), signal)).toMatchObject({ kind: 'captured' });
  });
});

describe('a source that changes during the capture', () => {
  const { signal } = new AbortController();
  const regions = () => ({ source: world.source.cluster, recovery: undefined });

  test.each([
    ['velero', { deletionTimestamp: '2026-03-01T12:00:00Z' }],
    ['native', { deletionTimestamp: '2026-03-01T12:00:00Z' }],
    ['native', { uid: 'recreated' }],
  ])('gets no point from the %s engine if its namespace now has %j', async (name, change) => {
    const engine = name === 'velero' ? world.engine() : nativeEngine({ ...world, log: silent });
    const beforePublish = async () => {
      const { objects } = world.source;
      for (const [index, object] of objects.entries())
        if (object.kind === 'Namespace')
          objects[index] = { ...object, metadata: { ...object.metadata, ...change } };
    };

    const result = await engine.capture(
      shop,
      specWith({ engine: name }),
      { ...regions(), beforePublish },
      signal,
    );

    expect(result).toEqual({ kind: 'incomplete', messages: [expect.stringContaining('namespace shop')] });
    expect(await engine.list(shop, signal)).toEqual([]);
  });

  test('has its backup discarded if a PVC swap has started', async () => {
    const error = new Error('swapping');
    const swapping = { ...regions(), beforePublish: () => Promise.reject(error) };

    await expect(world.engine().capture(shop, specWith(), swapping, signal)).rejects.toBe(error);

    expect(await world.engine().list(shop, signal)).toEqual([]);
    expect(world.source.objects.map(({ kind }) => kind)).toContain('DeleteBackupRequest');
  });

  test('gets a new backup after a restore, instead of the interrupted one', async () => {
    await world.store.remove(manifestKey((await captured()).name), signal);
    world.source.objects.push(anObject('ConfigMap', 'shop/restored'));

    const result = await world
      .engine()
      .capture(shop, specWith(), { ...regions(), isRequested: true }, signal);

    const objects = expect.arrayContaining([expect.objectContaining({ key: 'ConfigMap/shop/restored' })]);
    expect(result).toMatchObject({ kind: 'captured', point: { manifest: { objects } } });
  });
});

describe('an oversized file counts as damaged', () => {
  const { signal } = new AbortController();
  function enlarge(large: string): void {
    const get = world.store.get.bind(world.store);
    vi.spyOn(world.store, 'get').mockImplementation((key) =>
      key === large ? Promise.reject(new OversizedFileError(key)) : get(key, signal),
    );
  }

  test('so that a manifest does not stop later captures', async () => {
    const { name } = await captured();
    enlarge(manifestKey(name));

    expect((await captured()).name).not.toBe(name);
  });

  test("so that Velero's record does not stop the removal of its point", async () => {
    const { name } = await captured();
    enlarge(backupKey(name));

    const erasing = erasePoint(world.store, mayDelete(name, { kind: 'Scratch' }), signal);

    await expect(erasing).resolves.toBeUndefined();
  });
});
