/** Gathers the inputs of the preflight checks and runs the rows of table.ts. Errors of a cluster or store are thrown. */

import type { Millis } from '../../domain/base/time.ts';
import type { Observation } from '../../domain/records/journal/reducer.ts';
import { describeFinding } from '../../domain/records/scenario/feasibility-finding.ts';
import type { Acceptances, DryRunProgress } from '../../replication/apply-outcome.ts';
import type { Restorer } from '../../replication/services.ts';
import type { RestoreContext } from '../dr-execution/steps/in-region.ts';
import type { Gathered, Inputs, Target } from './inputs.ts';
import { checkRecoveryCapacity } from './recovery-capacity.ts';
import { CHECKS, GUARDS, type Occasion, type Remark, type Report, type STAGES } from './table.ts';

/**
 * Continues the dry run for `time`, and saves its progress in `state`.
 * @returns an observation while objects remain, so that the caller calls again
 */
export async function gatherInputs(
  target: Target,
  restorer: Restorer,
  time: Millis,
  state: { dryRun: DryRunProgress | undefined; readonly earlier?: Acceptances | undefined },
  signal: AbortSignal,
): Promise<Gathered | Observation> {
  const { point, scenario, region, clock, autoscaling } = target;
  const { cluster } = region;
  const budget = { clock, time, earlier: state.earlier };
  const dryRun = await restorer.dryRun(point, scenario, cluster, state.dryRun, budget, signal);
  state.dryRun = dryRun;
  if (dryRun.done < dryRun.total)
    return {
      kind: 'waiting',
      message: `dry run in ${cluster.name}: ${dryRun.done} of ${dryRun.total} objects`,
    };
  const capacity = await checkRecoveryCapacity(point, dryRun, cluster, signal, autoscaling);
  return { ...target, dryRun, capacity };
}

export async function runChecks<O extends Occasion>(
  occasion: O,
  input: Inputs[O],
  signal: AbortSignal,
): Promise<Report<O>> {
  const reports: Report<O>[] = [];
  for (const row of CHECKS) {
    const check = row[occasion];
    if (typeof check === 'function') reports.push(await check(input, signal));
  }
  return {
    findings: reports.flatMap(({ findings }) => findings),
    notes: reports.flatMap(({ notes }) => notes),
  };
}

/** @returns the first obstacle */
export async function runGuards(
  occasion: 'move' | 'restore',
  stage: (typeof STAGES)[number],
  context: RestoreContext,
  signal: AbortSignal,
): Promise<Observation | undefined> {
  for (const { [occasion]: guard } of GUARDS.filter((row) => row.stage === stage)) {
    const obstacle = guard === 'skip' ? undefined : await guard(context, signal);
    if (obstacle !== undefined) return obstacle;
  }
  return undefined;
}

export const textOf = (remark: Remark): string =>
  typeof remark === 'string' ? remark : describeFinding(remark);
