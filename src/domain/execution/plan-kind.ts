/** Classifies a plan by the regions that it names. Pure. */
import type { DRExecutionStatus } from '../../api/v1alpha1/dr-execution.ts';

export type ExecutionPlan = NonNullable<DRExecutionStatus['plan']>;

/** Whether the plan moves the application to another region. */
export const isMove = ({ sourceRegion, recoveryRegion, drill }: ExecutionPlan): boolean =>
  sourceRegion !== recoveryRegion && drill === undefined;

/** Whether the plan restores objects into the region where the application runs. */
export const isInPlaceRestore = ({ sourceRegion, recoveryRegion }: ExecutionPlan): boolean =>
  sourceRegion === recoveryRegion;
