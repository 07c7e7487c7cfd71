import { expect, test } from 'vitest';
import { scenarioSpec } from '../../../../test/support/dr-execution/world.ts';
import { type End, executed, journalAt } from '../../../../test/support/fencing/executed.ts';
import type { MovePlan, Placement } from '../../../api/v1alpha1/placement.ts';
import { placementBy, requestedPlacement } from './placement.ts';

const failover: MovePlan = {
  epoch: 3,
  from: { region: 'home', namespaces: [] },
  to: { region: 'away', namespaces: [] },
};
const planned: MovePlan = { ...failover, planned: true };
const failedAt = (move: MovePlan, id: string, end: Partial<End> = {}) =>
  executed(move, journalAt(id, { phase: 'Failed' }), { phase: 'Failed', ...end });
const withoutFence = (id: string, end: Partial<End>) =>
  executed(
    failover,
    journalAt(id, { phase: 'Failed' }).filter(({ kind }) => kind !== 'Close'),
    { phase: 'Failed', ...end },
  );
const succeeded = executed(failover, journalAt('report', {}), { phase: 'Succeeded' });
const LOST = { serves: true, isSourceLost: true };
const summarize = (placement: Placement | undefined) =>
  placement === undefined
    ? 'as before'
    : `${placement.state} ${placement.active.region}@${placement.epoch}, fencing ${placement.left?.region ?? 'nothing'}`;

test.each([
  ['a move that still runs', 'as before', failedAt(planned, 'open', { phase: 'Running' })],
  ['a move that fenced nothing', 'as before', failedAt(planned, 'prepare')],
  ['a move that unfenced nothing', 'Whole home@4, fencing nothing', failedAt(planned, 'capture')],
  [
    'a return that unfenced nothing',
    'Whole home@4, fencing away',
    failedAt({ ...planned, returns: true }, 'capture'),
  ],
  ['a move that may have unfenced the target', 'Whole home@4, fencing away', failedAt(planned, 'open')],
  ['a move that switched one of two DNS records', 'Whole away@3, fencing home', failedAt(planned, 'dns/b')],
  ['a failover', 'Whole away@3, fencing home', succeeded],
  ['a failover that serves nothing', 'as before', failedAt(failover, 'restore/db')],
  [
    'a partial failover from a healthy region',
    'Partial away@3, fencing nothing',
    withoutFence('report', { serves: true }),
  ],
  [
    'a partial failover that fenced its source',
    'Partial away@3, fencing home',
    failedAt(failover, 'dns/b', { serves: true }),
  ],
  ['a partial failover from a lost region', 'Partial away@3, fencing home', withoutFence('report', LOST)],
  [
    'a failover that did not switch a DNS record',
    'Partial away@3, fencing nothing',
    withoutFence('dns/b', LOST),
  ],
])('with %s the application is %s', (_, where, execution) => {
  expect(summarize(placementBy(execution))).toBe(where);
});

test.each([
  [true, true],
  [false, undefined],
])(
  'a final capture makes duplicates of the source volumes only if the report is lossless: %s',
  (lossless, expected) => {
    const report = { lossless, lost: '', took: '', achievedRtoMillis: 0, objectsRestored: 1, warnings: [] };
    const { departure } = placementBy({ ...succeeded, status: { ...succeeded.status, report } }) ?? {};

    expect([departure?.lossless, departure?.failoverCapture]).toEqual([expected, true]);
  },
);

test.each([
  ['home@4', 'Whole home@4, fencing away'],
  ['away@4', 'Whole away@4, fencing home'],
  ['home@3', 'as before'],
  ['moon@4', 'as before'],
  ['home', 'as before'],
])('when an administrator sets %s after a move of epoch 3, it is %s', (request, where) => {
  expect(summarize(requestedPlacement(request, [placementBy(succeeded)], scenarioSpec))).toBe(where);
});
