/** Attends to a workload that a restore step waits for: starts the Pods that it holds back, and explains the wait. */

import { type KubeObject, objectKey } from '../../../api/object.ts';
import { kindOf } from '../../../domain/graph/kinds.ts';
import { WORKLOAD_KINDS } from '../../../domain/graph/pod-template.ts';
import { seconds } from '../../../domain/time.ts';
import { whyPodsAreUnready } from '../../../domain/workloads/unready-pods.ts';
import { listOf } from '../../../kube/requests.ts';
import { startMembersTogether } from '../../../replication/restore/joint-start.ts';
import { EVENT, POD } from '../../../replication/volumes/kinds.ts';
import { classifyFailure } from '../../../request-outcome.ts';
import type { RestoreContext } from './in-region.ts';

/** A shorter wait is not worth listing Pods and Events for. */
const EXPLAIN_AFTER = seconds(10);

/** @returns details for the step's message. Errors are among them, because the workload may still become ready. */
export async function attendToWorkload(
  workload: KubeObject,
  { reader: { cluster }, point, age, world, deps }: RestoreContext,
  signal: AbortSignal,
): Promise<readonly string[]> {
  if (!WORKLOAD_KINDS.includes(kindOf(workload))) return [];
  const { namespace = '' } = workload.metadata;
  const failureTo = (action: string) => (error: unknown) => {
    const failure = classifyFailure(error);
    if (signal.aborted || failure === undefined) throw error;
    return `cannot ${action}: ${failure.error.message}`;
  };
  const hasData = (pvc: KubeObject): boolean =>
    (point.manifest.volumes ?? []).some(
      ({ claim, strategy }) => claim === objectKey(pvc) && strategy !== 'Exclude',
    );
  const start = { hasData, spec: world.acceptedSpec, now: deps.clock.now() };
  const explain = async () =>
    whyPodsAreUnready(
      workload,
      await listOf(cluster, POD, { namespace }, signal),
      await listOf(cluster, EVENT, { namespace, fieldSelector: 'type=Warning' }, signal),
    );
  return [
    await startMembersTogether(workload, start, cluster, signal).catch(failureTo('start its Pods together')),
    age < EXPLAIN_AFTER ? undefined : await explain().catch(failureTo('read its Pods and Events')),
  ].filter((detail) => typeof detail === 'string');
}
