import { expect, test } from 'vitest';
import { aRegion, aWorld, shopSpec } from '../../../../test/support/dr-scenario/world.ts';
import type { DRScenarioStatus } from '../../../api/v1alpha1/dr-scenario.ts';
import type { Placement } from '../../../api/v1alpha1/placement.ts';
import { withConditions } from '../../../domain/conditions.ts';
import { nothingRemembered } from '../../../domain/protection/past-captures.ts';
import { instant, tick, toRfc3339 } from '../../../domain/time.ts';
import { decide } from '../decide.ts';
import type { Fence } from './request.ts';
import { gatesView } from './view.ts';

const now = instant(1_800_000_000_000);
const side = (region: string) => ({ region, namespaces: ['shop'] });
const away: Placement = {
  epoch: 3,
  state: 'Whole',
  startedAt: toRfc3339(instant(now - 60_000)),
  active: side('eu-north'),
  left: side('eu-west'),
};
const turned: Placement = { ...away, reversed: { home: 'eu-west', away: 'eu-north', strangers: [] } };
const point = {
  name: 'point',
  digest: 'sha256:0',
  objects: 1,
  bytes: 1,
  capturedAt: toRfc3339(now),
  verifiedAt: toRfc3339(now),
};

const viewOf = (status: DRScenarioStatus, placement: Placement, fence?: Fence) =>
  gatesView(aWorld({ status: { acceptedSpec: shopSpec, ...status } }), undefined, {
    placement,
    fence,
    gates: [],
    denials: [],
  });

test('when copying turns round, points of the former source count no more', () => {
  const { world, hasTurned } = viewOf(
    { placement: away, recoveryPoint: point, recoveryPoints: [point] },
    turned,
  );

  expect([hasTurned, world.parsed.status.recoveryPoint]).toEqual([true, undefined]);
  expect(world.points.offered).toEqual([{ ...point, verifiedAt: undefined }]);
});

test.for([
  ['may be closed', 'RegionSilent', 'eu-west', true],
  ['may only be read', 'NotFenced', 'eu-west', false],
  ['the scenario has given up', 'NotFenced', 'eu-south', true],
] as const)('of a silent region that %s it is said: %s', ([, reason, region, closable]) => {
  const { conditions } = viewOf(
    { gates: [{ region, closable }] },
    { ...away, left: side(region) },
    { reason: 'RegionSilent', message: '' },
  );

  expect(conditions).toContainEqual(expect.objectContaining({ type: 'Fenced', status: 'False', reason }));
});

test.for([
  ['home is closed', 'start', 'OtherRegionClosed', 0],
  ['somebody has opened home by hand', 'withheld', 'PersonDecides', 0],
  ['the verdict is older than the move', 'withheld', 'OtherRegionClosed', 120_000],
] as const)('the failover home from a lost region when %s: %s', ([, kind, reason, age]) => {
  const conditions = withConditions(
    [],
    [{ type: 'Fenced', status: 'Unknown', reason, message: reason }],
    1,
    now,
  );
  const regions = new Map([
    ['eu-west', aRegion('west')],
    ['eu-north', aRegion('north', { verdict: 'Failed', since: instant(now - age) })],
  ]);
  const world = aWorld({
    regions,
    spec: { failover: { mode: 'Automatic' } },
    status: { placement: turned, conditions, recoveryPoints: [point] },
  });

  expect(decide(world, nothingRemembered, { instant: now, tick: tick(0) }).failover.kind).toBe(kind);
});
