/** Builds the report warnings about the region that a move has left. Pure. */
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
    `${plan.sourceRegion} will be fenced as soon as it is reachable. Until then it may still serve clients. The DRScenario's Fenced condition and status.divergence show the overlap and the unreplicated changes.`,
  ];
}

/** The risk from an unfenced source depends on its last verdict. */
function unfencedWarning({ sourceRegion, recoveryRegion }: ExecutionPlan, sourceVerdict = 'Unknown'): string {
  const both = `workloads may be active in ${sourceRegion} and ${recoveryRegion} at once`;
  const growing = `new writes to ${sourceRegion} are not being replicated and will be lost`;
  if (sourceVerdict === 'Failed') {
    return `${sourceRegion} was marked Failed and has NOT been fenced: when it returns, ${both}. Scale down the workloads in ${sourceRegion} before it serves traffic again.`;
  }
  if (sourceVerdict === 'Healthy' || sourceVerdict === 'Degraded') {
    return `${sourceRegion} was still ${sourceVerdict} and has NOT been fenced: ${both}, and ${growing}. Stop the workloads in ${sourceRegion} now.`;
  }
  return `${sourceRegion} may still be serving traffic (${sourceVerdict}) and has NOT been fenced: ${both}. If so, ${growing}. Check ${sourceRegion} and stop the workloads there.`;
}
