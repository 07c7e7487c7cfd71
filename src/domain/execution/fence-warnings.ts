/** What the report of a move says of the region that was left. Pure. */
import type { StepStatus } from '../../api/v1alpha1/dr-execution.ts';
import type { ExecutionPlan } from './plan-kind.ts';

export function fenceWarnings(
  plan: ExecutionPlan,
  steps: readonly StepStatus[],
  sourceVerdict: string | undefined,
): readonly string[] {
  if (plan.move?.planned === true) return [];
  if (plan.move?.closable !== true || steps.some(({ phase }) => phase !== 'Succeeded'))
    return [unfencedWarning(plan, sourceVerdict)];
  return [
    `${plan.sourceRegion} is closed as soon as it answers; until then it serves whoever still reaches it. The condition Fenced and status.divergence of the DRScenario say for how long, and what it wrote.`,
  ];
}

/** In which danger an open source leaves users depends on how it was last seen. */
function unfencedWarning({ sourceRegion, recoveryRegion }: ExecutionPlan, sourceVerdict = 'Unknown'): string {
  const both = `workloads may be active in ${sourceRegion} and ${recoveryRegion} at once`;
  const growing = `What ${sourceRegion} still takes is lost, more with every moment`;
  if (sourceVerdict === 'Failed') {
    return `${sourceRegion} was judged Failed and has NOT been fenced: when it returns, ${both}. Scale them down there before it serves again.`;
  }
  if (sourceVerdict === 'Healthy' || sourceVerdict === 'Degraded') {
    return `${sourceRegion} was still ${sourceVerdict} and has NOT been fenced: ${both}. ${growing}: stop them there now.`;
  }
  return `It is not known whether ${sourceRegion} still serves (${sourceVerdict}), and it has NOT been fenced: ${both}. ${growing}, if it does: check, and stop them there.`;
}
