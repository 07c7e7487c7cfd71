/**
 * Records the state of an object that is not ready in the source. It uses the same readiness rules as a restore, so
 * that the two states are comparable.
 */
import { numberAt } from '../../../api/fields.ts';
import type { KubeObject } from '../../../api/object.ts';
import { truncate } from '../../../api/truncate.ts';
import { replicasOf } from '../../graph/readiness/replicas.ts';
import { readinessOf } from '../../graph/readiness.ts';
import type { ReadinessContext } from '../../graph/types.ts';
import { readinessByRules } from '../../graph/user-rules/readiness.ts';
import { kindOf } from '../../objects/kinds.ts';

export interface UnreadyState {
  /** The readiness message that explains why the object was not ready. */
  readonly message: string;
  /** The number of available replicas, for kinds that have replicas. */
  readonly available?: number | undefined;
}

/** Long enough for a controller's message, and short enough to store one for every object in a point. */
const MAX_MESSAGE = 256;

/** @returns undefined if the object is ready, or is a Job that is still running */
export function unreadyStateOf(object: KubeObject, context: ReadinessContext): UnreadyState | undefined {
  const state = readinessOf(object, context);
  if (state.kind === 'ready' || isRunning(object)) return undefined;
  const stood = { message: truncate(state.message, MAX_MESSAGE) };
  const replicas = replicasOf(object);
  if (replicas === undefined || readinessByRules(context.rules, object) !== undefined) return stood;
  const { available, wanted } = replicas;
  // During a rollout all replicas may be available, even though some run an older template.
  return available < wanted ? { ...stood, available } : undefined;
}

/** A Job's dependants rely on its effects, so a restore must wait for a Job that was running. */
function isRunning(object: KubeObject): boolean {
  const count = (field: string) => numberAt(object, 'status', field) ?? 0;
  return kindOf(object) === 'Job.batch' && count('ready') > 0 && count('failed') === 0;
}
