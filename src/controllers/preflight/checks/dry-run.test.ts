import { expect, test } from 'vitest';
import { objectKey } from '../../../api/object.ts';
import { discardedData, discardedInSwap } from './dry-run.ts';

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
  ['yes', ['etcd', 'etcd', 'etcd'], ['StatefulSet/shop/etcd']],
  ['yes', ['etcd', 'other'], []],
  ['no', ['etcd', 'etcd', 'etcd'], []],
])(
  'a restore in place with ETCD_DISASTER_RECOVERY=%s that stops Pods of %j is refused for %j',
  (value, owners, refused) => {
    const pods = owners.map((name, index) => ({
      apiVersion: 'v1',
      kind: 'Pod',
      metadata: {
        namespace: 'shop',
        name: `${name}-${index}`,
        ownerReferences: [{ apiVersion: 'apps/v1', kind: 'StatefulSet', name, uid: name, controller: true }],
      },
      spec: { containers: [{ name: 'etcd', env: [{ name: 'ETCD_DISASTER_RECOVERY', value }] }] },
    }));

    expect(discardedInSwap({ pods }).map(({ object }) => object)).toEqual(refused);
  },
);

const bootstrapped = { bootstrapFrom: { backupRef: { name: 'migration' } } };
const flux = { labels: { 'kustomize.toolkit.fluxcd.io/name': 'shop' } };

test.each([
  [bootstrapped, flux, ['DiscardsRestoredData']],
  [bootstrapped, { annotations: { 'argocd.argoproj.io/tracking-id': 'shop:x' } }, ['DiscardsRestoredData']],
  [bootstrapped, { annotations: { 'meta.helm.sh/release-name': 'shop' } }, []],
  [bootstrapped, {}, []],
  [{ replication: { replica: { bootstrapFrom: { physicalBackupTemplateRef: { name: 'new' } } } } }, flux, []],
  [{}, flux, []],
])('a MariaDB with the spec %j and the marks %j has the findings %j', (spec, marks, reasons) => {
  const metadata = { namespace: 'shop', name: 'db', ...marks };
  const database = { apiVersion: 'k8s.mariadb.com/v1alpha1', kind: 'MariaDB', metadata, spec };
  const point = { manifest: { objects: [{ key: objectKey(database) }] }, object: () => database };

  expect(discardedData({ point }).map(({ reason }) => reason)).toEqual(reasons);
});
