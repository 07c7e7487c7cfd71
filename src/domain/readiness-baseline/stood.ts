/**
 * This file says how an object stands in the source when it is not ready. It uses the
 * rules that decide after a restore, so that both can be compared.
 */
import { numberAt } from '../../api/fields.ts';
import { cut } from '../../api/fitted.ts';
import type { KubeObject } from '../../api/object.ts';
import { kindOf } from '../graph/kinds.ts';
import { replicasOf } from '../graph/readiness/replicas.ts';
import { readinessOf } from '../graph/readiness.ts';
import type { ReadinessContext } from '../graph/types.ts';
import { readinessByRules } from '../graph/user-rules/readiness.ts';

export interface Stood {
  /** It lacked this, as a verdict of readiness says it. */
  readonly message: string;
  /** So many replicas were available, where the object counts them. */
  readonly available?: number | undefined;
}

/** This is enough for the sentence of a controller; there may be one for every object of a point. */
const MAX_MESSAGE = 256;

/** @returns undefined when it is ready, or has not had the chance yet: a Job that runs */
export function stoodOf(object: KubeObject, context: ReadinessContext): Stood | undefined {
  const state = readinessOf(object, context);
  if (state.kind === 'ready' || isRunning(object)) return undefined;
  const stood = { message: cut(state.message, MAX_MESSAGE) };
  const replicas = replicasOf(object);
  if (replicas === undefined || readinessByRules(context.rules, object) !== undefined) return stood;
  const { available, wanted } = replicas;
  // In the middle of a rollout all may serve, though not all by the newest template.
  return available < wanted ? { ...stood, available } : undefined;
}

/** What comes after a Job builds on its effects, so one that was at work is waited for. */
function isRunning(object: KubeObject): boolean {
  const count = (field: string) => numberAt(object, 'status', field) ?? 0;
  return kindOf(object) === 'Job.batch' && count('ready') > 0 && count('failed') === 0;
}
