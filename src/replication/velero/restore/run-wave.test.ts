import { gzipSync } from 'node:zlib';
import { afterEach, beforeEach, expect, test } from 'vitest';
import { manifestOf } from '../../../../test/support/execution/manifest.ts';
import { manualClock } from '../../../../test/support/manual-clock.ts';
import { memoryCluster } from '../../../../test/support/memory-cluster.ts';
import { anObject } from '../../../../test/support/objects.ts';
import { silent } from '../../../../test/support/silent-log.ts';
import { directoryStore } from '../../../../test/support/store/directory-store.ts';
import { type VeleroWorld, veleroWorld } from '../../../../test/support/velero/world.ts';
import { objectKey } from '../../../api/object.ts';
import type { Millis } from '../../../domain/base/time.ts';
import { unlimitedMemory } from '../../../system/memory/size-limits.ts';
import type { ApplyOutcome } from '../../apply-outcome.ts';
import { createManifestCache } from '../../points/list.ts';
import { API_VERSION, ownerLabels, restoreFile, waveName } from '../settings.ts';
import type { End } from '../stage.ts';
import { withWarnings } from './restore.ts';
import { readRestoreOutcome, runWave } from './run-wave.ts';

test.each([
  ['earlier', true],
  ['wanted', false],
])('the wait for a Restore of the %s point advises deleting it: %s', async (from, isAdvised) => {
  const scenario = { namespace: 'dr', name: 'shop', uid: 'uid-1' };
  const settings = {
    namespace: 'velero',
    storageLocation: 'default',
    bucket: 'dr',
    prefix: 'velero',
    sourceRegion: 'west',
    recoveryRegion: 'north',
  };
  const object = anObject('ConfigMap', 'shop/settings');
  const name = waveName(from, [objectKey(object)]);
  const { cluster, put } = memoryCluster('north', {
    '': ['Namespace', 'ConfigMap'],
    'velero.io': ['Restore', 'BackupStorageLocation'],
  });
  put(
    anObject('Namespace', 'shop'),
    anObject('BackupStorageLocation', 'velero/default', {
      apiVersion: API_VERSION,
      spec: { objectStorage: { bucket: 'dr', prefix: 'velero' } },
    }),
    anObject('Restore', `velero/${name}`, {
      apiVersion: API_VERSION,
      metadata: { labels: ownerLabels(scenario, 'Wave') },
      status: { phase: 'Finalizing' },
    }),
  );
  const point = {
    manifest: { ...manifestOf({ units: [] }), name: 'wanted' },
    digest: '',
    object: () => object,
  };
  const manual = manualClock();
  const clock = { ...manual, sleep: (time: Millis) => manual.advance(time) };
  const deps = {
    store: directoryStore('/unused'),
    clock,
    log: silent,
    settings,
    busy: new Set<string>(),
    clusters: { region: () => ({ kind: 'available' as const, cluster }) },
    memory: unlimitedMemory(),
    objective: undefined,
    manifests: createManifestCache(),
  };

  const result = await runWave(
    [objectKey(object)],
    { point, scenario, target: cluster },
    deps,
    new AbortController().signal,
  );

  expect(result).toMatchObject({ kind: 'unfinished', message: expect.stringContaining(name) });
  expect(JSON.stringify(result).includes(`delete restores.velero.io ${name}`)).toBe(isAdvised);
});

const { signal } = new AbortController();
const WEB = 'Deployment.apps/shop/web';
let world: VeleroWorld;
beforeEach(async () => {
  world = await veleroWorld();
});
afterEach(() => world.remove());

async function ended(stage: End, files: Readonly<Record<string, object | string>>) {
  const { store } = world;
  for (const [file, content] of Object.entries(files)) {
    const text = typeof content === 'string' ? content : JSON.stringify(content);
    await store.put(restoreFile('r', file), gzipSync(text), signal);
  }
  return readRestoreOutcome('r', [WEB], stage, { store, log: silent }, signal);
}

const log = 'time="2026-01-02T03:04:05Z" level=error msg="no such bucket"\n';
const list = (action: string) => ({ 'apps/v1/Deployment': [`shop/web(${action})`] });

test('a failed restore is reported for each object, with the last errors in its log', async () => {
  const { failed } = await ended({ kind: 'failed', reason: 'cannot read the backup' }, { 'logs.gz': log });

  expect(failed.get(WEB)).toBe(
    'Velero restore r failed: cannot read the backup; last errors in its log: no such bucket',
  );
});

test('an object that failed without a message is reported with the errors in the log', async () => {
  const files = { 'logs.gz': log, 'resource-list.json.gz': list('failed') };

  const { failed } = await ended({ kind: 'partially-failed' }, files);

  expect(failed.get(WEB)).toBe(
    'Velero could not restore it: no reason given; last errors in its log: no such bucket',
  );
});

test('warnings and errors without an object are reported, except for objects that already exist', async () => {
  const namespaces = {
    shop: [
      'error restoring deployments.apps/shop/web: odd',
      'could not restore, ConfigMap "settings" already exists. Warning: the in-cluster version is different',
    ],
  };
  const results = { warnings: { namespaces }, errors: { velero: ['a hook was not run'] } };
  const files = { 'results.gz': results, 'resource-list.json.gz': list('created') };

  const { failed, warnings } = await ended({ kind: 'completed' }, files);

  expect(failed.size).toBe(0);
  expect(warnings.map(({ text }) => text)).toEqual([
    'a hook was not run',
    'error restoring deployments.apps/shop/web: odd',
  ]);
});

test('a warning is attached to its object, or to the first object if it names none', () => {
  const applied = (name: string, note?: string): ApplyOutcome => ({
    kind: 'applied',
    object: anObject('ConfigMap', `shop/${name}`),
    ...(note === undefined ? {} : { note }),
  });
  const complaint = (name: string | undefined, text: string) => ({
    resource: undefined,
    namespace: name === undefined ? undefined : 'shop',
    name,
    text,
  });

  const noted = withWarnings(
    [applied('a', 'its owner is not there'), applied('b'), applied('c')],
    [complaint('b', 'odd'), complaint(undefined, 'slow')],
  );

  expect(noted.map((one) => (one.kind === 'applied' ? one.note : one.kind))).toEqual([
    'its owner is not there; Velero warns: slow',
    'Velero warns: odd',
    undefined,
  ]);
});
