/** Display names of execution steps. Pure. */
import type { StepStatus } from '../../../src/api/v1alpha1/dr-execution.ts';
import { subjectOf } from '../../../src/domain/records/journal/step-kinds.ts';
import { partsOf, shortName } from '../../parts/names.ts';

const NAMES: Readonly<Record<StepStatus['kind'], (subject: string) => string>> = {
  Prepare: () => 'Prepare the recovery region',
  Suspend: () => 'Suspend Flux and Argo CD',
  Resume: () => 'Resume Flux and Argo CD',
  Close: () => 'Fence the source region',
  Capture: () => 'Take the final capture',
  Clear: () => 'Remove leftover objects',
  Open: () => 'Unfence the target region',
  Withdraw: () => 'Roll back: fence the target region',
  Reopen: () => 'Roll back: unfence the source region',
  PrepareDemotion: (name) => `Prepare the demotion of ${name}`,
  Demote: (name) => `Demote ${name}`,
  StartPromotion: (name) => `Start the promotion of ${name}`,
  Promote: (name) => `Promote ${name}`,
  Revert: (name) => `Roll back the promotion of ${name}`,
  Clone: (name) => `Test the replica of ${name}`,
  Fill: (pvc) => `Prepare a volume for ${shortName(pvc)}`,
  Stop: () => 'Stop the Pods',
  Recapture: () => 'Capture the restored state',
  Swap: () => 'Swap the volumes',
  Start: () => 'Start the Pods',
  VerifyData: () => 'Check the databases',
  Verify: () => 'Verify that the application serves',
  Scenario: (key) => key,
  Restore: shortName,
  DNS: (hostname) => `Switch DNS for ${hostname}`,
  Check: (name) => `Check: ${name}`,
  Cleanup: () => 'Clean up the DR test',
  Report: () => 'Write the report',
};

export const stepName = (step: StepStatus): string => NAMES[step.kind](subjectOf(step));

/** The namespace of the unit that a Restore step restores. Empty for other steps. */
export const placeOf = (step: StepStatus): string =>
  step.kind === 'Restore' ? partsOf(subjectOf(step)).namespace : '';
