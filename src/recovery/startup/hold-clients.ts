/**
 * Keeps clients and operators away from the members of a database until they have joined. Each member may start as a
 * primary, and a write that reached a second one would be lost. A NetworkPolicy does this, because an operator undoes
 * changes to its Services and labels.
 *
 * The policy's owner is a Job without Pods. Kubernetes deletes both at the Job's deadline, so a hold also ends if the
 * execution is cancelled or Antipode is gone. Ending it earlier needs no permission to delete.
 */
import { fieldsAt } from '../../api/fields.ts';
import { type KubeObject, objectKey } from '../../api/object.ts';
import { boundedName, PLACEHOLDER_LABEL } from '../../api/ownership.ts';
import { FENCE_EXEMPT_LABEL } from '../../api/v1alpha1/dr-scenario-replicators.ts';
import { type Member, membersToJoin } from '../../domain/data/startup/members.ts';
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
  const { cluster, stepTimeout } = context;
  if ((await runningMembers(members, context, signal)).length > 0) return;
  const metadata = { ...holdOf(set), labels: { [PLACEHOLDER_LABEL]: 'hold', [FENCE_EXEMPT_LABEL]: 'true' } };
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

/** @throws KubeError */
export const isHeld = async (set: KubeObject, { cluster }: StartContext, signal: AbortSignal) =>
  (await cluster.get(NETWORK_POLICIES, holdOf(set), signal)) !== undefined;

/** Idempotent. The policy selects no Pod from now on, because its deletion may take a while. @throws KubeError */
export async function admitClients(
  set: KubeObject,
  { cluster }: StartContext,
  signal: AbortSignal,
): Promise<void> {
  const podSelector = { matchLabels: { [PLACEHOLDER_LABEL]: 'none' } };
  for (const [type, spec] of [
    [NETWORK_POLICIES, { podSelector }],
    [JOBS, { activeDeadlineSeconds: 1 }],
  ] as const)
    await unlessCode(cluster.mergePatch(type, holdOf(set), { spec }, signal), 'NotFound', undefined);
}
