/** Readiness of replicated workloads. A rollout is complete when all desired replicas are available and updated. */
import { at, numberAt, textAt } from '../../../api/fields.ts';
import type { KubeObject } from '../../../api/object.ts';
import { kindOf } from '../../objects/kinds.ts';
import { SCALED_KINDS } from '../../objects/pod-template.ts';
import { conditionOf } from '../../objects/status.ts';
import type { Readiness, ReadinessRule } from '../types.ts';
import { awaitObservedGeneration, describeCondition, failed, progressing, ready } from './verdict.ts';

export const deployment: ReadinessRule = (object) => {
  const unobserved = awaitObservedGeneration(object);
  if (unobserved !== undefined) return unobserved;
  const counts = countsOf(object);
  const { wanted, total } = counts;
  const isPaused = at(object, 'spec', 'paused') === true;
  if (isPaused && total === 0 && wanted > 0) {
    return failed(`0 of ${wanted} replicas: the Deployment is paused and starts no pods until it is resumed`);
  }
  // A paused Deployment keeps pods of an older template on purpose.
  const state = rolledOut(object, isPaused ? { ...counts, updated: wanted, total: wanted } : counts);
  return withPassedDeadline(object, state);
};

/**
 * An exceeded progress deadline is only reported, because the controller keeps trying. Otherwise an execution that
 * follows a failed one would find the old condition and fail immediately, even after the cause was fixed.
 */
function withPassedDeadline(object: KubeObject, state: Readiness): Readiness {
  const progress = conditionOf(object, 'Progressing');
  if (state.kind !== 'progressing' || progress?.reason !== 'ProgressDeadlineExceeded') return state;
  return progressing(`${state.message}; ${progress.message ?? 'its progress deadline has passed'}`);
}

export const statefulSet: ReadinessRule = (object) => {
  const counts = countsOf(object);
  // Pods below the partition, and all under OnDelete, stay at the older revision on purpose.
  const partition = numberAt(object, 'spec', 'updateStrategy', 'rollingUpdate', 'partition') ?? 0;
  const older = updatesOnDelete(object) ? counts.wanted : Math.min(partition, counts.wanted);
  return awaitObservedGeneration(object) ?? rolledOut(object, { ...counts, updated: counts.updated + older });
};

export const daemonSet: ReadinessRule = (object) => {
  const { wanted, available } = daemonsOf(object);
  const updated = updatesOnDelete(object) ? wanted : statusCount(object, 'updatedNumberScheduled');
  return awaitObservedGeneration(object) ?? rolledOut(object, { wanted, total: wanted, available, updated });
};

const updatesOnDelete = (object: KubeObject): boolean =>
  textAt(object, 'spec', 'updateStrategy', 'type') === 'OnDelete';

/** ReplicaSets and ReplicationControllers have a single template, so their replicas are never outdated. */
export const replicaSet: ReadinessRule = (object) => {
  const counts = countsOf(object);
  return awaitObservedGeneration(object) ?? rolledOut(object, { ...counts, updated: counts.wanted });
};

export interface Replicas {
  readonly wanted: number;
  readonly available: number;
}

/** Returns the replica counts of a workload, or undefined for kinds that have none. */
export function replicasOf(object: KubeObject): Replicas | undefined {
  const kind = kindOf(object);
  if (kind === 'DaemonSet.apps') return daemonsOf(object);
  return SCALED_KINDS.has(kind) ? scaleOf(object) : undefined;
}

interface Counts extends Replicas {
  /** All existing replicas, including outdated and extra ones. */
  readonly total: number;
  readonly updated: number;
}

const statusCount = (object: KubeObject, field: string): number => numberAt(object, 'status', field) ?? 0;

const scaleOf = (object: KubeObject): Replicas => ({
  wanted: numberAt(object, 'spec', 'replicas') ?? 1,
  available: statusCount(object, 'availableReplicas'),
});

const daemonsOf = (object: KubeObject): Replicas => ({
  wanted: statusCount(object, 'desiredNumberScheduled'),
  available: statusCount(object, 'numberAvailable'),
});

const countsOf = (object: KubeObject): Counts => ({
  ...scaleOf(object),
  total: statusCount(object, 'replicas'),
  updated: statusCount(object, 'updatedReplicas'),
});

function rolledOut(object: KubeObject, { wanted, total, updated, available }: Counts): Readiness {
  if (available < wanted)
    return progressing(withCause(object, `${available} of ${wanted} replicas available`));
  if (updated < wanted) return progressing(withCause(object, `${updated} of ${wanted} replicas updated`));
  if (total > wanted) return progressing(`waiting for ${total - wanted} extra replicas to terminate`);
  return ready;
}

/** Appends the reason why pods cannot be created, such as an exceeded quota, if the controller reports one. */
function withCause(object: KubeObject, message: string): string {
  const failure = conditionOf(object, 'ReplicaFailure');
  return failure?.status === 'True'
    ? `${message}: ${describeCondition(failure, 'pods cannot be created')}`
    : message;
}
