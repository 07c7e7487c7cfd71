import { expect, test } from 'vitest';
import { objectKey } from '../../../api/object.ts';
import { discardedData } from './dry-run.ts';

test.each([
  ['yes', 3, ['DiscardsRestoredData']],
  ['TRUE', 2, ['DiscardsRestoredData']],
  ['no', 3, []],
  ['yes', 1, []],
])('etcd with ETCD_DISASTER_RECOVERY=%s and %i members has the findings %j', (value, replicas, reasons) => {
  const containers = [{ name: 'etcd', env: [{ name: 'ETCD_DISASTER_RECOVERY', value }] }];
  const etcd = {
    apiVersion: 'apps/v1',
    kind: 'StatefulSet',
    metadata: { namespace: 'shop', name: 'etcd' },
    spec: { replicas, template: { spec: { containers } } },
  };
  const point = { manifest: { objects: [{ key: objectKey(etcd) }] }, object: () => etcd };

  expect(discardedData({ point }).map(({ reason }) => reason)).toEqual(reasons);
});

test.each([
  [{ bootstrapFrom: { backupRef: { name: 'migration' } } }, ['DiscardsRestoredData']],
  [{ replication: { replica: { bootstrapFrom: { physicalBackupTemplateRef: { name: 'new' } } } } }, []],
  [{}, []],
])('a MariaDB with the spec %j has the findings %j', (spec, reasons) => {
  const metadata = { namespace: 'shop', name: 'db' };
  const database = { apiVersion: 'k8s.mariadb.com/v1alpha1', kind: 'MariaDB', metadata, spec };
  const point = { manifest: { objects: [{ key: objectKey(database) }] }, object: () => database };

  expect(discardedData({ point }).map(({ reason }) => reason)).toEqual(reasons);
});
