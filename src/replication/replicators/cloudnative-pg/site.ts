/** Reads and patches the CloudNativePG Cluster of a replicator in one region. */
import { parseJson, textAt } from '../../../api/fields.ts';
import type { KubeObject } from '../../../api/object.ts';
import { boundedName } from '../../../api/ownership.ts';
import { CLUSTER_LABEL } from '../../../domain/data/cloudnative-pg/cluster.ts';
import { type InstanceStatus, instanceStatus } from '../../../domain/data/cloudnative-pg/following.ts';
import type { NamespacedName } from '../../../domain/records/scenario/replicator-subjects.ts';
import type { Cluster, ResourceType } from '../../../system/kube/cluster.ts';
import { KubeError } from '../../../system/kube/errors.ts';
import { PODS } from '../../../system/kube/resource-types.ts';
import { clusterOf, type ReplicatorDeps, type Subject } from '../replicator.ts';

export const CNPG_CLUSTERS: ResourceType = {
  ...PODS,
  group: 'postgresql.cnpg.io',
  kind: 'Cluster',
  resource: 'clusters',
};

/** CloudNativePG's limit. */
const MAX_NAME = 50;

/** All methods throw KubeError. */
export interface Site extends NamespacedName {
  readonly region: string;
  /** For messages. */
  readonly title: string;
  api(): Cluster;
  /** The Cluster beside this one through which a replica is cloned again. */
  staging(): Site;
  read(signal: AbortSignal): Promise<KubeObject | undefined>;
  /** Fails if the Cluster has changed since it was read, so that a decision never acts on an outdated role. */
  patch(
    cluster: KubeObject,
    patch: { readonly metadata?: object; readonly spec?: object },
    signal: AbortSignal,
  ): Promise<KubeObject>;
  list(type: ResourceType, signal: AbortSignal): Promise<readonly KubeObject[]>;
  /** Asks the primary instance, or a replica Cluster's designated primary. @returns why it did not answer, if so */
  instance(cluster: KubeObject, signal: AbortSignal): Promise<InstanceStatus | string>;
}

export function siteIn(region: string, key: NamespacedName, subject: Subject, deps: ReplicatorDeps): Site {
  const { namespace, name } = key;
  const api = (): Cluster => clusterOf(region, subject.scenario, deps);
  return {
    ...key,
    region,
    title: `Cluster ${namespace}/${name} in ${region}`,
    api,
    staging: () =>
      siteIn(region, { namespace, name: boundedName(`${name}-reclone`, MAX_NAME) }, subject, deps),
    read: (signal) => api().get(CNPG_CLUSTERS, key, signal),
    patch: ({ metadata: { resourceVersion } }, patch, signal) => {
      return api().mergePatch(
        CNPG_CLUSTERS,
        key,
        { ...patch, metadata: { ...patch.metadata, resourceVersion } },
        signal,
      );
    },
    list: async (type, signal) =>
      (await api().list(type, { namespace, labelSelector: `${CLUSTER_LABEL}=${name}` }, signal)).items,
    instance: async (cluster, signal) => {
      const pod = textAt(cluster, 'status', 'currentPrimary') ?? '';
      if (pod === '') return 'it has no instance yet';
      const path = `/api/v1/namespaces/${namespace}/pods/https:${encodeURIComponent(pod)}:8000/proxy/pg/status`;
      try {
        const status = instanceStatus.safeParse(
          parseJson(await api().raw(path, signal, { attempts: 1 })),
        ).data;
        return status === undefined || status.systemID === ''
          ? `PostgreSQL is not running in Pod ${pod}`
          : status;
      } catch (error) {
        if (!(error instanceof KubeError)) throw error;
        return error.denial === 'rbac'
          ? `Antipode may not read its status: install the chart in ${region} with replicators.cloudNativePG=true`
          : `Pod ${pod} does not report its status (${error.code})`;
      }
    },
  };
}
