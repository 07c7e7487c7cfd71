/**
 * Holds a restored object against how it stood in the source: as good as it was
 * is good. What was broken before is not waited for, and what had two of three
 * replicas is there with two.
 */
import type { KubeObject } from '../../api/object.ts';
import { replicasOf } from '../graph/readiness/replicas.ts';
import { observed, ready } from '../graph/readiness/verdict.ts';
import type { Readiness } from '../graph/types.ts';
import type { Stood } from './stood.ts';

export interface Held {
  readonly state: Readiness;
  /** What is to be told, after its name, of one that is as good as it was and no better. */
  readonly remark?: string;
}

/**
 * @param state by the rules of readiness
 * @param stood undefined: it was ready, or that is not known
 * @param object as it is now; undefined when it is not there
 */
export function heldAgainst(
  stood: Stood | undefined,
  state: Readiness,
  object: KubeObject | undefined,
): Held {
  if (stood === undefined || object === undefined || state.kind === 'ready') return { state };
  return isAsGood(stood, object)
    ? { state: ready, remark: `is as in the source: ${stood.message}` }
    : { state };
}

function isAsGood({ available = 0 }: Stood, object: KubeObject): boolean {
  if (available === 0) return true;
  const now = replicasOf(object);
  return (
    now !== undefined && observed(object) === undefined && now.available >= Math.min(available, now.wanted)
  );
}
