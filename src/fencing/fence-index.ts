/** Finds the few scenarios that have a fence with one list per region, instead of one request per scenario. */
import type { Placement } from '../api/v1alpha1/placement.ts';
import type { Clock, Millis } from '../domain/time.ts';
import { KubeError } from '../kube/errors.ts';
import { ADMISSION_POLICIES } from '../kube/resource-types.ts';
import { sharedRead } from '../kube/shared-read.ts';
import { FENCE_READ_TIMEOUT, type FenceTarget, readFence } from './fence.ts';
import { fenceName } from './policy.ts';

/**
 * Like `readFence`, but misses a fence that was created within the last `maxAge`.
 * @throws KubeError, DeadlineExceededError
 */
export type FenceIndex = (
  place: FenceTarget,
  maxAge: Millis,
  signal: AbortSignal,
) => Promise<Placement | undefined>;

export function createFenceIndex(clock: Clock): FenceIndex {
  const policyNames = sharedRead(clock, FENCE_READ_TIMEOUT, async (cluster, signal) => {
    try {
      const { items } = await cluster.list(ADMISSION_POLICIES, {}, signal);
      return new Set(items.map(({ metadata }) => metadata.name));
    } catch (error) {
      // RBAC may still allow reading a policy by name.
      if (error instanceof KubeError && error.code === 'Forbidden') return undefined;
      throw error;
    }
  });
  return async (place, maxAge, signal) => {
    const names = await policyNames(place.cluster, maxAge, signal);
    return names === undefined || names.has(fenceName(place.scenario)) ? readFence(place, signal) : undefined;
  };
}
