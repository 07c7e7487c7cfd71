/** Builds the objects that pair two CloudNativePG Clusters. Pure. */
import { arrayAt, type Fields, fieldsAt, isFields, textAt } from '../../../api/fields.ts';
import type { KubeObject, ObjectRef } from '../../../api/object.ts';
import { REPLICATOR_LABEL } from '../../../api/v1alpha1/dr-scenario-replicators.ts';
import { operatorRules } from '../../graph/infer/operators.ts';
import { buildInventory } from '../../objects/inventory.ts';
import type { NamespacedName } from '../../records/scenario/replicator-subjects.ts';
import { CLUSTER_LABEL, selfOf } from './cluster.ts';

export const PORT = 5432;
const PREFIX = 'antipode-';

/** A region's name in the topology of a pair that Antipode has linked. */
export const memberName = (region: string): string => `${PREFIX}${region}`;
export const isMember = (name: string | undefined): boolean => name?.startsWith(PREFIX) === true;
/** No region's name starts with a hyphen. */
export const STAGING_MEMBER = memberName('-staging');

export const cloneSourceOf = (cluster: KubeObject): string | undefined =>
  textAt(cluster, 'spec', 'bootstrap', 'pg_basebackup', 'source');

/** False for a Cluster whose owner has configured replication. */
export const isLinkable = (cluster: KubeObject): boolean =>
  fieldsAt(cluster, 'spec', 'replica') === undefined || isMember(selfOf(cluster));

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
export function externalCluster(member: string, cluster: string, address: string): Fields {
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
      // The primary reports only standbys that are named like its instances, whose numbers start at 1.
      application_name: `${cluster}-0`,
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
  /** For a replica: the primary Cluster. */
  readonly follows?: KubeObject;
}

/** The spec fields that link a Cluster to its peer. CloudNativePG requires an entry for the Cluster itself too. */
export function linkFields(
  cluster: KubeObject,
  { self, peer, primary, peerAddress, follows }: Link,
): { readonly replica: Fields; readonly externalClusters: readonly unknown[] } {
  const { name } = cluster.metadata;
  const entriesOf = (object: unknown, accept: (entry: string | undefined) => boolean): readonly unknown[] =>
    arrayAt(object, 'spec', 'externalClusters').filter((entry) => accept(textAt(entry, 'name')));
  const kept = entriesOf(
    cluster,
    (entry) => !isMember(entry) || (entry === STAGING_MEMBER && entry === cloneSourceOf(cluster)),
  );
  // A deployer that ignores the list can apply a recovered primary's manifest only if the replica has its source too.
  const origin = entriesOf(
    follows,
    (entry) =>
      entry === textAt(follows, 'spec', 'bootstrap', 'recovery', 'source') &&
      !isMember(entry) &&
      kept.every((own) => textAt(own, 'name') !== entry),
  );
  return {
    replica: { self: memberName(self), primary: memberName(primary), source: memberName(peer) },
    externalClusters: [
      ...kept,
      ...origin,
      { name: memberName(self), connectionParameters: { host: `${name}-rw` } },
      {
        ...externalCluster(memberName(peer), name, peerAddress),
        ...(follows && archiveSource(cluster, follows)),
      },
    ],
  };
}

/** The Secrets and ConfigMaps that a clone of this Cluster needs. Some may not exist. */
export function clusterReferences(cluster: KubeObject): readonly Pick<ObjectRef, 'kind' | 'name'>[] {
  const inventory = buildInventory([cluster]);
  const referenced = operatorRules
    .filter(({ kinds }) => kinds !== 'all' && kinds.includes('Cluster.postgresql.cnpg.io'))
    .flatMap((rule) => rule.findAmong(cluster, inventory).map(({ to }) => to))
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

// The WAL archive of a Cluster, in either form: a plugin, or the built-in `barmanObjectStore`.

/** A clone's `serverName`. The chart's admission policy keeps a deployer from resetting it. */
export const ARCHIVE_ANNOTATION = 'antipode.dev/archive';

const isArchiver = (plugin: unknown): plugin is Fields =>
  isFields(plugin) && plugin['isWALArchiver'] === true;
const pluginOf = (cluster: KubeObject): Fields | undefined =>
  arrayAt(cluster, 'spec', 'plugins').find(isArchiver);

const settingsOf = (cluster: KubeObject): Fields | undefined =>
  fieldsAt(pluginOf(cluster), 'parameters') ?? fieldsAt(cluster, 'spec', 'backup', 'barmanObjectStore');

export const hasArchive = (cluster: KubeObject): boolean =>
  (pluginOf(cluster) ?? settingsOf(cluster)) !== undefined;

/** Each clone needs an empty archive, or it would mix its WAL with that of another timeline. */
export function withArchiveName(spec: Fields, serverName: string): Fields {
  const store = fieldsAt(spec, 'backup', 'barmanObjectStore');
  const plugins = arrayAt(spec, 'plugins').map((plugin) =>
    isArchiver(plugin)
      ? { ...plugin, parameters: { ...fieldsAt(plugin, 'parameters'), serverName } }
      : plugin,
  );
  return {
    ...spec,
    ...(store && { backup: { ...fieldsAt(spec, 'backup'), barmanObjectStore: { ...store, serverName } } }),
    ...(plugins.length > 0 && { plugins }),
  };
}

/**
 * The fields of an `externalClusters` entry with which a replica reads the primary's archive. Empty unless both archive
 * to one store: a promotion waits for the archive that it reads, and the primary's own store may fail with its region.
 */
function archiveSource(replica: KubeObject, primary: KubeObject): Fields {
  const [own, theirs] = [settingsOf(replica), settingsOf(primary)];
  const isShared = ['barmanObjectName', 'destinationPath', 'endpointURL'].every(
    (field) => own?.[field] === theirs?.[field],
  );
  if (own === undefined || theirs === undefined || !isShared) return {};
  const settings = { ...own, serverName: textAt(theirs, 'serverName') ?? primary.metadata.name };
  const name = textAt(pluginOf(replica), 'name');
  // With the API server's defaults, so that the stored entry compares as equal.
  return name === undefined
    ? { barmanObjectStore: settings }
    : { plugin: { name, enabled: true, isWALArchiver: false, parameters: settings } };
}

export const OBJECT_STORE = { group: 'barmancloud.cnpg.io', kind: 'ObjectStore' } as const;

/** The Barman Cloud plugin starts no instance until these ObjectStores exist. */
export function objectStoreNames(cluster: KubeObject): readonly string[] {
  const plugins = [
    ...arrayAt(cluster, 'spec', 'plugins'),
    ...arrayAt(cluster, 'spec', 'externalClusters').map((entry) => fieldsAt(entry, 'plugin')),
  ];
  return [...new Set(plugins.flatMap((plugin) => textAt(plugin, 'parameters', 'barmanObjectName') ?? []))];
}

export function objectStoreSecrets(store: KubeObject): readonly string[] {
  const { s3Credentials, azureCredentials, googleCredentials, endpointCA } =
    fieldsAt(store, 'spec', 'configuration') ?? {};
  const keys = [s3Credentials, azureCredentials, googleCredentials].flatMap((credentials) =>
    Object.values(fieldsAt(credentials) ?? {}),
  );
  return [...new Set([...keys, endpointCA].flatMap((key) => textAt(key, 'name') ?? []))];
}
