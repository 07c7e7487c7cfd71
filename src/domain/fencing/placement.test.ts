import { expect, test } from 'vitest';
import { type End, executed, journalAt } from '../../../test/support/fencing/executed.ts';
import type { MovePlan, Placement } from '../../api/v1alpha1/placement.ts';
import { placementBy, placementSaid } from './placement.ts';

const failover: MovePlan = {
  epoch: 3,
  from: { region: 'home', namespaces: [] },
  to: { region: 'away', namespaces: [] },
};
const planned: MovePlan = { ...failover, planned: true };
const failedAt = (move: MovePlan, id: string, end: Partial<End> = {}) =>
  executed(move, journalAt(id, { phase: 'Failed' }), { phase: 'Failed', ...end });
const succeeded = executed(failover, journalAt('report', {}), { phase: 'Succeeded' });
const LOST = { serves: true, isSourceLost: true };
const told = (one: Placement | undefined) =>
  one === undefined
    ? 'as before'
    : `${one.state} ${one.active.region}@${one.epoch}, closing ${one.left?.region ?? 'nothing'}`;

test.each([
  ['a move that still runs', 'as before', failedAt(planned, 'open', { phase: 'Running' })],
  ['a move that closed nothing', 'as before', failedAt(planned, 'prepare')],
  ['a move that opened nothing', 'Whole home@4, closing nothing', failedAt(planned, 'capture')],
  [
    'a return that opened nothing',
    'Whole home@4, closing away',
    failedAt({ ...planned, returns: true }, 'capture'),
  ],
  ['a move that may have opened', 'Whole home@4, closing away', failedAt(planned, 'open')],
  ['a move of one name of two', 'Whole away@3, closing home', failedAt(planned, 'dns/b')],
  ['a failover', 'Whole away@3, closing home', succeeded],
  ['a failover that serves nothing', 'as before', failedAt(failover, 'restore/db')],
  [
    'half a failover from a living region',
    'Partial away@3, closing nothing',
    failedAt(failover, 'report', { serves: true }),
  ],
  ['half a failover from a lost region', 'Partial away@3, closing home', failedAt(failover, 'report', LOST)],
  [
    'a failover that left a name behind',
    'Partial away@3, closing nothing',
    failedAt(failover, 'dns/b', LOST),
  ],
])('with %s the application is %s', (_, where, execution) => {
  expect(told(placementBy(execution))).toBe(where);
});

test.each([
  ['home@4', 'Whole home@4, closing away'],
  ['away@4', 'Whole away@4, closing home'],
  ['home@3', 'as before'],
  ['moon@4', 'as before'],
  ['home', 'as before'],
])('when a person says %s after a move of epoch 3, it is %s', (said, where) => {
  expect(told(placementSaid(said, [placementBy(succeeded)]))).toBe(where);
});
