import { expect, test } from 'vitest';
import type { MoveRecord } from '../../../api/move-record.ts';
import { isFenceAfterMove } from './epochs.ts';
import { isAfterMove, mayReplaceRecord, recordOfScenario } from './recorded-moves.ts';

const scenario = { namespace: 'dr', name: 'shop', uid: 'one' };
const move = { startedAt: '2026-01-01T00:00:00.000Z', active: { region: 'eu-north', namespaces: ['shop'] } };

test('a record only moves forward through the history of its scenario', () => {
  const history = [3, 6].flatMap((epoch) =>
    (['Running', 'Incomplete', 'Complete'] as const).map((outcome) => ({
      version: 1 as const,
      scenario,
      epoch,
      move: { ...move, epoch, outcome },
    })),
  );

  for (const [index, stored] of history.entries())
    expect(history.filter((wanted) => mayReplaceRecord(stored, wanted))).toEqual(history.slice(index));
});

test('a move that only the store knows is not overwritten with the doubt about it', () => {
  const attempted = { ...move, epoch: 3 };

  expect(recordOfScenario(scenario, { attemptedPlacement: attempted }, [])?.move?.outcome).toBe('Incomplete');
  expect(
    recordOfScenario(scenario, { attemptedPlacement: { ...attempted, fromStore: true } }, []),
  ).toBeUndefined();
});

test.for([
  ['Whole', 4, false],
  ['Moving', 5, false],
  ['Moving', 7, false],
  ['Whole', 6, true],
  ['Whole', 7, true],
  ['Moving', 8, true],
] as const)(
  'a fence that is %s at epoch %i supersedes the move with epoch 6: %s',
  ([state, epoch, expected]) => {
    expect(isFenceAfterMove({ ...move, state, epoch }, { epoch: 6 })).toBe(expected);
  },
);

test('a running move is not superseded by an epoch that its scenario inherited meanwhile', () => {
  const record = {
    version: 1,
    scenario,
    epoch: 9,
    move: { ...move, epoch: 6, outcome: 'Running' },
  } satisfies MoveRecord;

  expect([isAfterMove(record, 6), isAfterMove(record, 3)]).toEqual([false, true]);
});
