/**
 * Keeps clients and operators away from the members of a database until they have joined. Each member may start as a
 * primary, and a write that reached a second one would be lost. A NetworkPolicy does this, because an operator undoes
 * changes to its Services and labels. Another one may admit both, so the chart's joining-policy.yaml reads this one, and
 * keeps the operator from labelling a member for its primary's Service.
 *
 * The policy's owner is a Job without Pods. Kubernetes deletes both at the Job's deadline, so a hold also ends if
 * Antipode is gone. Ending it earlier needs no permission to delete.
 */
import { fieldsAt } from '../../api/fields.ts';
import { type KubeObject, objectKey } from '../../api/object.ts';
import { boundedName, HELD_BY_LABEL, PLACEHOLDER_LABEL } from '../../api/ownership.ts';
import { FENCE_EXEMPT_LABEL } from '../../api/v1alpha1/dr-scenario-replicators.ts';
import { type Member, membersToJoin } from '../../domain/data/startup/members.ts';
import type { Cluster } from '../../system/kube/cluster.ts';
import { createIfAbsent, unlessCode } from '../../system/kube/requests.ts';
import { JOBS, NETWORK_POLICIES } from '../../system/kube/resource-types.ts';
import { outcomeOf, withSecondAttempt } from '../../system/request-outcome.ts';
import { runningMembers, type StartContext } from './context.ts';

const holdOf = ({ metadata: { namespace = '', name } }: KubeObject) => ({
  namespace,
  name: boundedName(`antipode-joining-${name}`, 63),
});

/** Idempotent, and never interrupts a running member. A failure only warns, because the database must start. */
export async function holdClients(
  set: KubeObject,
  context: StartContext,
  signal: AbortSignal,
): Promise<void> {
  const members = membersToJoin(set, context);
  // Other sets need their peers in another StatefulSet, or are sharded and elect for themselves.
  const primaries = members.filter(({ copy }) => copy?.role === 'primary');
  if (primaries.length !== 1 || context.onLostWrites === undefined) return;
  const hold = withSecondAttempt(() => createHold(set, members, context, signal), signal);
  const outcome = await outcomeOf(hold, signal);
  if (outcome.kind !== 'done')
    context.warn(
      `${objectKey(set)} can be reached before its members have joined, so a second primary may accept writes: ${outcome.error.message}`,
    );
}

async function createHold(
  set: KubeObject,
  members: readonly Member[],
  context: StartContext,
  signal: AbortSignal,
): Promise<void> {
  const { cluster, stepTimeout, executionUid } = context;
  if ((await runningMembers(members, context, signal)).length > 0) return;
  const labels = { [PLACEHOLDER_LABEL]: 'hold', [HELD_BY_LABEL]: executionUid, [FENCE_EXEMPT_LABEL]: 'true' };
  const metadata = { ...holdOf(set), labels };
  // No Pod is created from it. A member's spec meets the namespace's admission policies.
  const template = { spec: { ...fieldsAt(members[0]?.pod, 'spec'), restartPolicy: 'Never' } };
  const timer = { activeDeadlineSeconds: Math.ceil(stepTimeout / 1000), ttlSecondsAfterFinished: 0 };
  const job = { apiVersion: 'batch/v1', kind: 'Job', metadata, spec: { ...timer, parallelism: 0, template } };
  await createIfAbsent(job, cluster, signal);
  const { uid } = (await cluster.get(JOBS, metadata, signal))?.metadata ?? {};
  if (uid === undefined) return;
  const values = members.map(({ name }) => name);
  const podSelector = {
    matchExpressions: [{ key: 'statefulset.kubernetes.io/pod-name', operator: 'In', values }],
  };
  const ownerReferences = [{ apiVersion: job.apiVersion, kind: job.kind, name: metadata.name, uid }];
  const policy = {
    apiVersion: 'networking.k8s.io/v1',
    kind: 'NetworkPolicy',
    metadata: { ...metadata, ownerReferences },
    spec: { podSelector, policyTypes: ['Ingress'], ingress: [{ from: [{ podSelector }] }] },
  };
  await createIfAbsent(policy, cluster, signal);
}

/** @returns the NetworkPolicy that keeps the clients of this workload away. @throws KubeError */
export const holdOn = (set: KubeObject, { cluster }: StartContext, signal: AbortSignal) =>
  cluster.get(NETWORK_POLICIES, holdOf(set), signal);

/** Idempotent. The policy selects no Pod from now on, because its deletion may take a while. @throws KubeError */
export async function admitClients(hold: KubeObject, cluster: Cluster, signal: AbortSignal): Promise<void> {
  const podSelector = { matchLabels: { [PLACEHOLDER_LABEL]: 'none' } };
  const patch = (type: typeof JOBS, spec: object) =>
    unlessCode(cluster.mergePatch(type, hold.metadata, { spec }, signal), 'NotFound', undefined);
  const emptied = await outcomeOf(patch(NETWORK_POLICIES, { podSelector }), signal);
  const expired = await outcomeOf(patch(JOBS, { activeDeadlineSeconds: 1 }), signal);
  // Either change ends the hold, so an admission policy may deny the other.
  if (emptied.kind !== 'done' && expired.kind !== 'done') throw emptied.error;
}

/** Lists the holds of an execution that are still in effect. @throws KubeError */
export async function holdsOf(uid: string, cluster: Cluster, signal: AbortSignal): Promise<KubeObject[]> {
  const labelSelector = `${HELD_BY_LABEL}=${uid}`;
  const { items } = await cluster.list(NETWORK_POLICIES, { labelSelector }, signal);
  return items.filter((one) => fieldsAt(one, 'spec', 'podSelector', 'matchLabels') === undefined);
}

export const isHoldOf = (set: KubeObject, { metadata }: KubeObject): boolean =>
  metadata.namespace === holdOf(set).namespace && metadata.name === holdOf(set).name;

/** Ends the holds that an execution has left in effect. @returns a warning for each. @throws KubeError */
export async function liftHolds(uid: string, cluster: Cluster, signal: AbortSignal): Promise<string[]> {
  const holds = await holdsOf(uid, cluster, signal);
  for (const hold of holds) await admitClients(hold, cluster, signal);
  return holds.map(
    (hold) =>
      `${objectKey(hold)} was lifted before the members of its database had joined, so several may accept writes. Check that only one is the primary`,
  );
}
