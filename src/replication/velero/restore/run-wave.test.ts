import { expect, test } from 'vitest';
import { manifestOf } from '../../../../test/support/execution/manifest.ts';
import { manualClock } from '../../../../test/support/manual-clock.ts';
import { memoryCluster } from '../../../../test/support/memory-cluster.ts';
import { anObject } from '../../../../test/support/objects.ts';
import { silent } from '../../../../test/support/silent-log.ts';
import { directoryStore } from '../../../../test/support/store/directory-store.ts';
import { objectKey } from '../../../api/object.ts';
import { type Millis } from '../../../domain/base/time.ts';
import { API_VERSION, ownerLabels, waveName } from '../settings.ts';
import { runWave } from './run-wave.ts';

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
  const deps = { store: directoryStore('/unused'), clock, log: silent, settings, busy: new Set<string>() };

  const result = await runWave(
    [objectKey(object)],
    { point, scenario, target: cluster },
    deps,
    new AbortController().signal,
  );

  expect(result).toMatchObject({ kind: 'unfinished', message: expect.stringContaining(name) });
  expect(JSON.stringify(result).includes(`delete restores.velero.io ${name}`)).toBe(isAdvised);
});
