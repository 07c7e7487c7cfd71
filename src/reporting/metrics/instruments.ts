/**
 * The kinds of metrics. Collected gauges are computed at scrape time, so that deleted objects disappear and ages are
 * current.
 */
import { Counter, Gauge, Histogram, type Registry } from 'prom-client';

type Labels = Readonly<Record<string, string>>;

/** `read` is called on each scrape and must set every sample. */
export type AddGauge = (
  name: string,
  help: string,
  labelNames: string[],
  read: (set: (labels: Labels, value: number) => void) => void,
) => void;

export const collectedGauges =
  (registry: Registry): AddGauge =>
  (name, help, labelNames, read) => {
    const gauge = new Gauge({
      name,
      help,
      labelNames,
      registers: [registry],
      collect: () => {
        gauge.reset();
        read((labels, value) => gauge.set(labels, value));
      },
    });
  };

/** Adds gauges with one sample for each known scenario for which `read` returns a value. */
export const scenarioGauges =
  <Facts>(gauge: AddGauge, known: ReadonlyMap<string, Facts>) =>
  (name: string, help: string, read: (facts: Facts) => number | undefined): void =>
    gauge(name, help, ['scenario'], (set) => {
      for (const [scenario, facts] of known) {
        const value = read(facts);
        if (value !== undefined) set({ scenario }, value);
      }
    });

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
export function conditionMetrics(
  registry: Registry,
  metric: string,
  label: 'scenario' | 'region' | 'policy',
) {
  const known = new Map<string, readonly ConditionState[]>();
  const help = `1 for the current status of each ${label} condition.`;
  collectedGauges(registry)(metric, help, [label, 'condition', 'status'], (set) => {
    for (const [name, conditions] of known)
      for (const { type, status } of conditions) set({ [label]: name, condition: type, status }, 1);
  });
  return {
    record: (name: string, conditions: readonly ConditionState[]) => void known.set(name, conditions),
    forget: (name: string) => void known.delete(name),
  };
}
