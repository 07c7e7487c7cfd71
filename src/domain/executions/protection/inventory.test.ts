import { expect, it } from 'vitest';
import type { KubeObject } from '../../../api/object.ts';
import { volumes as volumesSchema } from '../../../api/v1alpha1/dr-scenario-volumes.ts';
import { describeUncopied, nameOfData } from '../../data/volumes/uncopied-data.ts';
import { onlyCopiesIn, reportedOutside, uncopiedDataOf } from './inventory.ts';

const PVC = { persistentVolumeClaim: { claimName: 'data' } };
const EMPTY = { emptyDir: {} };
const PG = '/var/lib/postgresql/data';

/** @param mounts the volume sources by their mount path */
function aPod(container: object, mounts: Readonly<Record<string, object>> = {}, owner?: string): KubeObject {
  const entries = Object.entries(mounts);
  const [apiVersion = '', kind = '', name = ''] = owner?.split(' ') ?? [];
  const ownerReferences = owner === undefined ? [] : [{ apiVersion, kind, name, uid: 'u', controller: true }];
  const volumeMounts = entries.map(([mountPath], index) => ({ name: `v${index}`, mountPath }));
  return {
    apiVersion: 'v1',
    kind: 'Pod',
    metadata: { namespace: 'shop', name: 'db', labels: { 'pod-template-hash': '5d8f' }, ownerReferences },
    spec: {
      containers: [{ name: 'main', volumeMounts, ...container }],
      volumes: entries.map(([, source], index) => ({ name: `v${index}`, ...source })),
    },
  };
}
const postgres = { image: 'postgres:17' };
const app = { image: 'shop:1' };
const settingsOf = (volumes: object) => ({ volumes: volumesSchema.parse(volumes) });

it.each<[string, KubeObject, string]>([
  ['an emptyDir', aPod(postgres, { [PG]: EMPTY }), 'EmptyDir'],
  ['a generic ephemeral volume', aPod(postgres, { [PG]: { ephemeral: {} } }), 'EmptyDir'],
  ['an emptyDir inside a PVC', aPod(postgres, { '/var/lib/postgresql': PVC, [PG]: EMPTY }), 'EmptyDir'],
  ['no volume', aPod({ image: 'redis:8' }), 'Container'],
  ['a PVC for backups only', aPod({ image: 'mysql:8', args: ['--port=1'] }, { '/backup': PVC }), 'Container'],
  [
    'PGDATA beside the PVC',
    aPod({ ...postgres, env: [{ name: 'PGDATA', value: '/x' }] }, { [PG]: PVC }),
    'Container',
  ],
  [
    'a renamed image',
    aPod({ ...app, command: ['sh', '-c', 'init; exec mongod --dbpath /d'] }, { '/d': EMPTY }),
    'EmptyDir',
  ],
  [
    'a start script',
    aPod({ image: 'redis', command: ['/start.sh'], ports: [{ containerPort: 6379 }] }),
    'Container',
  ],
  ['a host path', aPod(app, { '/files': { hostPath: { path: '/srv/files' } } }), 'HostPath'],
  ['a database in a system path', aPod(postgres, { [PG]: { hostPath: { path: '/tmp' } } }), 'HostPath'],
  ['an NFS share', aPod(app, { '/files': { nfs: { server: 'files', path: '/' } } }), 'InlineShare'],
  ['an inline CSI volume', aPod(app, { '/files': { csi: { driver: 'smb.csi.k8s.io' } } }), 'InlineShare'],
])('finds data with %s', (_, pod, kind) => {
  expect(uncopiedDataOf([pod])).toMatchObject([{ kind }]);
});

it.each<[string, KubeObject]>([
  ['a database on a PVC, with scratch space', aPod(postgres, { [PG]: PVC, '/tmp': EMPTY })],
  ['a PVC that the arguments name', aPod({ image: 'mysql', args: ['--datadir=/db/x'] }, { '/db': PVC })],
  [
    'a PVC that a configuration file may name',
    aPod({ image: 'mysql' }, { '/db': PVC, '/etc/mysql': { configMap: {} } }),
  ],
  ['a PVC at a path of the image', aPod({ image: 'samples/cassandra' }, { '/cassandra_data': PVC })],
  ['an emptyDir without a database', aPod(app, { '/data': EMPTY })],
  [
    'a client',
    aPod({ ...postgres, command: ['sh', '-c', 'until pg_isready -h postgres; do sleep 1; done'] }),
  ],
  ['an exporter', aPod({ image: 'postgres-exporter', env: [{ name: 'PGDATA' }] })],
  ['a proxy', aPod({ image: 'haproxy', ports: [{ containerPort: 6379 }] })],
  ['a Job', aPod(postgres, {}, 'batch/v1 Job dump')],
  ['a Redis that saves nothing', aPod({ image: 'redis', args: ['--save', '', '--appendonly', 'no'] })],
  ['a Sentinel', aPod({ image: 'redis', command: ['redis-server', '/etc/s.conf', '--sentinel'] })],
  [
    'a read-only host path',
    aPod(
      { volumeMounts: [{ name: 'v0', mountPath: '/x', readOnly: true }] },
      { '/x': { hostPath: { path: '/srv' } } },
    ),
  ],
  ['a socket', aPod(app, { '/s': { hostPath: { path: '/srv/agent', type: 'Socket' } } })],
  [
    'a node agent',
    aPod(
      app,
      { '/l': { hostPath: { path: '/var/log' } }, '/p': { hostPath: { path: '/var/lib/agent' } } },
      'apps/v1 DaemonSet agent',
    ),
  ],
  ['a secrets store', aPod(app, { '/s': { csi: { driver: 'secrets-store.csi.k8s.io' } } })],
])('is quiet about %s', (_, pod) => {
  expect(uncopiedDataOf([pod])).toEqual([]);
});

const env = (variables: Readonly<Record<string, string>>) =>
  Object.entries(variables).map(([name, value]) => ({ name, value }));
const shell = (script: string) => ({ command: ['/bin/sh', '-ce', script] });
const redisPort = { ports: [{ containerPort: 6379 }] };

it.each<[string, object, string]>([
  ['postgresql', { image: 'bitnami/postgresql:17' }, '/bitnami/postgresql'],
  ['postgresql', { image: 'postgres:18' }, '/var/lib/postgresql'],
  ['mysql', { image: 'bitnami/mariadb:11' }, '/bitnami/mariadb'],
  [
    'mongodb',
    { image: 'bitnami/mongodb:8', env: env({ MONGODB_REPLICA_SET_MODE: 'primary' }) },
    '/bitnami/mongodb',
  ],
  ['redis', { image: 'bitnami/valkey:8', ...shell('/scripts/start-primary.sh'), ...redisPort }, '/data'],
  [
    'redis',
    {
      image: 'redis',
      ...shell('if [ $N = 0 ]; then redis-server; else redis-server --replicaof r-0 6379; fi'),
    },
    '/data',
  ],
  ['etcd', { image: 'bitnami/etcd:3', env: env({ ETCD_DATA_DIR: '/bitnami/etcd/data' }) }, '/bitnami/etcd'],
  ['rabbitmq', { image: 'bitnami/rabbitmq:4' }, '/opt/bitnami/rabbitmq/.rabbitmq/mnesia'],
  [
    'elasticsearch',
    { image: 'docker.elastic.co/elasticsearch/elasticsearch:8', env: env({ 'node.roles': 'master,data,' }) },
    '/usr/share/elasticsearch/data',
  ],
  ['elasticsearch', { image: 'opensearchproject/opensearch:3' }, '/usr/share/opensearch/data'],
  [
    'minio',
    { image: 'quay.io/minio/minio', ...shell('/usr/bin/docker-entrypoint.sh minio server /export') },
    '/export',
  ],
  ['minio', { image: 'minio/minio', args: ['server', '/data'] }, '/data'],
  ['kafka', { image: 'bitnami/kafka:4' }, '/bitnami/kafka'],
  [
    'cockroachdb',
    { image: 'cockroachdb/cockroach', args: ['start-single-node'] },
    '/cockroach/cockroach-data',
  ],
  ['couchdb', { image: 'couchdb:3' }, '/opt/couchdb/data'],
  ['influxdb', { image: 'influxdb:2' }, '/var/lib/influxdb2'],
  ['neo4j', { image: 'neo4j:5' }, '/data'],
  ['qdrant', { image: 'qdrant/qdrant' }, '/qdrant/storage'],
  ['solr', { image: 'solr:9' }, '/var/solr'],
  ['zookeeper', { image: 'zookeeper:3.9' }, '/data'],
  ['clickhouse', { image: 'clickhouse/clickhouse-server' }, '/var/lib/clickhouse'],
  ['prometheus', { image: 'prom/prometheus', args: ['--storage.tsdb.path=/data'] }, '/data'],
])('finds %s only with persistence off (%#)', (database, container, path) => {
  expect(uncopiedDataOf([aPod(container, { [path]: PVC, '/tmp': EMPTY })])).toEqual([]);
  expect(onlyCopiesIn([aPod(container, { [path]: EMPTY })])).toMatchObject([{ kind: 'EmptyDir', database }]);
});

it.each<[string, object, string]>([
  [
    'an arbiter',
    { image: 'bitnami/mongodb', env: env({ MONGODB_REPLICA_SET_MODE: 'arbiter' }) },
    '/bitnami/mongodb',
  ],
  [
    'a router',
    {
      image: 'bitnami/mongodb-sharded',
      env: env({ MONGODB_SHARDING_MODE: 'mongos' }),
      ports: [{ containerPort: 27_017 }],
    },
    '/bitnami/mongodb',
  ],
  [
    'a Redis replica',
    {
      image: 'bitnami/redis',
      ...shell('/scripts/start-replica.sh'),
      env: env({ REDIS_REPLICATION_MODE: 'replica' }),
    },
    '/data',
  ],
  [
    'a read replica',
    { image: 'bitnami/postgresql', env: env({ POSTGRES_REPLICATION_MODE: 'slave' }) },
    '/bitnami/postgresql',
  ],
  [
    'a cache with a script',
    { image: 'redis', ...shell('exec redis-server \\\n --save "" \\\n --port 1') },
    '/data',
  ],
  ['a Redis client', { image: 'redis', ...shell('while true; do redis-cli -h cache ping; done') }, '/data'],
  [
    'a coordinating node',
    { image: 'bitnami/elasticsearch', env: env({ ELASTICSEARCH_NODE_ROLES: '' }) },
    '/bitnami/elasticsearch/data',
  ],
  ['Kafka Connect', { image: 'quay.io/strimzi/kafka', args: ['/opt/kafka/kafka_connect_run.sh'] }, '/tmp'],
  ['a Prometheus agent', { image: 'prom/prometheus', args: ['--agent'] }, '/prometheus'],
])('is quiet about the emptyDir of %s', (_, container, path) => {
  expect(uncopiedDataOf([aPod(container, { [path]: EMPTY })])).toEqual([]);
});

it('names a Pod after its workload, and the line that excludes its data', () => {
  const pod = aPod(postgres, { [PG]: EMPTY }, 'apps/v1 ReplicaSet pg-5d8f');
  const found = uncopiedDataOf([pod, pod]);

  expect(found).toEqual([
    { workload: 'Deployment.apps/shop/pg', volume: 'v0', kind: 'EmptyDir', database: 'postgresql' },
  ]);
  expect(found.map(nameOfData)).toEqual(['shop/pg/v0']);
  expect(describeUncopied(found)).toContain('{claim: shop/pg/v0, strategy: Exclude}');
});

it.each([
  ['shop/db/v0', 0],
  ['shop/*/v0', 0],
  ['shop/*', 0],
  ['shop/db*', 1],
  ['other/db/v0', 1],
])('with %s excluded, %i copies are at stake', (claim, count) => {
  const settings = settingsOf({ claims: [{ claim, strategy: 'Exclude' }] });
  expect(onlyCopiesIn([aPod(postgres, { [PG]: EMPTY })], settings)).toHaveLength(count);
});

it('accepts a share that both regions reach', () => {
  const pod = aPod(app, { '/files': { nfs: { server: 'files', path: '/' } } });
  expect(uncopiedDataOf([pod], settingsOf({ sharedStorage: ['files'] }))).toEqual([]);
});

it('loses nothing with a Pod that has not started, or whose data is on its node', () => {
  const pending = { ...aPod(postgres), status: { phase: 'Pending' } };
  expect(onlyCopiesIn([pending, aPod(postgres, { [PG]: { hostPath: { path: '/srv' } } })])).toEqual([]);
});

it('believes a server that reports a directory outside its PVC', () => {
  const pod = aPod(postgres, { '/var/lib/postgresql': PVC });
  const database = {
    profile: 'postgresql',
    pod: 'db',
    container: 'main',
    mounts: [],
    paths: [],
    isOutside: true as const,
  };
  const claim = 'PersistentVolumeClaim/shop/data';
  const known = reportedOutside([{ claim, strategy: 'Mover', reason: '', databases: [database] }], [pod]);

  expect(onlyCopiesIn([pod])).toEqual([]);
  expect(onlyCopiesIn([pod], { ...settingsOf({}), known })).toMatchObject([
    { volume: 'main', kind: 'Container' },
  ]);
});
