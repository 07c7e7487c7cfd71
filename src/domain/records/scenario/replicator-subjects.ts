/** What a replicator replicates: its method, its objects, and its settings in the other direction. Pure. */
import { type KubeObject, objectKey } from '../../../api/object.ts';
import type { DRScenarioSpec } from '../../../api/v1alpha1/dr-scenario.ts';
import {
  REPLICATOR_LABEL,
  type ReplicatorSpec,
  type ReplicatorStatus,
} from '../../../api/v1alpha1/dr-scenario-replicators.ts';
import { ownerKey } from '../../objects/kinds.ts';

export const replicatorsOf = ({ replication }: DRScenarioSpec): readonly ReplicatorSpec[] =>
  replication.replicators ?? [];

export function replicatorMethodOf(replicator: ReplicatorSpec): ReplicatorStatus['method'] {
  const { cloudNativePG, bucket, job } = replicator;
  if (cloudNativePG !== undefined) return 'CloudNativePG';
  if (bucket !== undefined) return 'Bucket';
  return job === undefined ? 'Webhook' : 'Job';
}

export interface NamespacedName {
  readonly namespace: string;
  readonly name: string;
}

/** Parses `namespace/name`. A name alone is in the first protected namespace. */
export function namespacedName(
  text: string,
  { resources }: Pick<DRScenarioSpec, 'resources'>,
): NamespacedName {
  const [first = '', second] = text.split('/');
  return second === undefined
    ? { namespace: resources.namespaces[0] ?? '', name: first }
    : { namespace: first, name: second };
}

/** The source namespace in which a replicator changes objects. Undefined for buckets and webhooks. */
export function replicatorNamespace(
  { cloudNativePG, job }: ReplicatorSpec,
  spec: DRScenarioSpec,
): string | undefined {
  const text = cloudNativePG?.cluster ?? job?.template;
  return text === undefined ? undefined : namespacedName(text, spec).namespace;
}

/** Returns a predicate for the objects that the replicators maintain in both regions, and that are not captured. */
export function replicatedMatcher(spec: DRScenarioSpec): (object: KubeObject) => boolean {
  const names = new Set(replicatorsOf(spec).map(({ name }) => name));
  if (names.size === 0) return () => false;
  const named = replicatorsOf(spec).flatMap(({ cloudNativePG }) => cloudNativePG?.cluster ?? []);
  const clusters = new Set(named.map((name) => `Cluster.postgresql.cnpg.io/${name}`));
  return (object) => {
    const { labels = {}, ownerReferences = [] } = object.metadata;
    const keys = [objectKey(object), ...ownerReferences.map((owner) => ownerKey(object, owner))];
    return names.has(labels[REPLICATOR_LABEL] ?? '') || keys.some((key) => clusters.has(key));
  };
}

/** @param mapName and `mapKey` rename the namespace in `namespace/name` and `Kind/namespace/name` */
export function reversedReplicator(
  { cloudNativePG, bucket, job, clients, ...rest }: ReplicatorSpec,
  mapName: (text: string) => string,
  mapKey: (text: string) => string,
): ReplicatorSpec {
  const { addresses } = cloudNativePG ?? {};
  return {
    ...rest,
    ...(cloudNativePG && {
      cloudNativePG: {
        ...cloudNativePG,
        cluster: mapName(cloudNativePG.cluster),
        ...(addresses && { addresses: { source: addresses.recovery, recovery: addresses.source } }),
      },
    }),
    ...(bucket && { bucket: { ...bucket, source: bucket.recovery, recovery: bucket.source } }),
    ...(job && { job: { template: mapName(job.template) } }),
    ...(clients && { clients: clients.map(mapKey) }),
  };
}
