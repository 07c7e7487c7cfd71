/** Scenarios, regions and executions for tests of the scenario assessment. */
import { type DRExecutionStatus, drExecutionSpec } from '../../../src/api/v1alpha1/dr-execution.ts';
import { type DRScenarioStatus, drScenarioSpec } from '../../../src/api/v1alpha1/dr-scenario.ts';
import { type Instant, instant, toRfc3339 } from '../../../src/domain/base/time.ts';
import type {
  ExecutionObject,
  RegionObject,
  ScenarioObject,
} from '../../../src/domain/records/scenario/facts.ts';

export const NOW: Instant = instant(Date.UTC(2026, 5, 1, 12));
/** The timestamp that many seconds before `NOW`. */
export const ago = (seconds: number): string => toRfc3339(instant(NOW - seconds * 1000));

/** Shorthand for a condition. Its message is derived from the reason. */
export type ConditionShorthand = readonly [
  type: string,
  reason: string,
  status?: 'True' | 'False' | 'Unknown',
];

const DEFAULT_CONDITIONS: readonly ConditionShorthand[] = [
  ['Accepted', 'SpecAccepted', 'True'],
  ['Protected', 'RecoveryPointVerified', 'True'],
  ['Feasible', 'Feasible', 'True'],
  ['VolumeDataProtected', 'VolumeDataCopied', 'True'],
  ['AutomaticFailover', 'ManualMode'],
];

export const point = {
  name: 'p1',
  capturedAt: ago(300),
  confirmedAt: ago(40),
  objects: 9,
  bytes: 100,
  digest: 'x',
};
export const proven = { at: ago(86_400), execution: 'audit', recoveryPoint: 'p1' };

/**
 * A scenario with manual failover that was replicated 40 seconds ago and tested a day ago.
 * @param conditionOverrides replace the default conditions of the same type
 */
export function aScenario(
  status: DRScenarioStatus = {},
  conditionOverrides: readonly ConditionShorthand[] = [],
  name = 'shop',
): ScenarioObject {
  const conditions = [
    ...new Map(
      [...DEFAULT_CONDITIONS, ...conditionOverrides].map((condition) => [condition[0], condition]),
    ).values(),
  ];
  return {
    namespace: 'dr',
    name,
    spec: drScenarioSpec.parse({
      source: { region: 'west' },
      recovery: { region: 'north' },
      objectives: { rpo: '5m', rto: '10m' },
      resources: { namespaces: ['shop'] },
    }),
    status: {
      recoveryPoint: point,
      proven,
      rto: { predictedP95Millis: 95_000 },
      lastExecution: { name: 'run', kind: 'Test', phase: 'Running' },
      conditions: conditions.map(([type, reason, value = 'False']) => ({
        type,
        status: value,
        reason,
        message: `words of ${reason}`,
        lastTransitionTime: ago(9000),
      })),
      ...status,
    },
  };
}

/** Both regions. The `lost` region started failing two minutes ago and was marked Failed one minute ago. */
export const regions = (lost?: string): readonly RegionObject[] =>
  ['west', 'north'].map((name) => ({
    name,
    status:
      name === lost
        ? { verdict: 'Failed', verdictSince: ago(60), failingSince: ago(120) }
        : { verdict: 'Healthy' },
  }));

/** The execution that the scenario's `status.lastExecution` names. */
export const anExecution = (
  kind: ExecutionObject['spec']['kind'],
  status: DRExecutionStatus,
): ExecutionObject => ({
  namespace: 'dr',
  name: 'run',
  spec: drExecutionSpec.parse({
    scenario: 'shop',
    kind,
    ...(kind === 'Restore' ? { objects: ['ConfigMap/shop/web'] } : {}),
  }),
  status,
});
