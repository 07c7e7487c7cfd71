import { expect, test } from 'vitest';
import { at } from '../../../api/fields.ts';
import { asNewReplica, testClone } from './clones.ts';
import { isFenceExempt, isPair, isReplica } from './cluster.ts';
import { clusterReferences, linkFields } from './manifests.ts';

const spec = {
  instances: 3,
  primaryUpdateStrategy: 'supervised',
  bootstrap: { initdb: { database: 'shop', owner: 'clerk', secret: { name: 'clerk' } } },
  backup: {
    barmanObjectStore: { destinationPath: 's3://wal', s3Credentials: { accessKeyId: { name: 'aws' } } },
  },
  managed: { roles: [{ name: 'audit', passwordSecret: { name: 'audit' } }], services: { additional: [] } },
  serviceAccountTemplate: { metadata: { annotations: { 'eks.amazonaws.com/role-arn': 'x' } } },
};
const cluster = {
  apiVersion: 'postgresql.cnpg.io/v1',
  kind: 'Cluster',
  metadata: { namespace: 'shop', name: 'orders' },
  spec,
};
const linked = (self: string, peer: string) => ({
  ...cluster,
  spec: {
    ...spec,
    ...linkFields(cluster, { self, peer, primary: 'west', peerAddress: 'db.example.com:6432' }),
  },
});
const replica = asNewReplica(linked('north', 'west'), 'orders-north-0');

test('a new replica pairs with its primary, keeps the password, and has an archive of its own', () => {
  expect([isReplica(linked('west', 'north')), isReplica(replica), isFenceExempt(replica)]).toEqual([
    false,
    true,
    true,
  ]);
  expect(isPair(linked('west', 'north'), replica)).toBe(true);
  expect(at(replica, 'spec', 'bootstrap')).toEqual({
    pg_basebackup: { source: 'antipode-west', ...spec.bootstrap.initdb },
  });
  expect(at(replica, 'spec', 'backup', 'barmanObjectStore', 'serverName')).toBe('orders-north-0');
});

test('a replica gets the Secrets of its owner, its roles and its archive', () => {
  expect(clusterReferences(cluster).map(({ name }) => name)).toEqual(
    expect.arrayContaining(['clerk', 'audit', 'aws']),
  );
});

test('the clone of a DR test has nothing that reaches production', () => {
  expect(JSON.stringify(testClone(replica, 'drill'))).not.toMatch(
    /supervised|s3:|role-arn|services|db\.example\.com|fence-exempt/,
  );
});

const used = { name: 'used' };
test.for([
  { env: [{ valueFrom: { secretKeyRef: used } }] },
  { env: [{ valueFrom: { configMapKeyRef: used } }] },
  { envFrom: [{ secretRef: used }] },
  { envFrom: [{ configMapRef: used }] },
  { projectedVolumeTemplate: { sources: [{ secret: used }] } },
  { projectedVolumeTemplate: { sources: [{ configMap: used }] } },
  { backup: { barmanObjectStore: { endpointCA: used } } },
  { postgresql: { ldap: { bindSearchAuth: { bindPassword: used } } } },
  { monitoring: { customQueriesSecret: [used] } },
])('a replica gets what %j names', (fields) => {
  expect(clusterReferences({ ...cluster, spec: fields }).map(({ name }) => name)).toContain('used');
});
