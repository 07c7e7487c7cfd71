import { expect, test } from 'vitest';
import { aRegion, aScenarioInputs, shopSpec } from '../../../../test/support/dr-scenario/inputs.ts';
import { manualClock } from '../../../../test/support/manual-clock.ts';
import { NO_PAST_CAPTURES } from '../../../domain/executions/protection/past-captures.ts';
import { decide } from '../decide.ts';
import { withRecordProblem } from './move-recorder.ts';
import { fencingView } from './view.ts';

test.each([
  [true, [], undefined, undefined, false],
  [true, ['a.json'], undefined, 'MoveRecordUnreadable', false],
  [false, ['a.json'], undefined, 'MoveRecordUnreadable', true],
  [false, [], 'access denied', 'MoveRecordNotWritten', false],
])(
  'fences %s, unusable %j and write error %s give %s; a move may be hidden: %s',
  (closable, unusable, writeProblem, reason, isHidden) => {
    const inputs = aScenarioInputs({
      status: { acceptedSpec: shopSpec, gates: [{ region: 'eu-north', closable }] },
    });

    const view = withRecordProblem(fencingView(inputs, undefined, undefined), { unusable, writeProblem });

    expect(view.conditions.find(({ type }) => type === 'MovesRecorded')?.reason).toBe(reason);
    expect(view.inputs.doubt?.isUnreadable === true).toBe(isHidden);
  },
);

test('an automatic failover is withheld while a damaged record may hide a move', () => {
  const now = { tick: manualClock().tick(), instant: manualClock().now() };
  const failover = { ...shopSpec.failover, mode: 'Automatic' } as const;
  const inputs = aScenarioInputs({
    spec: { failover },
    status: { acceptedSpec: { ...shopSpec, failover }, gates: [{ region: 'eu-north', closable: false }] },
    regions: new Map(aScenarioInputs().regions).set(
      'eu-west',
      aRegion('eu-west-1', { verdict: 'Failed', since: now.instant }),
    ),
  });

  const view = withRecordProblem(fencingView(inputs, undefined, undefined), {
    unusable: ['a.json'],
    writeProblem: undefined,
  });

  expect(decide(view.inputs, NO_PAST_CAPTURES, now).failover).toEqual({
    kind: 'withheld',
    message: expect.stringContaining('a.json'),
  });
});
