/** The facts about the state of well-known operators that their objects do not show. */
import type { KubeObject, OwnerReference } from '../../../api/object.ts';

export const KAFKA_NODE_POOL = 'KafkaNodePool.kafka.strimzi.io';

interface StatusIdentity {
  /** The status fields that must match the volumes. */
  readonly fields: readonly string[];
  /** While it has this annotation, the operator does not act on the resource. */
  readonly pausedBy?: { readonly key: string; readonly value: string };
}

export const STATUS_IDENTITIES: ReadonlyMap<string, StatusIdentity> = new Map([
  [
    'Kafka.kafka.strimzi.io',
    { fields: ['clusterId'], pausedBy: { key: 'strimzi.io/pause-reconciliation', value: 'true' } },
  ],
  // The node IDs are part of the PVC names, and Strimzi expects roles in any status of a pool. It also takes the
  // cluster ID from here if its own report of the pause has overwritten the Kafka's status.
  [KAFKA_NODE_POOL, { fields: ['clusterId', 'nodeIds', 'roles'] }],
  // Its primary changes in normal operation, so it comes from the PVCs. See cloudnative-pg/cold-start.ts.
  [
    'Cluster.postgresql.cnpg.io',
    { fields: [], pausedBy: { key: 'cnpg.io/reconciliationLoop', value: 'disabled' } },
  ],
]);

const ZALANDO_APPLICATIONS = ['spilo', 'spilo-logical-backup', 'db-connection-pooler'];
const ZALANDO_KINDS = ['CronJob', 'Deployment', 'Endpoints', 'PodDisruptionBudget', 'Service', 'StatefulSet'];

export type Owner = Pick<OwnerReference, 'apiVersion' | 'kind' | 'name'>;

/** Zalando's operator sets no owner references by default, and fails to create a cluster whose Service exists. */
export function ownerByLabel({ kind, metadata }: KubeObject): Owner | undefined {
  const { application = '', 'cluster-name': name } = metadata.labels ?? {};
  return name !== undefined && ZALANDO_APPLICATIONS.includes(application) && ZALANDO_KINDS.includes(kind)
    ? { apiVersion: 'acid.zalan.do/v1', kind: 'postgresql', name }
    : undefined;
}
