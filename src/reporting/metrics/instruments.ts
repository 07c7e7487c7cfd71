/**
 * The kinds of metrics. Collected gauges are computed at scrape time, so that deleted objects disappear and ages are
 * current.
 */
import { Counter, Gauge, Histogram, type Registry } from 'prom-client';

type Labels = Readonly<Record<string, string>>;

type SetSample = (labels: Labels, value: number | undefined) => void;

/**
 * Creates gauges that are read from each known object on each scrape. A sample without a value is omitted.
 * @param label the label that holds the object's name
 */
export const collectedGauges =
  <Facts>(registry: Registry, label: string, known: ReadonlyMap<string, Facts>) =>
  (name: string, help: string, labelNames: string[], read: (facts: Facts, set: SetSample) => void): void => {
    const gauge = new Gauge({
      name,
      help,
      labelNames: [label, ...labelNames],
      registers: [registry],
      collect: () => {
        gauge.reset();
        for (const [object, facts] of known)
          read(
            facts,
            (labels, value) => value === undefined || gauge.set({ [label]: object, ...labels }, value),
          );
      },
    });
  };

/** Creates instruments that keep their samples. Histogram buckets are in seconds. */
export const instruments = (registry: Registry) => ({
  gauge: (name: string, help: string, labelNames: string[] = []) =>
    new Gauge({ name, help, labelNames, registers: [registry] }),
  counter: (name: string, help: string, labelNames: string[] = []) =>
    new Counter({ name, help, labelNames, registers: [registry] }),
  histogram: (name: string, help: string, labelNames: string[], buckets: number[]) =>
    new Histogram({ name, help, labelNames, buckets, registers: [registry] }),
});

export const REQUEST_BUCKETS = [0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1, 2.5, 5, 10, 30];
export const STEP_BUCKETS = [0.25, 0.5, 1, 2.5, 5, 10, 20, 30, 60, 120, 300, 600, 1800];

/** The fields of a condition that metrics expose. */
export interface ConditionState {
  readonly type: string;
  readonly status: string;
  readonly reason?: string;
}

/**
 * Exposes the status conditions of one kind as a gauge, for alerts.
 * @param label the label that holds the object's name
 */
export function conditionMetrics(registry: Registry, metric: string, label: 'region' | 'policy') {
  const known = new Map<string, readonly ConditionState[]>();
  const help = `1 for the current status of each ${label} condition.`;
  collectedGauges(registry, label, known)(metric, help, ['condition', 'status'], (conditions, set) => {
    for (const { type, status } of conditions) set({ condition: type, status }, 1);
  });
  return {
    record: (name: string, conditions: readonly ConditionState[]): void => void known.set(name, conditions),
    forget: (name: string) => void known.delete(name),
  };
}
