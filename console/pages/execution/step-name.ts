/** Steps as people call them. Pure. */
import type { StepStatus } from '../../../src/api/v1alpha1/dr-execution.ts';
import { subjectOf } from '../../../src/domain/execution/step-kinds.ts';
import { partsOf, shortName } from '../../parts/names.ts';

const NAMES: Readonly<Record<StepStatus['kind'], (subject: string) => string>> = {
  Prepare: () => 'Prepare the recovery region',
  Close: () => 'Close the region that is left',
  Capture: () => 'Make the last copy',
  Clear: () => 'Clear what is left from before',
  Open: () => 'Open the region that takes over',
  Withdraw: () => 'Go back: close the other region',
  Reopen: () => 'Go back: open where it ran',
  Restore: shortName,
  DNS: (hostname) => `Move ${hostname}`,
  Check: (name) => `Check: ${name}`,
  Cleanup: () => 'Remove the test',
  Report: () => 'Write the report',
};

export const stepName = (step: StepStatus): string => NAMES[step.kind](subjectOf(step));

/** The namespace of what it restores; '' of all else. */
export const placeOf = (step: StepStatus): string =>
  step.kind === 'Restore' ? partsOf(subjectOf(step)).namespace : '';
