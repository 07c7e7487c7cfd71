/** Compares an execution's results with the scenario's RPO and RTO. Pure. */

import type { DRExecutionStatus } from '../../api/v1alpha1/dr-execution.ts';
import { counted } from '../../domain/base/first-few.ts';
import { parseDuration } from '../../domain/base/time.ts';
import { millisOf } from '../../domain/executions/protection/loss.ts';
import { isKnownToRunPods } from '../../domain/executions/report/report-facts.ts';
import { reportedLoss } from '../../domain/executions/report/report-loss.ts';
import { isLossGrowing } from '../../domain/objects/point-format/stored-text.ts';
import { isRestore } from '../../domain/records/journal/plan-kind.ts';
import { wasAborted } from '../../domain/records/journal/rollback.ts';
import type { ExecutionRecord, ReportObjective } from './report.ts';

type Report = NonNullable<DRExecutionStatus['report']>;

/** Empty for a Restore or a rollback, to which the objectives do not apply. */
export function objectivesOf(status: DRExecutionStatus): ExecutionRecord['objectives'] {
  const { phase, plan, report, steps = [] } = status;
  const objectives = wasAborted(status) ? undefined : plan?.objectives;
  if (plan === undefined || objectives === undefined || report === undefined || isRestore(plan)) return {};
  // A test in which a check failed still shows how long a failover would have taken.
  const isRestored =
    plan.drill !== undefined && steps.every((step) => step.kind !== 'Restore' || step.phase === 'Succeeded');
  const isComplete = phase === 'Succeeded' || isRestored;
  const rto = rtoOf(objectives.rto, report, isComplete);
  const isUnfounded = rto.result === 'Met' && !isKnownToRunPods(plan, steps);
  const why = 'nothing shows that a Pod of the application ran';
  return { rpo: rpoOf(objectives.rpo, report), rto: isUnfounded ? { ...rto, result: 'Unknown', why } : rto };
}

function rpoOf(target: string, report: Report): ReportObjective {
  const loss = reportedLoss(report);
  const achieved = millisOf(loss);
  const known = {
    target,
    achieved: report.lost,
    ...(achieved !== undefined && { achievedMillis: achieved }),
  };
  if (loss.kind === 'Everything')
    return {
      ...known,
      result: 'Missed',
      why: `the data of ${counted(loss.count, 'volume')} was not restored`,
    };
  if (achieved === undefined) return { ...known, result: 'Unknown', why: 'see the warnings' };
  if (achieved > limitOf(target)) return { ...known, result: 'Missed' };
  const unverified = (report.claims ?? []).filter(
    ({ state }) => state === 'Waiting' || state === 'Wrong',
  ).length;
  if (unverified > 0)
    return {
      ...known,
      result: 'Unknown',
      why: `the data of ${counted(unverified, 'PVC')} was not seen in the recovery region`,
    };
  if (!isLossGrowing(report)) return { ...known, result: 'Met' };
  const why = 'the previous region was not confirmed to be down, and its later writes were not replicated';
  return { ...known, result: 'Unknown', why };
}

function rtoOf(target: string, { took, achievedRtoMillis }: Report, isComplete: boolean): ReportObjective {
  const known = { target, achieved: took, achievedMillis: Math.max(0, achievedRtoMillis) };
  if (!isComplete) return { ...known, result: 'Missed', why: 'not everything was restored' };
  return { ...known, result: achievedRtoMillis > limitOf(target) ? 'Missed' : 'Met' };
}

/** The scenario's schema guarantees a valid duration. */
const limitOf = (target: string): number => parseDuration(target) ?? 0;
