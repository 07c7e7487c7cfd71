/** The conditions of objects of one kind as a gauge, for alerts on what the status of an object says. */
import type { Registry } from 'prom-client';
import { collectedGauges } from './collected-gauge.ts';

/** Of a Kubernetes condition, what metrics tell. */
export interface ConditionState {
  readonly type: string;
  readonly status: string;
  readonly reason?: string;
}

/** @param label what the name of the object is told as */
export function conditionMetrics(registry: Registry, metric: string, label: 'scenario' | 'region') {
  const known = new Map<string, readonly ConditionState[]>();
  const help = `1 for the status that the condition of the ${label} has.`;
  collectedGauges(registry)(metric, help, [label, 'condition', 'status'], (set) => {
    for (const [name, conditions] of known)
      for (const { type, status } of conditions) set({ [label]: name, condition: type, status }, 1);
  });
  return {
    tell: (name: string, conditions: readonly ConditionState[]) => void known.set(name, conditions),
    forget: (name: string) => void known.delete(name),
  };
}
