/** Builds a condition of a scenario, with a reason from its catalogue. */
import type { DRScenarioReason } from '../../api/v1alpha1/reasons/dr-scenario.ts';
import { conditionUpdate } from '../../domain/base/conditions.ts';

export const condition = conditionUpdate<DRScenarioReason>;
