/** Reads the role and topology of a CloudNativePG Cluster, and builds the patches that change them. Pure. */
import { arrayAt, at, fieldsAt, numberAt, textAt } from '../../../api/fields.ts';
import type { KubeObject } from '../../../api/object.ts';
import { FENCE_EXEMPT_LABEL } from '../../../api/v1alpha1/dr-scenario-replicators.ts';
import { fromRfc3339, type Instant, toRfc3339 } from '../../base/time.ts';

export const CLUSTER_KIND = 'Cluster.postgresql.cnpg.io';
export const CLUSTER_LABEL = 'cnpg.io/cluster';
/** The epoch of the last role change. The chart's admission policy refuses a promotion that does not raise it. */
export const EPOCH_ANNOTATION = 'antipode.dev/epoch';
/** The demotion token from before the current demotion. CloudNativePG leaves it in the status. */
const STALE_TOKEN_ANNOTATION = 'antipode.dev/stale-token';
const DEMOTED_ANNOTATION = 'antipode.dev/demoted-at';
const FENCED_ANNOTATION = 'cnpg.io/fencedInstances';
const ALL_INSTANCES = '["*"]';

/** The Cluster's name in its replication topology. */
export const selfOf = (cluster: KubeObject): string =>
  textAt(cluster, 'spec', 'replica', 'self') ?? cluster.metadata.name;

/** The role that the spec asks for, which the instances may not have yet. */
export function isReplica(cluster: KubeObject): boolean {
  const replica = fieldsAt(cluster, 'spec', 'replica');
  if (replica === undefined) return false;
  return typeof replica['enabled'] === 'boolean'
    ? replica['enabled']
    : replica['primary'] !== selfOf(cluster);
}

/** Whether the two form a distributed topology, in which they can swap roles. */
export const isPair = (a: KubeObject, b: KubeObject): boolean =>
  [a, b].every((cluster) => textAt(cluster, 'spec', 'replica', 'primary') !== undefined) &&
  textAt(a, 'spec', 'replica', 'source') === selfOf(b) &&
  textAt(b, 'spec', 'replica', 'source') === selfOf(a);

export const epochOf = ({ metadata }: KubeObject): number =>
  Number(metadata.annotations?.[EPOCH_ANNOTATION]) || 0;

export const isSwitching = (cluster: KubeObject): boolean =>
  at(cluster, 'status', 'switchReplicaClusterStatus', 'inProgress') === true;

export const describePhase = (cluster: KubeObject): string =>
  [textAt(cluster, 'status', 'phase') ?? 'no status yet', textAt(cluster, 'status', 'phaseReason') ?? '']
    .filter(Boolean)
    .join(': ');

/** False while its first volume is being filled. */
export const hasInstance = (cluster: KubeObject): boolean =>
  (textAt(cluster, 'status', 'currentPrimary') ?? '') !== '';

/** Whether instances are stopped on purpose. */
export const isHalted = ({ metadata: { annotations } }: KubeObject): boolean =>
  annotations?.['cnpg.io/hibernation'] === 'on' || (annotations?.[FENCED_ANNOTATION] ?? '[]') !== '[]';

/** Each Cluster generates its own CA unless it is given one, so the other region would refuse these clients. */
export const needsSharedCa = (cluster: KubeObject): boolean =>
  at(cluster, 'spec', 'certificates', 'clientCASecret') === undefined &&
  arrayAt(cluster, 'spec', 'postgresql', 'pg_hba').some((line) =>
    /^\s*hostssl(\s+\S+){3,}\s+(cert\b|clientcert=)/.test(String(line)),
  );

/** The entry of `externalClusters` that a replica follows. */
export const sourceEntryOf = (cluster: KubeObject): unknown =>
  arrayAt(cluster, 'spec', 'externalClusters').find(
    (entry) => textAt(entry, 'name') === textAt(cluster, 'spec', 'replica', 'source'),
  );

export const readsArchive = (replica: KubeObject): boolean =>
  ['plugin', 'barmanObjectStore'].some((field) => at(sourceEntryOf(replica), field) !== undefined);

/** CloudNativePG requires the tag of an image to start with the version. */
export const majorVersionOf = (cluster: KubeObject): number | undefined =>
  numberAt(cluster, 'spec', 'imageCatalogRef', 'major') ??
  (Number(/:(\d+)[^/:]*$/.exec(textAt(cluster, 'spec', 'imageName')?.split('@')[0] ?? '')?.[1]) || undefined);

export const isFenceExempt = (cluster: KubeObject): boolean =>
  textAt(cluster, 'spec', 'inheritedMetadata', 'labels', FENCE_EXEMPT_LABEL) === 'true';

/** The value is always set, because CloudNativePG never removes an inherited label from its Pods. */
export const exemption = (isExempt: boolean): { readonly inheritedMetadata: object } => ({
  inheritedMetadata: { labels: { [FENCE_EXEMPT_LABEL]: String(isExempt) } },
});

export const areInstancesFenced = ({ metadata }: KubeObject): boolean =>
  metadata.annotations?.[FENCED_ANNOTATION] === ALL_INSTANCES;

/** Stops PostgreSQL in every Pod. */
export const FENCE_INSTANCES = { metadata: { annotations: { [FENCED_ANNOTATION]: ALL_INSTANCES } } };

/** CloudNativePG refuses a replica that still has the token of its own promotion. */
export const demotionPatch = (cluster: KubeObject, epoch: number, now: Instant): object => ({
  metadata: {
    annotations: {
      [EPOCH_ANNOTATION]: String(epoch),
      [STALE_TOKEN_ANNOTATION]: textAt(cluster, 'status', 'demotionToken') ?? '',
      [DEMOTED_ANNOTATION]: toRfc3339(now),
    },
  },
  spec: { replica: { primary: textAt(cluster, 'spec', 'replica', 'source'), promotionToken: null } },
});

export const demotedAt = ({ metadata }: KubeObject): Instant | undefined =>
  fromRfc3339(metadata.annotations?.[DEMOTED_ANNOTATION]);

export function freshDemotionToken(cluster: KubeObject): string | undefined {
  const token = textAt(cluster, 'status', 'demotionToken') ?? '';
  return token === '' || token === cluster.metadata.annotations?.[STALE_TOKEN_ANNOTATION] ? undefined : token;
}

/** The role and the token must change together, or the promotion is a failover. */
export const promotionPatch = (
  cluster: KubeObject,
  epoch: number,
  { token, isExempt }: { readonly token?: string | undefined; readonly isExempt: boolean },
): object => ({
  metadata: { annotations: { [EPOCH_ANNOTATION]: String(epoch) } },
  spec: { replica: { primary: selfOf(cluster), promotionToken: token ?? null }, ...exemption(isExempt) },
});
