/**
 * Decides whether the target of a planned move may have accepted writes before the rollback. Clients inside its cluster
 * reach it before DNS is switched, and nothing copies their writes back. Only an observation rules that out. Pure.
 */
import { arrayAt, numberAt, textAt } from '../../../api/fields.ts';
import type { KubeObject } from '../../../api/object.ts';
import type { StepStatus } from '../../../api/v1alpha1/dr-execution.ts';
import type { RolledBackWrites } from '../../../api/v1alpha1/placement.ts';
import { WORKLOAD_KINDS } from '../../graph/objects/pod-template.ts';
import { formatDuration, millis } from '../../time.ts';
import { subjectOf } from '../step-kinds.ts';
import { hasBegun, isCommitted } from './rollback.ts';

type Steps = readonly StepStatus[];

/** The `token` of the withdraw step: while it stops the target's Pods, and once it has seen them gone. */
export const STOPPED = { Idle: 'NeverRan', Ran: 'Stopped' } as const;
export type TargetActivity = keyof typeof STOPPED;

/** A container that is only being created may start before its Pod is deleted. */
const CANNOT_START = ['ErrImagePull', 'ImagePullBackOff', 'InvalidImageName', 'CreateContainerConfigError'];

function mayHaveRun(pod: KubeObject): boolean {
  if (textAt(pod, 'spec', 'nodeName') === undefined) return false;
  const containers = arrayAt(pod, 'status', 'containerStatuses');
  const neverStarted = (container: unknown): boolean =>
    CANNOT_START.includes(textAt(container, 'state', 'waiting', 'reason') ?? '') &&
    !numberAt(container, 'restartCount');
  return containers.length === 0 || !containers.every(neverStarted);
}

/** @param pods the application's Pods in the target, read behind the fence and before any is deleted for this reading */
export function targetActivity(steps: Steps, pods: readonly KubeObject[]): TargetActivity {
  const earlier = steps.find(({ kind }) => kind === 'Withdraw')?.token;
  if (earlier === 'Ran' || pods.some(mayHaveRun) || hasBegun(steps, 'Promote')) return 'Ran';
  if (earlier === 'Idle') return 'Idle';
  const workloads = steps.filter(
    (step) =>
      step.kind === 'Restore' && WORKLOAD_KINDS.some((kind) => subjectOf(step).startsWith(`${kind}/`)),
  );
  // Pods that ran may be gone already, so their absence proves nothing.
  const mayBeGone = workloads.some(
    ({ phase, startedAt }) => phase === 'Succeeded' || (startedAt !== undefined && pods.length === 0),
  );
  return mayBeGone ? 'Ran' : 'Idle';
}

/** Returns the period in which the target of an uncommitted planned move may have accepted writes, if there is one. */
export function rolledBackWrites(steps: Steps = []): RolledBackWrites | undefined {
  const since = steps.find(({ kind }) => kind === 'Open')?.startedAt;
  const { token, finishedAt } = steps.find(({ kind }) => kind === 'Withdraw') ?? {};
  if (since === undefined || !hasBegun(steps, 'Close') || isCommitted(steps) || token === STOPPED.Idle)
    return undefined;
  return { since, ...(token === STOPPED.Ran && finishedAt !== undefined && { until: finishedAt }) };
}

export function describeWrites({ since, until }: RolledBackWrites, source: string, target: string): string {
  const period =
    until === undefined
      ? `from ${since} until it is fenced (not confirmed yet)`
      : `for up to ${formatDuration(millis(Math.max(1000, Date.parse(until) - Date.parse(since))))} (${since} to ${until})`;
  return `${target} may have accepted writes ${period}, which are not in ${source}. Its PVCs are kept`;
}
