/** Updates and finds status conditions. */
import type { Condition } from '../../api/v1alpha1/common.ts';
import { type Instant, toRfc3339 } from './time.ts';

export interface ConditionUpdate {
  readonly type: string;
  readonly status: 'True' | 'False' | 'Unknown';
  /** From the catalogue of the kind, in src/api/v1alpha1/reasons/. */
  readonly reason: string;
  readonly message: string;
  /** The generation that the condition describes. Default: the object's generation. */
  readonly observedGeneration?: number | undefined;
}

/** Each kind instantiates this with the reasons of its catalogue. */
export const conditionUpdate = <Reason extends string, Type extends string = string>(
  type: Type,
  status: ConditionUpdate['status'],
  reason: Reason,
  message: string,
): ConditionUpdate & { readonly type: Type; readonly reason: Reason } => ({ type, status, reason, message });

/**
 * Applies updates to conditions. `lastTransitionTime` changes only when the status does. The order is preserved, and
 * conditions without an update are unchanged.
 */
export function withConditions(
  before: readonly Condition[],
  updates: readonly ConditionUpdate[],
  generation: number,
  now: Instant,
): Condition[] {
  const merged = new Map(before.map((condition) => [condition.type, condition]));
  for (const update of updates) {
    const previous = merged.get(update.type);
    const unchanged = previous !== undefined && previous.status === update.status;
    merged.set(update.type, {
      ...update,
      observedGeneration: update.observedGeneration ?? generation,
      lastTransitionTime: unchanged ? previous.lastTransitionTime : toRfc3339(now),
    });
  }
  return [...merged.values()];
}

export function findCondition<C extends { readonly type?: string }>(
  conditions: readonly C[] | undefined,
  type: string,
): C | undefined {
  return conditions?.find((condition) => condition.type === type);
}
