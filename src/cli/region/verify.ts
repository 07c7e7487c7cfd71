/** Waits for the operator's own check of a region, because the user's machine may have routes that its Pod lacks. */

import { regionHealthStatus } from '../../api/v1alpha1/region-health.ts';
import { findCondition } from '../../domain/base/conditions.ts';
import { formatDuration, type Millis, seconds } from '../../domain/base/time.ts';
import type { Cluster } from '../../system/kube/cluster.ts';
import { REGIONS } from '../../system/kube/resource-types.ts';
import { pollUntil } from '../../system/runtime/poll.ts';
import type { CliContext } from '../context.ts';
import type { Finding } from '../doctor/finding.ts';
import { checkOperators } from '../doctor/operator.ts';
import { checkRegions } from '../doctor/regions.ts';

/** Covers several health checks, so that one slow first connection is not reported as a failure. */
const SETTLING_PERIOD = seconds(20);

export interface Verification {
  readonly name: string;
  /** The digest of the kubeconfig that was stored. */
  readonly digest: string | undefined;
  readonly operatorNamespace: string;
  readonly timeout: Millis;
}

/** @throws KubeError */
export async function verifyRegion(
  objective: Cluster,
  { name, digest, operatorNamespace, timeout }: Verification,
  { clock, signal }: Pick<CliContext, 'clock' | 'signal'>,
): Promise<readonly Finding[]> {
  let shard = '';
  let firstReport: Millis | undefined;
  const findings = await pollUntil({ clock, interval: seconds(1) }, signal, async (elapsed) => {
    const region = await objective.get(REGIONS, { name }, signal);
    const status = regionHealthStatus.safeParse(region?.['status']).data;
    shard = status?.operator?.shard ?? '';
    // There is no digest for an unusable kubeconfig.
    const isCurrent =
      status?.observedGeneration !== undefined &&
      status.observedGeneration === region?.metadata.generation &&
      (status.kubeconfigDigest ?? digest) === digest;
    if (!isCurrent) return elapsed < timeout ? undefined : [notChecked(name, operatorNamespace, timeout)];
    firstReport ??= elapsed;
    const isHealthy = findCondition(status.conditions ?? [], 'Healthy')?.status === 'True';
    const isSettled = isHealthy || elapsed >= Math.min(timeout, firstReport + SETTLING_PERIOD);
    // A new fence agent has not had the time to answer.
    const conditions = status.conditions?.filter(({ type }) => type !== 'SelfFencing') ?? [];
    return isSettled ? checkRegions([{ name, status: { ...status, conditions } }]) : undefined;
  });
  // If nothing changed, the status could be from an operator that has stopped since.
  const leader = await checkOperators(objective, { operatorNamespace }, { clock, signal });
  const concerned = ['operator', 'clocks', `shard ${shard}`];
  return [...findings, ...leader.filter(({ state, about }) => state !== 'Good' && concerned.includes(about))];
}

const notChecked = (name: string, namespace: string, timeout: Millis): Finding => ({
  state: 'Wrong',
  about: `region ${name}`,
  message: `the operator has not checked it within ${formatDuration(timeout)}`,
  remedy: `see kubectl -n ${namespace} get pods`,
});
