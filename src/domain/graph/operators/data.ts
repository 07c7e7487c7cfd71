/** References of data services: CloudNativePG, Strimzi and volume snapshots. */
import { type OperatorReference, referrer } from './reference.ts';

const cnpg = (...kinds: readonly string[]) => referrer(...kinds.map((kind) => `${kind}.postgresql.cnpg.io`));
const cluster = cnpg('Cluster');
const clusterUser = cnpg('Pooler', 'ScheduledBackup', 'Backup', 'Database', 'Publication', 'Subscription');

const strimzi = (...kinds: readonly string[]) => referrer(...kinds.map((kind) => `${kind}.kafka.strimzi.io`));
const kafkaResource = strimzi('KafkaTopic', 'KafkaUser', 'KafkaRebalance');
const kafkaConnector = strimzi('KafkaConnector');
const trustingClient = strimzi('KafkaConnect', 'KafkaBridge', 'KafkaMirrorMaker2');
const kafkaClient = strimzi('KafkaConnect', 'KafkaBridge');
const kafka = strimzi('Kafka');
const kafkaNodePool = strimzi('KafkaNodePool');

const volumeSnapshot = referrer('VolumeSnapshot.snapshot.storage.k8s.io');

export const dataReferences: readonly OperatorReference[] = [
  cluster('cnpg-bootstrap-secret', 'spec.bootstrap.*.secret', {
    description: 'A PostgreSQL cluster is created with the user in a Secret.',
  }),
  cluster('cnpg-superuser-secret', 'spec.superuserSecret', {
    description: 'A PostgreSQL cluster takes its superuser from a Secret.',
  }),
  cluster('cnpg-storage-class', 'spec.storage.storageClass', {
    to: ['StorageClass.storage.k8s.io'],
    description: 'The volumes of a PostgreSQL cluster are provisioned by a StorageClass.',
  }),
  cluster('cnpg-wal-storage-class', 'spec.walStorage.storageClass', {
    to: ['StorageClass.storage.k8s.io'],
    description: 'The WAL volumes of a PostgreSQL cluster are provisioned by a StorageClass.',
  }),
  cluster('cnpg-pull-secret', 'spec.imagePullSecrets[*]', {
    description: 'The images are pulled with the credentials in a Secret.',
  }),
  cluster('cnpg-image-catalog', 'spec.imageCatalogRef', {
    to: ['ImageCatalog.postgresql.cnpg.io', 'ClusterImageCatalog.postgresql.cnpg.io'],
    description: 'A PostgreSQL cluster takes its image from a catalog.',
  }),
  ...['s3', 'azure', 'google'].map((cloud) =>
    cluster(`cnpg-${cloud}-credentials`, `spec.backup.barmanObjectStore.${cloud}Credentials.*`, {
      description: 'A PostgreSQL cluster is backed up with the credentials in a Secret.',
    }),
  ),
  cluster('cnpg-external-password', 'spec.externalClusters[*].password', {
    description: 'A PostgreSQL cluster logs in to another with the password in a Secret.',
  }),
  cluster('cnpg-role-password', 'spec.managed.roles[*].passwordSecret', {
    description: 'A role of a PostgreSQL cluster has the password in a Secret.',
  }),
  cluster('cnpg-monitoring', 'spec.monitoring.customQueriesConfigMap[*]', {
    to: ['ConfigMap'],
    description: 'A PostgreSQL cluster is monitored with the queries in a ConfigMap.',
  }),
  ...(
    [
      ['env-secret', 'env[*].valueFrom.secretKeyRef', 'Secret'],
      ['env-config', 'env[*].valueFrom.configMapKeyRef', 'ConfigMap'],
      ['env-from-secret', 'envFrom[*].secretRef', 'Secret'],
      ['env-from-config', 'envFrom[*].configMapRef', 'ConfigMap'],
      ['projected-secret', 'projectedVolumeTemplate.sources[*].secret', 'Secret'],
      ['projected-config', 'projectedVolumeTemplate.sources[*].configMap', 'ConfigMap'],
      ['archive-ca', 'backup.barmanObjectStore.endpointCA', 'Secret'],
      ['ldap-password', 'postgresql.ldap.bindSearchAuth.bindPassword', 'Secret'],
      ['monitoring-secret', 'monitoring.customQueriesSecret[*]', 'Secret'],
    ] as const
  ).map(([rule, path, kind]) =>
    cluster(`cnpg-${rule}`, `spec.${path}`, {
      to: [kind],
      description: `The instances of a PostgreSQL cluster read a ${kind}.`,
    }),
  ),
  clusterUser('cnpg-cluster', 'spec.cluster', {
    to: ['Cluster.postgresql.cnpg.io'],
    description: 'The resource operates on a PostgreSQL cluster.',
  }),
  kafkaResource('strimzi-cluster', 'metadata.labels["strimzi.io/cluster"]', {
    to: ['Kafka.kafka.strimzi.io'],
    description: 'The resource belongs to a Kafka cluster.',
  }),
  kafkaConnector('strimzi-connector-cluster', 'metadata.labels["strimzi.io/cluster"]', {
    to: ['KafkaConnect.kafka.strimzi.io'],
    description: 'A connector runs in a Kafka Connect cluster.',
  }),
  trustingClient('strimzi-tls-secret', 'spec.tls.trustedCertificates[*].secretName', {
    description: 'A client trusts the certificates in a Secret.',
  }),
  kafkaClient('strimzi-auth-secret', 'spec.authentication.passwordSecret.secretName', {
    description: 'A client logs in with the password in a Secret.',
  }),
  kafkaClient('strimzi-certificate', 'spec.authentication.certificateAndKey.secretName', {
    description: 'A client logs in with the certificate in a Secret.',
  }),
  kafka(
    'strimzi-listener-certificate',
    'spec.kafka.listeners[*].configuration.brokerCertChainAndKey.secretName',
    {
      description: 'A listener serves the TLS certificate in a Secret.',
    },
  ),
  kafka('strimzi-metrics', 'spec.kafka.metricsConfig.valueFrom.configMapKeyRef', {
    to: ['ConfigMap'],
    description: 'Kafka takes its metrics configuration from a ConfigMap.',
  }),
  kafkaNodePool('strimzi-storage-class', 'spec.storage.volumes[*].class', {
    to: ['StorageClass.storage.k8s.io'],
    description: 'The volumes of Kafka are provisioned by a StorageClass.',
  }),
  kafkaNodePool('strimzi-single-storage-class', 'spec.storage.class', {
    to: ['StorageClass.storage.k8s.io'],
    description: 'The only volume of a Kafka node is provisioned by a StorageClass.',
  }),
  volumeSnapshot('snapshot-class', 'spec.volumeSnapshotClassName', {
    to: ['VolumeSnapshotClass.snapshot.storage.k8s.io'],
    description: 'A snapshot is taken by the driver of its class.',
  }),
  volumeSnapshot('snapshot-claim', 'spec.source.persistentVolumeClaimName', {
    to: ['PersistentVolumeClaim'],
    optional: true,
    description: 'A snapshot is taken of a PVC.',
  }),
];
