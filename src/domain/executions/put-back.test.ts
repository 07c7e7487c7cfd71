import { expect, test } from 'vitest';
import { drExecutionSpec } from '../../api/v1alpha1/dr-execution.ts';
import type { PointVolume } from '../objects/point-format/point.ts';
import { type PutBackFacts, whyNotPutBack } from './put-back.ts';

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
