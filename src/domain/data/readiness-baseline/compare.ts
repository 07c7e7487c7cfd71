/**
 * Compares a restored object with its readiness baseline. Matching the source is good enough: an object that was
 * already broken is not waited for, and a workload that had two of three replicas is ready with two.
 */
import type { KubeObject } from '../../../api/object.ts';
import { replicasOf } from '../../graph/readiness/replicas.ts';
import { awaitObservedGeneration, ready } from '../../graph/readiness/verdict.ts';
import type { Readiness } from '../../graph/types.ts';
import type { UnreadyState } from './unready-state.ts';

export interface BaselineComparison {
  readonly state: Readiness;
  /** Shown after the name of an object that only matches its baseline. */
  readonly remark?: string;
}

/**
 * @param baseline undefined if the object was ready in the source, or its state is unknown
 * @param state the result of the readiness rules
 * @param object the live object, or undefined if it does not exist
 */
export function compareWithBaseline(
  baseline: UnreadyState | undefined,
  state: Readiness,
  object: KubeObject | undefined,
): BaselineComparison {
  if (baseline === undefined || object === undefined || state.kind === 'ready') return { state };
  return meetsBaseline(baseline, object)
    ? { state: ready, remark: `matches its state in the source: ${baseline.message}` }
    : { state };
}

function meetsBaseline({ available = 0 }: UnreadyState, object: KubeObject): boolean {
  if (available === 0) return true;
  const now = replicasOf(object);
  return (
    now !== undefined &&
    awaitObservedGeneration(object) === undefined &&
    now.available >= Math.min(available, now.wanted)
  );
}
