import { expect, test } from 'vitest';
import { drExecutionSpec } from '../../api/v1alpha1/dr-execution.ts';
import type { PointVolume } from '../objects/point-format/point.ts';
import { pendingStep } from '../records/journal/step-kinds.ts';
import { mayUndo, type PutBackFacts, whyNotPutBack } from './put-back.ts';

const claimWith = (mode: string) => ({
  apiVersion: 'v1',
  kind: 'PersistentVolumeClaim',
  metadata: { namespace: 'shop', name: 'data' },
  spec: { accessModes: [mode] },
});
const podOf = (image: string, mountPath: string, subPath?: string) => ({
  apiVersion: 'v1',
  kind: 'Pod',
  metadata: { namespace: 'shop', name: 'app-0' },
  spec: {
    containers: [{ name: 'app', image, volumeMounts: [{ name: 'data', mountPath, subPath }] }],
    volumes: [{ name: 'data', persistentVolumeClaim: { claimName: 'data' } }],
  },
});
const named = (name: string, pod: ReturnType<typeof podOf>) => ({
  ...pod,
  metadata: { ...pod.metadata, name },
});
const copy: PointVolume = { claim: 'PersistentVolumeClaim/shop/data', strategy: 'Mover', reason: '' };
const sqlite = {
  profile: 'sqlite',
  pod: 'app-0',
  container: 'app',
  mounts: ['/srv'],
  paths: ['/srv/db/app.db'],
};
const withSqlite = { copy: { ...copy, databases: [sqlite] } };

const problemOf = (path: string, more: Partial<PutBackFacts> = {}) =>
  whyNotPutBack({
    path,
    claim: claimWith('ReadWriteOnce'),
    users: [podOf('wiki', '/srv', 'site')],
    copy,
    databases: undefined,
    scenario: 'shop -n dr',
    point: 'p',
    ...more,
  });

test.each(['/', '/site', '/site/db/app.db', '/site/db/app.db-wal'])(
  '%s has files of the database',
  (path) => {
    expect(problemOf(path, withSqlite)).toContain('kubectl dr open-database shop -n dr shop/data --point p');
  },
);

test("busy folders are put back, unlike a database's overlay", () => {
  const overlaid = (overlay: object) => ({
    copy: { ...copy, restic: { overlay: { paths: ['site/uploads'], ...overlay } } } as PointVolume,
  });

  expect(problemOf('/site', overlaid({ isBusy: true }))).toBeUndefined();
  expect(problemOf('/site', overlaid({}))).toContain('files of a database');
});

test('a path that the snapshot of the other files omits is refused', () => {
  const shared = { copy: { ...copy, restic: { otherFiles: { omitted: ['site/db'] } } } as PointVolume };

  expect(problemOf('/site/uploads', shared)).toBeUndefined();
  expect(problemOf('/site', shared)).toContain('files of a database');
});

test.each(['/site/uploads', '/site/db/app.db.txt', '/db/app.db'])(
  '%s beside a database is put back',
  (path) => {
    expect(problemOf(path, withSqlite)).toBeUndefined();
  },
);

test('a database whose Pod is gone may have any path', () => {
  expect(problemOf('/site/uploads', { ...withSqlite, users: [] })).toContain('--in-place');
});

test('a server that the point does not record is recognised by its Pod', () => {
  expect(problemOf('/base', { users: [podOf('postgres', '/var/lib/postgresql/data')] })).toContain(
    '--in-place',
  );
});

test('a server without a profile is recognised beside a recorded database', () => {
  const users = [podOf('wiki', '/srv', 'site'), named('search-0', podOf('qdrant', '/qdrant/storage', 'q'))];

  expect(problemOf('/q/collections', { ...withSqlite, users })).toContain('--in-place');
  expect(problemOf('/site/uploads', { ...withSqlite, users })).toBeUndefined();
});

test.each(['/a/db/app.db', '/b/db/app.db'])('%s belongs to one of two Pods that are alike', (path) => {
  const users = [podOf('wiki', '/srv', 'a'), named('app-1', podOf('wiki', '/srv', 'b'))];
  const databases = [sqlite, { ...sqlite, pod: 'app-1' }];

  expect(problemOf(path, { users, copy: { ...copy, databases } })).toContain('--in-place');
});

test('a recorded server leaves the rest of its mount free', () => {
  const users = [podOf('postgres', '/var/lib/postgresql/data')];
  const databases = [{ ...sqlite, profile: 'postgresql', paths: ['/var/lib/postgresql/data/pgdata'] }];

  expect(problemOf('/dumps', { users, copy: { ...copy, databases } })).toBeUndefined();
});

test('a server whose Pod has turned the profiles off is still a database', () => {
  const pod = podOf('redis', '/data');
  const annotations = { 'antipode.dev/database-profiles': 'false' };
  const users = [{ ...pod, metadata: { ...pod.metadata, annotations } }];

  expect(problemOf('/dump.rdb', { users })).toContain('--in-place');
  expect(problemOf('/dump.rdb', { users: [pod], databases: { enabled: false } })).toContain('--in-place');
});

test('an undo returns files only to the PVC, path and scenario that they were taken from', () => {
  const spec = drExecutionSpec.parse({
    scenario: 'shop',
    kind: 'Restore',
    objects: [copy.claim],
    path: '/a',
  });
  const step = { ...pendingStep('PutBack', copy.claim), attempts: 1, startedAt: '2027-01-01T00:00:00Z' };
  const earlier = { name: 'first', spec, status: { steps: [{ ...step, phase: 'Succeeded' as const }] } };
  const other = 'PersistentVolumeClaim/moved/data';

  expect(mayUndo(spec, copy.claim, earlier)).toBe(true);
  expect(mayUndo(spec, other, earlier)).toBe(true);
  expect(mayUndo({ ...spec, objects: [other] }, other, earlier)).toBe(false);
  expect(mayUndo({ ...spec, path: '/' }, copy.claim, earlier)).toBe(false);
  expect(mayUndo({ ...spec, scenario: 'wiki' }, copy.claim, earlier)).toBe(false);
});

test('a volume that the mover cannot write to is refused', () => {
  expect(problemOf('/a', { claim: claimWith('ReadOnlyMany') })).toContain('read-only');
  expect(problemOf('/a', { claim: claimWith('ReadWriteOncePod') })).toContain('Stop that Pod');
  expect(problemOf('/a', { claim: claimWith('ReadWriteOncePod'), users: [] })).toBeUndefined();
});

test.each([
  ...['/', '/a', '/.env', '/a/..b', '/...', '/a b/c'].map((path) => [path, true] as const),
  ...['', 'a', '/..', '/a/../b', '/a/.', '/a/', '//a'].map((path) => [path, false] as const),
])('spec.path %j is valid: %s', (path, isValid) => {
  expect(drExecutionSpec.safeParse({ scenario: 'shop', kind: 'Restore', path }).success).toBe(isValid);
});
