import { expect, test } from 'vitest';
import { aScenarioInputs, shopSpec } from '../../../../test/support/dr-scenario/inputs.ts';
import { withRecordProblem } from './record-problem.ts';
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
