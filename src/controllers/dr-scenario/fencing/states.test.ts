import { expect, test } from 'vitest';
import {
  type FakeRegions,
  side,
  viewAfterFencing,
} from '../../../../test/support/dr-scenario/fenced-regions.ts';
import type { DRScenarioStatus } from '../../../api/v1alpha1/dr-scenario.ts';
import type { Placement } from '../../../api/v1alpha1/placement.ts';

const time = '2026-01-01T00:00:00.000Z';
const attempt = {
  epoch: 3,
  execution: 'fire',
  startedAt: time,
  active: side('eu-north'),
  left: side('eu-west'),
};
const moved: Placement = {
  ...attempt,
  state: 'Whole',
  reversed: { home: 'eu-west', away: 'eu-north', strangers: [] },
};
const closed: Placement = { ...moved, closedAt: time };
const settled: Placement = { ...closed, settled: true };
const earlier: Placement = { ...settled, epoch: 1, active: side('eu-west'), left: side('eu-north') };
const both = { west: {}, north: {} };
const running = { hasPods: true };

test.for<[string, string | undefined, DRScenarioStatus, FakeRegions]>([
  ['the application has never moved', undefined, {}, both],
  ['the old region is unreachable', 'False RegionSilent', { placement: moved }, { north: {} }],
  [
    'its Pods are terminating',
    'False RegionClosing',
    { placement: moved },
    { west: running, north: running },
  ],
  ['it has just been fenced', 'False RegionClosing', { placement: moved }, both],
  [
    'it was lost again before its changes were listed',
    'True OtherRegionClosed',
    { placement: closed },
    { north: {} },
  ],
  [
    'it is fenced and settled',
    'True OtherRegionClosed',
    { placement: settled },
    { west: { fence: settled }, north: {} },
  ],
  ['it was lost after that', 'True OtherRegionClosed', { placement: settled }, { north: {} }],
  ['only a fence knows the move', 'True OtherRegionClosed', {}, { west: { fence: settled } }],
  ['its fence was removed', 'False PersonDecides', { placement: settled }, both],
  ['only it has Pods', 'False PersonDecides', { placement: moved }, { west: running, north: {} }],
  ['it is read-only', 'False NotFenced', { placement: moved }, { west: { isReadOnly: true }, north: {} }],
  [
    'it is read-only and unreachable',
    'False NotFenced',
    { placement: moved, gates: [{ region: 'eu-west', closable: false }] },
    { north: {} },
  ],
  [
    'it has left the scenario',
    'False EarlierRegionNotFenced',
    { placement: { ...moved, left: side('eu-south') } },
    both,
  ],
  [
    'a former region is unreachable',
    'False EarlierRegionNotFenced',
    { placement: { ...settled, earlier: [side('eu-south')] } },
    { north: {} },
  ],
  [
    'the active region waits to be unfenced',
    'False GateClosed',
    { placement: moved },
    { north: { fence: earlier } },
  ],
  [
    'an unknown move has fenced the source',
    'False PersonDecides',
    {},
    { west: { fence: { ...attempt, state: 'Moving' } } },
  ],
  ['a failover has failed', 'False PersonDecides', { attemptedPlacement: attempt }, both],
  [
    'a failover was partial',
    'False PersonDecides',
    { placement: { ...attempt, left: undefined, state: 'Partial' } },
    both,
  ],
])('when %s, Fenced is %s', async ([, expected, status, regions]) => {
  const { conditions } = await viewAfterFencing(status, regions);

  const fenced = conditions.find(({ type }) => type === 'Fenced');
  expect(fenced && `${fenced.status} ${fenced.reason}`).toBe(expected);
});

test('a region that may not be fenced gets its fence once it may', async () => {
  const denied = await viewAfterFencing({ placement: moved }, { west: { isReadOnly: true }, north: {} });
  const granted = await viewAfterFencing(denied.inputs.parsed.status, both);

  expect(denied.fence?.message).toContain('bothWays=true');
  expect(granted.inputs.parsed.status.placement?.closedAt).toBeDefined();
});
