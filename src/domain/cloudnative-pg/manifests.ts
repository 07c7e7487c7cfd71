/** Builds the objects that pair two CloudNativePG Clusters, and the Clusters that are cloned from another. Pure. */
import { arrayAt, type Fields, fieldsAt, isFields, textAt } from '../../api/fields.ts';
import type { KubeObject, ObjectRef } from '../../api/object.ts';
import { FENCE_EXEMPT_LABEL, REPLICATOR_LABEL } from '../../api/v1alpha1/dr-scenario-replicators.ts';
import { addressPeer } from '../dr-test/network-policies.ts';
import { operatorRules } from '../graph/infer/operators.ts';
import { buildInventory } from '../graph/inventory.ts';
import type { NamespacedName } from '../replicators/subjects.ts';
import { CLUSTER_LABEL, selfOf, sourceEntryOf } from './cluster.ts';

const PORT = 5432;
const PREFIX = 'antipode-';

/** A region's name in the topology of a pair that Antipode has linked. */
const memberName = (region: string): string => `${PREFIX}${region}`;

/** False for a Cluster whose owner has configured replication. */
export const isLinkable = (cluster: KubeObject): boolean =>
  fieldsAt(cluster, 'spec', 'replica') === undefined || selfOf(cluster).startsWith(PREFIX);

/** Names the Service to the Cluster, the Secret with the peer's certificates, and the ConfigMap for a rebuild. */
export const linkName = (cluster: string): string => `${cluster}-antipode`;

const INTERNAL_LOAD_BALANCER = {
  'service.beta.kubernetes.io/aws-load-balancer-internal': 'true',
  'service.beta.kubernetes.io/aws-load-balancer-scheme': 'internal',
  'service.beta.kubernetes.io/azure-load-balancer-internal': 'true',
  'networking.gke.io/load-balancer-type': 'Internal',
  'networking.gke.io/internal-load-balancer-allow-global-access': 'true',
};

export const linkService = (
  { namespace, name }: NamespacedName,
  replicator: string,
  annotations: Readonly<Record<string, string>> = INTERNAL_LOAD_BALANCER,
): KubeObject => ({
  apiVersion: 'v1',
  kind: 'Service',
  metadata: { namespace, name: linkName(name), labels: { [REPLICATOR_LABEL]: replicator }, annotations },
  spec: {
    type: 'LoadBalancer',
    selector: { [CLUSTER_LABEL]: name, 'cnpg.io/instanceRole': 'primary' },
    ports: [{ name: 'postgres', port: PORT, protocol: 'TCP' }],
  },
});

/** @param address a host with an optional port */
function externalCluster(member: string, cluster: string, address: string): Fields {
  const [, host = address, port = String(PORT)] = /^([^:]+):(\d+)$/.exec(address) ?? [];
  const from = (key: string): Fields => ({ name: linkName(cluster), key });
  return {
    name: member,
    connectionParameters: {
      host,
      port,
      user: 'streaming_replica',
      dbname: 'postgres',
      sslmode: 'verify-ca',
      connect_timeout: '5',
    },
    sslKey: from('tls.key'),
    sslCert: from('tls.crt'),
    sslRootCert: from('ca.crt'),
  };
}

export interface Link {
  readonly self: string;
  readonly peer: string;
  readonly primary: string;
  readonly peerAddress: string;
}

/** The spec fields that link a Cluster to its peer. CloudNativePG requires an entry for the Cluster itself too. */
export function linkFields(
  cluster: KubeObject,
  { self, peer, primary, peerAddress }: Link,
): { readonly replica: Fields; readonly externalClusters: readonly unknown[] } {
  const { name } = cluster.metadata;
  return {
    replica: { self: memberName(self), primary: memberName(primary), source: memberName(peer) },
    externalClusters: [
      ...arrayAt(cluster, 'spec', 'externalClusters').filter(
        (entry) => textAt(entry, 'name')?.startsWith(PREFIX) !== true,
      ),
      { name: memberName(self), connectionParameters: { host: `${name}-rw` } },
      externalCluster(memberName(peer), name, peerAddress),
    ],
  };
}

const without = (fields: Fields | undefined, names: readonly string[]): Fields =>
  Object.fromEntries(Object.entries(fields ?? {}).filter(([name]) => !names.includes(name)));

/** The settings that a replica follows. The others differ between the two Clusters. */
export const sharedSettings = (cluster: KubeObject): Fields =>
  without(fieldsAt(cluster, 'spec'), [
    'bootstrap',
    'replica',
    'externalClusters',
    'backup',
    'plugins',
    'inheritedMetadata',
  ]);

/** A clone must name the same database, owner and Secret, or its promotion changes the password. */
function application(cluster: KubeObject): Fields {
  const [method] = Object.values(fieldsAt(cluster, 'spec', 'bootstrap') ?? {});
  return {
    database: textAt(method, 'database') ?? 'app',
    owner: textAt(method, 'owner') ?? 'app',
    secret: { name: textAt(method, 'secret', 'name') ?? `${cluster.metadata.name}-app` },
  };
}

/** Each clone needs an empty archive, or it would mix its WAL with that of another timeline. */
function withArchiveName(spec: Fields, serverName: string): Fields {
  const store = fieldsAt(spec, 'backup', 'barmanObjectStore');
  const plugins = arrayAt(spec, 'plugins')
    .filter(isFields)
    .map((plugin) =>
      plugin['isWALArchiver'] === true
        ? { ...plugin, parameters: { ...fieldsAt(plugin, 'parameters'), serverName } }
        : plugin,
    );
  return {
    ...spec,
    ...(store && { backup: { ...fieldsAt(spec, 'backup'), barmanObjectStore: { ...store, serverName } } }),
    ...(plugins.length > 0 && { plugins }),
  };
}

/** Turns a Cluster that already names its peer in `spec.replica.source` into a new replica of that peer. */
export function asNewReplica(cluster: KubeObject, archiveName: string): KubeObject {
  const source = textAt(cluster, 'spec', 'replica', 'source');

  const method =
    fieldsAt(sourceEntryOf(cluster), 'connectionParameters') === undefined ? 'recovery' : 'pg_basebackup';
  const inherited = fieldsAt(cluster, 'spec', 'inheritedMetadata');
  const spec = {
    ...withArchiveName(fieldsAt(cluster, 'spec') ?? {}, archiveName),
    replica: { self: selfOf(cluster), primary: source, source },
    bootstrap: { [method]: { source, ...application(cluster) } },
    inheritedMetadata: {
      ...inherited,
      labels: { ...fieldsAt(inherited, 'labels'), [FENCE_EXEMPT_LABEL]: 'true' },
    },
  };
  return { ...cluster, spec };
}

/**
 * A clone for a DR test, without anything that reaches production: archives, Services or a cloud identity. It starts as
 * a replica, because CloudNativePG cannot start the base backup of a standby as a primary.
 */
export function testClone(replica: KubeObject, namespace: string): KubeObject {
  const { name, namespace: own } = replica.metadata;
  const settings = without(sharedSettings(replica), [
    'certificates',
    'serviceAccountTemplate',
    'serviceAccountName',
    'priorityClassName',
    // CloudNativePG refuses `supervised` for one instance.
    'primaryUpdateStrategy',
    'minSyncReplicas',
    'maxSyncReplicas',
  ]);
  const spec = {
    ...settings,
    instances: 1,
    // The defaults would delay the cleanup by minutes.
    smartShutdownTimeout: 1,
    stopDelay: 20,
    postgresql: without(fieldsAt(settings, 'postgresql'), ['synchronous']),
    managed: without(fieldsAt(settings, 'managed'), ['services']),
    replica: { enabled: true, source: 'replica' },
    externalClusters: [externalCluster('replica', name, `${name}-rw.${own}.svc`)],
    bootstrap: { pg_basebackup: { source: 'replica', ...application(replica) } },
  };
  return { apiVersion: replica.apiVersion, kind: replica.kind, metadata: { namespace, name }, spec };
}

/** Lets only the clone's own Pods reach the replica and the API server, and the CloudNativePG operator reach them. */
export function cloneOpening(
  { metadata: replica }: KubeObject,
  namespace: string,
  apiServers: readonly string[],
): KubeObject {
  const podSelector = { matchLabels: { [CLUSTER_LABEL]: replica.name } };
  const namespaceSelector = { matchLabels: { 'kubernetes.io/metadata.name': replica.namespace } };
  const operator = {
    namespaceSelector: {},
    podSelector: { matchLabels: { 'app.kubernetes.io/name': 'cloudnative-pg' } },
  };
  return {
    apiVersion: 'networking.k8s.io/v1',
    kind: 'NetworkPolicy',
    metadata: { namespace, name: linkName(replica.name) },
    spec: {
      podSelector,
      policyTypes: ['Ingress', 'Egress'],
      ingress: [{ from: [operator], ports: [{ port: 8000 }] }],
      egress: [
        { to: [{ namespaceSelector, podSelector }], ports: [{ port: PORT }] },
        ...apiServers.map((address) => ({ to: [addressPeer(address)] })),
      ],
    },
  };
}

/** The Secrets and ConfigMaps that a clone of this Cluster needs. Some may not exist. */
export function clusterReferences(cluster: KubeObject): readonly Pick<ObjectRef, 'kind' | 'name'>[] {
  const inventory = buildInventory([cluster]);
  const referenced = operatorRules
    .filter(({ kinds }) => kinds !== 'all' && kinds.includes('Cluster.postgresql.cnpg.io'))
    .flatMap((rule) => rule.find(cluster, inventory).map(({ to }) => to))
    // Each region's operator maintains its own default monitoring queries.
    .filter(
      ({ kind, name }) => (kind === 'Secret' || kind === 'ConfigMap') && name !== 'cnpg-default-monitoring',
    );
  const certificates = Object.values(fieldsAt(cluster, 'spec', 'certificates') ?? {}).filter(
    (value) => typeof value === 'string',
  );
  const generated = ['app', 'superuser'].map((suffix) => `${cluster.metadata.name}-${suffix}`);
  return [...referenced, ...[...certificates, ...generated].map((name) => ({ kind: 'Secret', name }))];
}
