/** All kinds of this API version, in the order of the documentation. */
import { drExecutionKind } from './dr-execution.ts';
import { drPolicyKind } from './dr-policy.ts';
import { drScenarioKind } from './dr-scenario.ts';
import type { KindDefinition } from './kind-definition.ts';
import { recoveryPointKind } from './recovery-point.ts';
import { regionHealthKind } from './region-health.ts';

export const kinds: readonly KindDefinition[] = [
  regionHealthKind,
  drPolicyKind,
  drScenarioKind,
  recoveryPointKind,
  drExecutionKind,
];
