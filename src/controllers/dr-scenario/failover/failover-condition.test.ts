import { expect, test } from 'vitest';
import {
  anExecution,
  aRegion,
  aScenarioInputs,
  shopSpec,
} from '../../../../test/support/dr-scenario/inputs.ts';
import type { DRExecutionStatus } from '../../../api/v1alpha1/dr-execution.ts';
import { drScenarioSpec } from '../../../api/v1alpha1/dr-scenario.ts';
import { instant, tick } from '../../../domain/base/time.ts';
import { executionName } from '../../../domain/executions/failover-queue/automatic-failover.ts';
import { NO_PAST_CAPTURES } from '../../../domain/executions/protection/past-captures.ts';
import { failoverCondition } from '../conditions.ts';
import { decide } from '../decide.ts';

const failedAt = instant(1_800_000_000_000);
const name = executionName('shop', failedAt);
const failover = { mode: 'Automatic', stepTimeout: '5m' } as const;
const acceptedSpec = drScenarioSpec.parse({ ...shopSpec, failover });

/** The condition while the source has failed and its automatic failover has the given status. */
function conditionOf(status: DRExecutionStatus) {
  const source = aRegion('eu-west-1', { verdict: 'Failed', since: failedAt });
  const inputs = aScenarioInputs({
    spec: { failover },
    status: { acceptedSpec, activeRegion: 'eu-west' },
    regions: new Map([
      ['eu-west', source],
      ['eu-north', aRegion('eu-north-1')],
    ]),
    executions: [anExecution(name, status)],
  });
  return failoverCondition(decide(inputs, NO_PAST_CAPTURES, { tick: tick(0), instant: failedAt }));
}

test('the condition reports the phase of an automatic failover and why it waits', () => {
  expect(conditionOf({})).toMatchObject({ status: 'True', message: `DRExecution ${name} is Pending` });
  expect(conditionOf({ phase: 'Pending', message: 'eu-north is Unreachable' })).toMatchObject({
    status: 'True',
    reason: 'FailoverStarted',
    message: `DRExecution ${name} is Pending: eu-north is Unreachable`,
  });
  expect(conditionOf({ phase: 'Failed', message: '1 of 3 steps failed' })).toMatchObject({
    message: `DRExecution ${name} is Failed`,
  });
});

test('a refused automatic failover is not reported as started', () => {
  expect(conditionOf({ phase: 'Refused', message: 'refused (MaxDataLoss): too much' })).toMatchObject({
    status: 'False',
    reason: 'FailoverDenied',
    message: `DRExecution ${name} is Refused: refused (MaxDataLoss): too much`,
  });
});
