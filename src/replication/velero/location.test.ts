import { expect, test } from 'vitest';
import type { KubeObject } from '../../api/object.ts';
import { locationProblem } from './location.ts';
import type { VeleroSettings } from './settings.ts';

const settings: VeleroSettings = {
  namespace: 'velero',
  storageLocation: 'default',
  bucket: 'points',
  prefix: 'dr/velero',
  sourceRegion: 'eu-west',
  recoveryRegion: 'eu-north',
};

const location = (objectStorage: object, rest: object = {}): KubeObject => ({
  apiVersion: 'velero.io/v1',
  kind: 'BackupStorageLocation',
  metadata: { name: 'default', namespace: 'velero' },
  spec: { objectStorage, ...rest },
  status: { phase: 'Available' },
});

const problemOf = (object: KubeObject | undefined, use: 'read' | 'write' = 'write') =>
  locationProblem(object, settings, 'eu-west', use);

test("accepts a location with the store's bucket and prefix, ignoring surrounding slashes", () => {
  expect(problemOf(location({ bucket: 'points', prefix: 'dr/velero' }))).toBeUndefined();
  expect(problemOf(location({ bucket: 'points', prefix: '/dr/velero/' }))).toBeUndefined();
});

test('reports a missing location with the settings to create it', () => {
  const problem = problemOf(undefined);

  expect(problem?.message).toContain('velero/default in eu-west');
  expect(problem?.message).toContain('bucket points with prefix dr/velero');
});

test.each([
  [{ bucket: 'other', prefix: 'dr/velero' }, 'bucket other with prefix dr/velero'],
  [{ bucket: 'points' }, 'bucket points without prefix'],
])('reports a location on %o with the actual and the required bucket', (objectStorage, there) => {
  const problem = problemOf(location(objectStorage));

  expect(problem?.message).toContain(there);
  expect(problem?.message).toContain('bucket points with prefix dr/velero');
});

test('accepts a read-only location for restores but not for backups', () => {
  const readOnly = location({ bucket: 'points', prefix: 'dr/velero' }, { accessMode: 'ReadOnly' });

  expect(problemOf(readOnly, 'read')).toBeUndefined();
  expect(problemOf(readOnly)?.message).toContain('is ReadOnly');
});

test("reports an unavailable location with Velero's message", () => {
  const unreachable = {
    ...location({ bucket: 'points', prefix: 'dr/velero' }),
    status: { phase: 'Unavailable', message: 'connection refused' },
  };

  expect(problemOf(unreachable, 'read')?.message).toContain('connection refused');
});
