/**
 * A Pod that has the only copy of a database is isolated instead of deleted. Without its labels and owners, no Service
 * selects it and no controller deletes it, and a NetworkPolicy denies its traffic. It runs until a user deletes it.
 */

import { at, isFields, parseJson } from '../../api/fields.ts';
import { controllerOf, groupOf, type KubeObject } from '../../api/object.ts';
import { ONLY_COPY_LABEL } from '../../api/ownership.ts';
import type { Side } from '../../api/v1alpha1/placement.ts';
import { firstFew } from '../../domain/base/first-few.ts';
import { belongsTo } from '../../domain/executions/fencing/pod-membership.ts';
import { isCustom } from '../../domain/objects/kinds.ts';
import { claimNamesOf } from '../../domain/objects/pod-template.ts';
import { hasTerminated } from '../../domain/objects/status.ts';
import type { Cluster } from '../../system/kube/cluster.ts';
import { createIfAbsent, findOne, listIn } from '../../system/kube/requests.ts';
import { NETWORK_POLICIES, PODS } from '../../system/kube/resource-types.ts';

/** The labels and owners that the Pod had, as JSON. */
const DETACHED_ANNOTATION = 'antipode.dev/detached-from';

/** The application has run elsewhere since, so the Pod never returns to service. */
const SUPERSEDED_ANNOTATION = 'antipode.dev/superseded';

export const isIsolated = ({ metadata }: KubeObject): boolean =>
  metadata.labels?.[ONLY_COPY_LABEL] !== undefined;

function attached(pod: KubeObject): KubeObject {
  const before = parseJson(pod.metadata.annotations?.[DETACHED_ANNOTATION] ?? '');
  return isFields(before) ? { ...pod, metadata: { ...pod.metadata, ...before } } : pod;
}

const policyOf = ({ metadata: { namespace = '', uid } }: KubeObject) => ({
  namespace,
  name: `antipode-only-copy-${uid}`,
});

/** @throws KubeError */
export async function isolate(cluster: Cluster, pod: KubeObject, signal: AbortSignal): Promise<void> {
  const { name, uid = '', resourceVersion, labels = {}, ownerReferences = [] } = pod.metadata;
  const own = { [ONLY_COPY_LABEL]: uid };
  const policy = {
    apiVersion: 'networking.k8s.io/v1',
    kind: 'NetworkPolicy',
    metadata: {
      ...policyOf(pod),
      labels: own,
      ownerReferences: [{ apiVersion: 'v1', kind: 'Pod', name, uid }],
    },
    spec: { podSelector: { matchLabels: own }, policyTypes: ['Ingress', 'Egress'] },
  };
  await createIfAbsent(policy, cluster, signal);
  const metadata = {
    resourceVersion,
    labels: { ...Object.fromEntries(Object.keys(labels).map((key) => [key, null])), ...own },
    annotations: { [DETACHED_ANNOTATION]: JSON.stringify({ labels, ownerReferences }) },
    ownerReferences: null,
  };
  await cluster.mergePatch(PODS, pod.metadata, { metadata }, signal);
}

/** @returns them with the labels and owners that they had. @throws KubeError */
export const isolatedPods = async (cluster: Cluster, side: Side, signal: AbortSignal) =>
  (await listIn(cluster, PODS, side, signal))
    .filter((pod) => isIsolated(pod) && !hasTerminated(pod))
    .map(attached)
    .filter(belongsTo(side));

/** Built-in controllers adopt a Pod by its labels, but operators do not. A missing owner would have it garbage-collected. */
async function remainingOperators(cluster: Cluster, { metadata }: KubeObject, signal: AbortSignal) {
  const { namespace = '', ownerReferences = [] } = metadata;
  const remaining = ownerReferences.map(async (owner) => {
    const ref = { group: groupOf(owner.apiVersion), kind: owner.kind, namespace, name: owner.name };
    const live = isCustom(ref.group) ? await findOne(cluster, ref, ref, signal) : undefined;
    const { uid, deletionTimestamp } = live?.metadata ?? {};
    // Blocking an owner's deletion can need a permission on its finalizers.
    return uid === owner.uid && deletionTimestamp === undefined
      ? [{ ...owner, blockOwnerDeletion: false }]
      : [];
  });
  return (await Promise.all(remaining)).flat();
}

/** Returns the isolated Pods to their Services and controllers. @throws KubeError */
export async function reattachPods(cluster: Cluster, side: Side, signal: AbortSignal): Promise<void> {
  for (const pod of await isolatedPods(cluster, side, signal)) {
    if (pod.metadata.annotations?.[SUPERSEDED_ANNOTATION] !== undefined) continue;
    const ownerReferences = await remainingOperators(cluster, pod, signal);
    const metadata = {
      ...(ownerReferences.length > 0 && { ownerReferences }),
      labels: { ...pod.metadata.labels, [ONLY_COPY_LABEL]: null },
      annotations: { [DETACHED_ANNOTATION]: null },
    };
    await cluster.remove(NETWORK_POLICIES, policyOf(pod), signal);
    await cluster.mergePatch(PODS, pod.metadata, { metadata }, signal);
  }
}

/** Whether it holds a name or a PVC that the application needs to start in its region again. */
export const blocksReturn = (pod: KubeObject): boolean =>
  controllerOf(pod)?.kind !== 'ReplicaSet' || claimNamesOf(at(pod, 'spec')).length > 0;

/** @throws KubeError */
export function supersede(cluster: Cluster, { metadata }: KubeObject, signal: AbortSignal) {
  const annotations = { [SUPERSEDED_ANNOTATION]: 'true' };
  return cluster.mergePatch(PODS, metadata, { metadata: { annotations } }, signal);
}

export function describeIsolated(pods: readonly KubeObject[], region: string): string {
  const names = pods.map(({ metadata }) => `${metadata.namespace}/${metadata.name}`);
  return `Pod ${firstFew(names, 5)} still runs in ${region}, because it has the only copy of a database. No Service selects it, and a NetworkPolicy denies its traffic. Save its data with kubectl exec, then run there: kubectl -n ${pods[0]?.metadata.namespace} delete pod ${pods[0]?.metadata.name}`;
}
