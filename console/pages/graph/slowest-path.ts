/**
 * Finds the chain of units that takes longest to recover, with the same model as the RTO forecast. The published graph
 * has only the chain with the most units, which may consist of objects that are ready immediately. Pure.
 */

import { millis } from '../../../src/domain/base/time.ts';
import { measuredDurations } from '../../../src/domain/executions/feasibility/durations.ts';
import { commonBasis, forecast } from '../../../src/domain/executions/feasibility/forecast.ts';
import type { GraphRecord } from '../../../src/domain/graph/render/record.ts';
import type { ExecutionObject } from '../../../src/domain/records/scenario/facts.ts';
import { span } from '../../parts/timestamp.ts';

export interface SlowestPath {
  /** Unit IDs, in the order in which they start. */
  readonly units: readonly string[];
  /** A sentence that states what is highlighted, and what that is based on. */
  readonly caption: string;
}

const BASES = {
  measured: 'measured in earlier executions',
  mixed: 'estimated from a few measurements and defaults for each kind',
  prior: 'estimated from defaults for each kind; run a DR test to measure it',
} as const;

/** @param executions the executions of the scenario; only those that restored into `recoveryRegion` count */
export function slowestPath(
  { units, edges, omitted }: GraphRecord,
  executions: readonly ExecutionObject[],
  recoveryRegion: string,
): SlowestPath {
  if (omitted.includes('edges'))
    return { units: [], caption: 'The slowest path is unknown without the dependencies.' };
  const durations = measuredDurations(
    executions.map(({ status }) => status),
    recoveryRegion,
  );
  const ids = new Set(units.map(({ id }) => id));
  const legs = forecast({ units, edges, hostnames: [], durations }).p50.path.filter(({ step }) =>
    ids.has(step),
  );
  const total = millis(legs.reduce((sum, { apply, wait }) => sum + apply + wait, 0));
  const basis = BASES[commonBasis(legs.map((leg) => leg.basis))];
  return {
    units: legs.map(({ step }) => step),
    caption: `Bold marks the slowest path: about ${span(total)}, ${basis}.`,
  };
}
