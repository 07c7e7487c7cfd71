/** Decides whether the operator has finished the preview for a given generation of a draft. Pure. */
import type { DRScenarioStatus } from '../../../src/api/v1alpha1/dr-scenario.ts';

export type Progress =
  | { readonly kind: 'waiting' }
  | { readonly kind: 'seen' }
  /** `message` comes from the operator. */
  | { readonly kind: 'failed'; readonly message: string };

/** @param status undefined until the watch has delivered the draft */
export function progressOf(status: DRScenarioStatus | undefined, generation: number): Progress {
  const { conditions = [], graph } = status ?? {};
  const refusal = conditions.find(
    (one) =>
      (one.type === 'Accepted' || one.type === 'Replicated') &&
      one.status === 'False' &&
      one.observedGeneration === generation,
  );
  if (refusal !== undefined) return { kind: 'failed', message: refusal.message };
  return graph?.observedGeneration === generation ? { kind: 'seen' } : { kind: 'waiting' };
}
