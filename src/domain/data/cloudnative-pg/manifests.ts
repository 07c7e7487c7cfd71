/** Builds the objects that pair two CloudNativePG Clusters. Pure. */
import { arrayAt, type Fields, fieldsAt, textAt } from '../../../api/fields.ts';
import type { KubeObject, ObjectRef } from '../../../api/object.ts';
import { REPLICATOR_LABEL } from '../../../api/v1alpha1/dr-scenario-replicators.ts';
import { operatorRules } from '../../graph/infer/operators.ts';
import { buildInventory } from '../../objects/inventory.ts';
import type { NamespacedName } from '../../records/scenario/replicator-subjects.ts';
import { archiveSource } from './archive.ts';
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
