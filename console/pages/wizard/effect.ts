/** Computes the forecast for the scenario in the form, and its differences from the current one. Pure. */
import type { DRScenarioSpec } from '../../../src/api/v1alpha1/dr-scenario.ts';
import { measuredDurations } from '../../../src/domain/executions/feasibility/durations.ts';
import { forecastFor } from '../../../src/domain/executions/feasibility/plan-forecast.ts';
import { EMPTY_GRAPH, type PlanDiff, planDiff } from '../../../src/domain/graph/diff/plan-diff.ts';
import type { GraphRecord } from '../../../src/domain/graph/render/record.ts';
import type { ExecutionObject } from '../../../src/domain/records/scenario/facts.ts';

interface Facts {
  readonly record: GraphRecord;
  readonly recovery: string;
  /** The executions of the scenario being edited. */
  readonly executions: readonly ExecutionObject[];
  readonly spec: DRScenarioSpec | undefined;
  /** The current graph. Undefined for a new scenario, or if it is not known. */
  readonly before: GraphRecord | undefined;
}

export function effectOf({ record, recovery, executions, spec, before }: Facts): PlanDiff {
  const hostnames = spec?.dns.records.map(({ hostname }) => hostname) ?? [];
  const journals = executions.map(({ status }) => status);
  const forecastIn = (region: string) => forecastFor(hostnames, measuredDurations(journals, region));
  return planDiff(before ?? EMPTY_GRAPH, record, {
    before: forecastIn(spec?.recovery.region ?? recovery),
    after: forecastIn(recovery),
  });
}
