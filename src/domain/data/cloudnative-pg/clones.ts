/** Builds the CloudNativePG Clusters that are cloned from another: replicas, staging Clusters and DR test clones. Pure. */
import { arrayAt, type Fields, fieldsAt, isFields, omit, parseJson, textAt } from '../../../api/fields.ts';
import { annotated, type KubeObject } from '../../../api/object.ts';
import { FENCE_EXEMPT_LABEL, REPLICATOR_LABEL } from '../../../api/v1alpha1/dr-scenario-replicators.ts';
import { addressPeer } from '../../objects/address-peer.ts';
import { CLUSTER_LABEL, hasInstance, selfOf, sourceEntryOf } from './cluster.ts';
import {
  ARCHIVE_ANNOTATION,
  cloneSourceOf,
  externalCluster,
  hasArchive,
  isMember,
  linkName,
  PORT,
  STAGING_MEMBER,
  withArchiveName,
} from './manifests.ts';

/** The owner's `spec.bootstrap`, until the clone has its data. */
const BOOTSTRAP_ANNOTATION = 'antipode.dev/bootstrap';
/** The UID of the staging Cluster that a replica was cloned from. */
export const STAGED_BY_ANNOTATION = 'antipode.dev/staged-by';

/** The settings that a replica follows. The others differ between the two Clusters. */
export const sharedSettings = (cluster: KubeObject): Fields =>
  omit(fieldsAt(cluster, 'spec'), [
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

/** The `spec.bootstrap` that Antipode has replaced. Clones by earlier releases did not record it. */
function replacedBootstrap(cluster: KubeObject): Fields | undefined {
  const saved = parseJson(cluster.metadata.annotations?.[BOOTSTRAP_ANNOTATION] ?? '');
  if (isFields(saved)) return saved;
  return isMember(cloneSourceOf(cluster)) ? { initdb: application(cluster) } : undefined;
}

/**
 * CloudNativePG allows one method, also in an update, so the owner's manifest is rejected while the clone's is there.
 * @returns undefined if there is nothing to restore, or not yet
 */
export function bootstrapPatch(cluster: KubeObject): Record<'metadata' | 'spec', Fields> | undefined {
  const original = hasInstance(cluster) ? replacedBootstrap(cluster) : undefined;
  if (original === undefined) return undefined;
  const bootstrap = { pg_basebackup: null, recovery: null, ...original };
  return { metadata: { annotations: { [BOOTSTRAP_ANNOTATION]: null } }, spec: { bootstrap } };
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
  const bootstrap = replacedBootstrap(cluster) ?? fieldsAt(cluster, 'spec', 'bootstrap') ?? {};
  const archive = hasArchive(cluster) && { [ARCHIVE_ANNOTATION]: archiveName };
  return annotated({ ...cluster, spec }, { [BOOTSTRAP_ANNOTATION]: JSON.stringify(bootstrap), ...archive });
}

/**
 * The spec of a short-lived clone: one instance, without archives, Services or a cloud identity. It starts as a replica,
 * because CloudNativePG cannot start the base backup of a standby as a primary.
 */
function temporaryClone(replica: KubeObject, entry: Fields): Fields {
  const source = entry['name'];
  const settings = omit(sharedSettings(replica), [
    'certificates',
    'serviceAccountTemplate',
    'serviceAccountName',
    'priorityClassName',
    // CloudNativePG refuses `supervised` for one instance.
    'primaryUpdateStrategy',
    'minSyncReplicas',
    'maxSyncReplicas',
  ]);
  return {
    ...settings,
    instances: 1,
    // The defaults would delay the cleanup by minutes.
    smartShutdownTimeout: 1,
    stopDelay: 20,
    postgresql: omit(fieldsAt(settings, 'postgresql'), ['synchronous']),
    managed: omit(fieldsAt(settings, 'managed'), ['services']),
    replica: { enabled: true, source },
    externalClusters: [entry],
    bootstrap: { pg_basebackup: { source, ...application(replica) } },
  };
}

/** A clone of the replica for a DR test, without anything that reaches production. */
export function testClone(replica: KubeObject, namespace: string): KubeObject {
  const { name, namespace: own } = replica.metadata;
  const spec = temporaryClone(replica, externalCluster('replica', name, `${name}-rw.${own}.svc`));
  return { apiVersion: replica.apiVersion, kind: replica.kind, metadata: { namespace, name }, spec };
}

/** A second replica of the same primary, beside `replica`. The label keeps it and its objects out of recovery points. */
export function stagingClone(replica: KubeObject, name: string, replicator: string): KubeObject {
  const { apiVersion, kind } = replica;
  const { namespace = '', name: own } = replica.metadata;
  const entry = omit(fieldsAt(sourceEntryOf(replica)), ['plugin', 'barmanObjectStore']);
  const connectionParameters = { ...fieldsAt(entry, 'connectionParameters'), application_name: `${own}-00` };
  const inherited = fieldsAt(replica, 'spec', 'inheritedMetadata');
  const labels = { [REPLICATOR_LABEL]: replicator };
  const spec = {
    ...temporaryClone(replica, { ...entry, connectionParameters }),
    inheritedMetadata: { ...inherited, labels: { ...fieldsAt(inherited, 'labels'), ...labels } },
  };
  return { apiVersion, kind, metadata: { namespace, name, labels }, spec };
}

/** Makes a new replica take its data from the staging Cluster. It then follows the primary as usual. */
export function clonedFromStaging(replica: KubeObject, staging: KubeObject): KubeObject {
  const { name, uid = '' } = staging.metadata;
  const entry = {
    ...externalCluster(STAGING_MEMBER, name, `${name}-rw`),
    sslKey: { name: `${name}-replication`, key: 'tls.key' },
    sslCert: { name: `${name}-replication`, key: 'tls.crt' },
    sslRootCert: { name: `${name}-ca`, key: 'ca.crt' },
  };
  const others = arrayAt(replica, 'spec', 'externalClusters').filter(
    (other) => textAt(other, 'name') !== STAGING_MEMBER,
  );
  const spec = {
    ...fieldsAt(replica, 'spec'),
    externalClusters: [...others, entry],
    bootstrap: { pg_basebackup: { source: STAGING_MEMBER, ...application(replica) } },
  };
  return annotated({ ...replica, spec }, { [STAGED_BY_ANNOTATION]: uid });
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
