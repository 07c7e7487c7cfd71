/** The catalogues of reasons, one for each kind. */
import { drExecutionReasons } from '../../src/api/v1alpha1/reasons/dr-execution.ts';
import { drPolicyReasons } from '../../src/api/v1alpha1/reasons/dr-policy.ts';
import { drScenarioReasons } from '../../src/api/v1alpha1/reasons/dr-scenario.ts';
import { recoveryPointReasons } from '../../src/api/v1alpha1/reasons/recovery-point.ts';
import { regionHealthReasons } from '../../src/api/v1alpha1/reasons/region-health.ts';
import type { Catalogue } from './reasons-page.ts';

export const catalogues: readonly Catalogue[] = [
  { kind: 'RegionHealth', reasons: regionHealthReasons },
  { kind: 'DRPolicy', reasons: drPolicyReasons },
  { kind: 'DRScenario', reasons: drScenarioReasons },
  { kind: 'RecoveryPoint', reasons: recoveryPointReasons },
  { kind: 'DRExecution', reasons: drExecutionReasons },
];
