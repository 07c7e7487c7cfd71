/** Constructors for readiness results, and status helpers that the readiness rules share. */
import { numberAt } from '../../../api/fields.ts';
import type { KubeObject } from '../../../api/object.ts';
import type { StatusCondition } from '../../objects/status.ts';
import type { Readiness } from '../types.ts';

export const ready: Readiness = { kind: 'ready' };
export const progressing = (message: string): Readiness => ({ kind: 'progressing', message });
export const failed = (message: string): Readiness => ({ kind: 'failed', message });

/** Whether a condition or status refers to an older generation. One without `observedGeneration` is never stale. */
export const isStale = ({ observedGeneration }: StatusCondition, { metadata }: KubeObject): boolean =>
  observedGeneration !== undefined && observedGeneration < (metadata.generation ?? 0);

/** Whether a condition is true for the current generation. */
export const isCurrentlyTrue = (condition: StatusCondition | undefined, object: KubeObject): boolean =>
  condition?.status === 'True' && !isStale(condition, object);

export const NOT_OBSERVED_MESSAGE = 'its controller has not seen it yet';

/** @returns a progressing result while the status refers to an older generation, otherwise undefined */
export function awaitObservedGeneration(object: KubeObject): Readiness | undefined {
  const generation = object.metadata.generation ?? 0;
  const observedAt = numberAt(object, 'status', 'observedGeneration') ?? 0;
  return observedAt < generation ? progressing(NOT_OBSERVED_MESSAGE) : undefined;
}

/** Describes a condition by its message, its reason or the fallback text, whichever is set first. */
export function describeCondition(condition: StatusCondition, fallback: string): string {
  return condition.message || condition.reason || fallback;
}
