/** How far a mover Pod is with its task. The Pod is the only record, so any process can resume following it. Pure. */
import type { KubeObject } from '../../../api/object.ts';
import { elapsed, fromRfc3339, type Instant, type Millis } from '../../base/time.ts';
import { podState } from './pod.ts';
import type { MoverResult } from './task.ts';

/** When the Pod got its task, by the operator's clock, because the region's clock may differ. */
export const STARTED_ANNOTATION = 'antipode.dev/started-at';

/** Earlier operators did not annotate all Pods. */
export const startOfTask = ({ metadata }: KubeObject): Instant | undefined =>
  fromRfc3339(metadata.annotations?.[STARTED_ANNOTATION] ?? metadata.creationTimestamp ?? '');

export type PodRun = { readonly pod: KubeObject; readonly age: Millis } & (
  | { readonly kind: 'PodStarting' | 'PodRunning' | 'PodTerminating' }
  /** It has not started within its timeout. */
  | { readonly kind: 'PodOverdue' }
  /** The operator was interrupted before it created the Pod's Secret, or can no longer send it a task. */
  | { readonly kind: 'PodWithoutTask' }
  | { readonly kind: 'PodEnded'; readonly result: MoverResult }
);

export interface RunFacts {
  readonly now: Instant;
  readonly startTimeout: Millis;
  readonly lacksTask: boolean;
}

export function podRun(pod: KubeObject, { now, startTimeout, lacksTask }: RunFacts): PodRun {
  const run = { pod, age: elapsed(startOfTask(pod) ?? now, now) };
  if (pod.metadata.deletionTimestamp !== undefined) return { ...run, kind: 'PodTerminating' };
  const state = podState(pod);
  if (state.kind === 'ended') return { ...run, kind: 'PodEnded', result: state.result };
  if (state.kind === 'running') return { ...run, kind: 'PodRunning' };
  if (lacksTask) return { ...run, kind: 'PodWithoutTask' };
  return { ...run, kind: run.age < startTimeout ? 'PodStarting' : 'PodOverdue' };
}
