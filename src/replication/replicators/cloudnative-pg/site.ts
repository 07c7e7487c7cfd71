/** Reads and patches the CloudNativePG Cluster of a replicator in one region, and measures its lag behind another. */
import { parseJson, textAt } from '../../../api/fields.ts';
import type { KubeObject } from '../../../api/object.ts';
import { boundedName } from '../../../api/ownership.ts';
import type { Clock } from '../../../domain/base/time.ts';
import {
  CLUSTER_LABEL,
  describePhase,
  hasInstance,
  readsArchive,
  sourceEntryOf,
} from '../../../domain/data/cloudnative-pg/cluster.ts';
import {
  followingOf,
  type InstanceStatus,
  instanceStatus,
  parseLsn,
  positionOf,
  type Trail,
} from '../../../domain/data/cloudnative-pg/following.ts';
import type { Measurement } from '../../../domain/data/cloudnative-pg/replica-state.ts';
import type { NamespacedName } from '../../../domain/records/scenario/replicator-subjects.ts';
import type { Cluster, ResourceType } from '../../../system/kube/cluster.ts';
import { KubeError } from '../../../system/kube/errors.ts';
import { PODS } from '../../../system/kube/resource-types.ts';
import { orError } from '../../../system/runtime/deadline.ts';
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
  readonly clock: Clock;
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
    clock: deps.clock,
    api,
    staging: () =>
      siteIn(region, { namespace, name: boundedName(`${name}-reclone`, MAX_NAME) }, subject, deps),
    read: (signal) => api().get(CNPG_CLUSTERS, key, signal),
    patch: ({ metadata: { resourceVersion } }, patch, signal) =>
      api().mergePatch(
        CNPG_CLUSTERS,
        key,
        { ...patch, metadata: { ...patch.metadata, resourceVersion } },
        signal,
      ),
    list: async (type, signal) =>
      (await api().list(type, { namespace, labelSelector: `${CLUSTER_LABEL}=${name}` }, signal)).items,
    instance: async (cluster, signal) => {
      const pod = textAt(cluster, 'status', 'currentPrimary') ?? '';
      if (pod === '') return 'it has no instance yet';
      const path = `/api/v1/namespaces/${namespace}/pods/https:${encodeURIComponent(pod)}:8000/proxy/pg/status`;
      const ask = async (): Promise<string> => api().raw(path, signal, { attempts: 1 });
      const answer = await orError(ask(), KubeError);
      if (answer instanceof KubeError)
        return answer.denial === 'rbac'
          ? `Antipode may not read its status: install the chart in ${region} with replicators.cloudNativePG=true`
          : `Pod ${pod} does not report its status (${answer.code})`;
      const status = instanceStatus.safeParse(parseJson(answer)).data;
      return status === undefined || status.systemID === ''
        ? `PostgreSQL is not running in Pod ${pod}`
        : status;
    },
  };
}

/** @throws KubeError */
export type Measure = (primary: KubeObject, replica: KubeObject, signal: AbortSignal) => Promise<Measurement>;

/** Reads a primary and one of its replicas, and remembers the positions from which the lag is measured. */
export function measurer(from: Site, to: Site, clock: Clock): Measure {
  let last: { readonly uid: string | undefined; readonly trail: Trail } | undefined;
  return async (primaryCluster, cluster, signal) => {
    if (!hasInstance(cluster)) return { kind: 'Cloning', problem: describePhase(cluster) };
    const at = clock.now();
    const primary = await from.instance(primaryCluster, signal);
    if (typeof primary === 'string') return { kind: 'Unknown', problem: `${from.title}: ${primary}` };
    const answer = await to.instance(cluster, signal);
    const replica = typeof answer === 'string' ? undefined : answer;
    const lsn = parseLsn(primary.currentLsn);
    if (!primary.isPrimary || lsn === undefined || replica?.isPrimary === true)
      return { kind: 'Unknown', problem: 'the Clusters are still changing their roles' };
    // The primary has usually just moved on since it was asked.
    const since =
      replica !== undefined && positionOf(replica) > lsn
        ? await from.instance(primaryCluster, signal)
        : primary;
    const latest = typeof since === 'string' ? undefined : parseLsn(since.currentLsn);
    if (latest === undefined) return { kind: 'Unknown', problem: `${from.title} has stopped` };
    const { uid } = cluster.metadata;
    const { trail, ...following } = followingOf(last?.uid === uid ? last?.trail : undefined, {
      at,
      primary,
      replica,
      latest,
      applicationName: textAt(sourceEntryOf(cluster), 'connectionParameters', 'application_name'),
      readsArchive: readsArchive(cluster),
    });
    last = { uid, trail };
    return { ...following, problem: typeof answer === 'string' ? `${to.title}: ${answer}` : undefined };
  };
}
