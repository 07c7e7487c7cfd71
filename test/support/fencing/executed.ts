/** Journals and ended executions of an application with one unit. */

import type { DRExecutionStatus, StepStatus } from '../../../src/api/v1alpha1/dr-execution.ts';
import type { MovePlan } from '../../../src/api/v1alpha1/placement.ts';
import { withConditions } from '../../../src/domain/base/conditions.ts';
import { instant } from '../../../src/domain/base/time.ts';
import type { Executed } from '../../../src/domain/executions/fencing/placement.ts';
import { PREPARE, pendingStep } from '../../../src/domain/records/journal/step-kinds.ts';
import { RELEASE_SERIES } from '../../../src/system/version.ts';
import { STARTED_AT } from './world.ts';

/** @param dnsStepIds the IDs of the DNS steps */
export const journalOf = (
  fenceSteps: readonly StepStatus[],
  dnsStepIds: readonly string[],
): readonly StepStatus[] => [
  pendingStep('Prepare'),
  ...fenceSteps,
  { ...pendingStep('Restore'), id: 'restore/db', needs: [PREPARE] },
  ...dnsStepIds.map((id) => ({ ...pendingStep('DNS'), id })),
  pendingStep('Report'),
];

/** Builds the journal of a planned move with two DNS records, in which step `id` is the last to have started. */
export function journalAt(id: string, state: Partial<StepStatus>): readonly StepStatus[] {
  const steps = journalOf(
    (['Close', 'Capture', 'Open'] as const).map((kind) => pendingStep(kind)),
    ['dns/a', 'dns/b'],
  );
  const at = steps.findIndex((step) => step.id === id);
  return steps.map((step, index) =>
    index > at ? step : { ...step, phase: 'Succeeded', startedAt: STARTED_AT, ...(index === at && state) },
  );
}

export interface End {
  readonly phase: DRExecutionStatus['phase'];
  readonly isSourceLost?: boolean;
  readonly serves?: boolean;
}

const SERVING = withConditions(
  [],
  [{ type: 'Serving', status: 'True', reason: 'ApplicationServes', message: '' }],
  1,
  instant(0),
);

export function executed(
  move: MovePlan,
  steps: readonly StepStatus[],
  { phase, isSourceLost, serves }: End,
): Executed {
  const plan = {
    series: RELEASE_SERIES,
    scenarioUid: 'uid',
    sourceRegion: move.from.region,
    recoveryRegion: move.to.region,
    recoveryPoint: 'point',
    pointDigest: 'digest',
    pointCapturedAt: STARTED_AT,
    sourceVerdict: isSourceLost ? 'Failed' : 'Healthy',
    stepTimeout: '1m',
    dnsTimeout: '1m',
    move,
  };
  const conditions = serves ? SERVING : [];
  return {
    name: 'move',
    spec: {},
    status: { phase, plan, steps: [...steps], startedAt: STARTED_AT, conditions },
  };
}
