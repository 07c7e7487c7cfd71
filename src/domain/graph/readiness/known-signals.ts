/**
 * Lists the readiness signals of custom resources: the conditions and status fields that show that they are ready.
 * signals.ts and the generator of the reference page read these tables. Condition names and field paths are stored
 * in recovery points, so never rename them. A signal must appear only once the resource is serving and disappear
 * when it stops. A value that a smaller or freshly restored copy may never reach is not a signal.
 */

/** Conditions that by convention are true for a healthy resource of any kind. */
export const SIGNAL_CONDITIONS: readonly string[] = [
  'Ready',
  'Available',
  'Healthy',
  'Programmed',
  'Accepted',
  'Synced',
  'Established',
];

/** Readiness conditions that a well-known operator reports under its own names. */
export interface KindConditions {
  /** Kinds with their group, such as `Cluster.postgresql.cnpg.io`. */
  readonly kinds: readonly string[];
  readonly conditions: readonly string[];
}

export const KIND_CONDITIONS: readonly KindConditions[] = [
  // AllReplicasReady is also true with zero replicas. ClusterAvailable waits until one is serving.
  { kinds: ['RabbitmqCluster.rabbitmq.com'], conditions: ['AllReplicasReady', 'ClusterAvailable'] },
  { kinds: ['K8ssandraCluster.k8ssandra.io'], conditions: ['CassandraInitialized'] },
  { kinds: ['ZookeeperCluster.zookeeper.pravega.io'], conditions: ['PodsReady'] },
  { kinds: ['Infinispan.infinispan.org'], conditions: ['WellFormed'] },
];

/** A status field of a well-known kind that reports readiness without a condition. */
export interface SignalField {
  readonly kinds: readonly string[];
  /** Relative to `status`. The full path is the name of the signal that is stored in recovery points. */
  readonly path: readonly string[];
  /** Any of these values means ready. */
  readonly values: readonly string[];
}

export const SIGNAL_FIELDS: readonly SignalField[] = [
  // Databases
  { kinds: ['Cluster.postgresql.cnpg.io'], path: ['phase'], values: ['Cluster in healthy state'] },
  { kinds: ['postgresql.acid.zalan.do'], path: ['PostgresClusterStatus'], values: ['Running'] },
  {
    kinds: [
      'PerconaXtraDBCluster.pxc.percona.com',
      'PerconaServerMongoDB.psmdb.percona.com',
      'PerconaServerMySQL.ps.percona.com',
      'PerconaPGCluster.pgv2.percona.com',
    ],
    path: ['state'],
    values: ['ready'],
  },
  { kinds: ['InnoDBCluster.mysql.oracle.com'], path: ['cluster', 'status'], values: ['ONLINE'] },
  {
    kinds: ['MongoDBCommunity.mongodbcommunity.mongodb.com', 'MongoDB.mongodb.com'],
    path: ['phase'],
    values: ['Running'],
  },
  {
    kinds: [
      'ClickHouseInstallation.clickhouse.altinity.com',
      'ClickHouseKeeperInstallation.clickhouse-keeper.altinity.com',
    ],
    path: ['status'],
    values: ['Completed'],
  },
  { kinds: ['AerospikeCluster.asdb.aerospike.com'], path: ['phase'], values: ['Completed'] },
  { kinds: ['Hazelcast.hazelcast.com'], path: ['phase'], values: ['Running'] },
  // Search: a yellow cluster serves all its data, and a single node can never be better than yellow.
  { kinds: ['Elasticsearch.elasticsearch.k8s.elastic.co'], path: ['phase'], values: ['Ready'] },
  {
    kinds: ['Elasticsearch.elasticsearch.k8s.elastic.co', 'OpenSearchCluster.opensearch.opster.io'],
    path: ['health'],
    values: ['green', 'yellow'],
  },
  {
    kinds: [
      'Kibana.kibana.k8s.elastic.co',
      'ApmServer.apm.k8s.elastic.co',
      'EnterpriseSearch.enterprisesearch.k8s.elastic.co',
      'Logstash.logstash.k8s.elastic.co',
    ],
    path: ['health'],
    values: ['green'],
  },
  // Storage and streams
  {
    kinds: [
      'CephCluster.ceph.rook.io',
      'CephBlockPool.ceph.rook.io',
      'CephFilesystem.ceph.rook.io',
      'CephObjectStore.ceph.rook.io',
    ],
    path: ['phase'],
    values: ['Ready'],
  },
  { kinds: ['Tenant.minio.min.io'], path: ['currentState'], values: ['Initialized'] },
  { kinds: ['KafkaCluster.kafka.banzaicloud.io'], path: ['state'], values: ['ClusterRunning'] },
  { kinds: ['FlinkDeployment.flink.apache.org'], path: ['jobManagerDeploymentStatus'], values: ['READY'] },
  { kinds: ['RayCluster.ray.io'], path: ['state'], values: ['ready'] },
  // Delivery and monitoring
  { kinds: ['Application.argoproj.io'], path: ['health', 'status'], values: ['Healthy'] },
  { kinds: ['Rollout.argoproj.io'], path: ['phase'], values: ['Healthy'] },
  {
    kinds: ['VMSingle', 'VMCluster', 'VMAgent', 'VMAlert', 'VMAlertmanager'].map(
      (kind) => `${kind}.operator.victoriametrics.com`,
    ),
    path: ['updateStatus'],
    values: ['operational'],
  },
];
