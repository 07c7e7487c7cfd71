import { expect, test } from 'vitest';
import { aRegion, aScenarioInputs, shopSpec } from '../../../../test/support/dr-scenario/inputs.ts';
import { access } from '../../../api/v1alpha1/access.ts';
import { drExecutionSpec } from '../../../api/v1alpha1/dr-execution.ts';
import type { DRScenarioStatus } from '../../../api/v1alpha1/dr-scenario.ts';
import type { Placement } from '../../../api/v1alpha1/placement.ts';
import { withConditions } from '../../../domain/base/conditions.ts';
import { instant, tick, toRfc3339 } from '../../../domain/base/time.ts';
import { initialPlacement } from '../../../domain/executions/fencing/epochs.ts';
import type { FencingState } from '../../../domain/executions/fencing/state.ts';
import { NO_PAST_CAPTURES } from '../../../domain/executions/protection/past-captures.ts';
import { decide } from '../decide.ts';
import { fencingRequestOf } from './request.ts';
import { fencingView } from './view.ts';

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

const viewOf = (status: DRScenarioStatus, placement: Placement, state?: FencingState) =>
  fencingView(aScenarioInputs({ status: { acceptedSpec: shopSpec, ...status } }), undefined, {
    placement,
    state,
    fences: [],
    denials: [],
  });

test('when replication is reversed, points of the former source become history', () => {
  const { inputs, hasReversed } = viewOf(
    { placement: away, recoveryPoint: point, recoveryPoints: [point] },
    turned,
  );

  expect([hasReversed, inputs.parsed.status.recoveryPoint]).toEqual([true, undefined]);
  expect(inputs.points.offered).toEqual([{ ...point, historyOnly: true }]);
});

test.for([
  ['may be fenced', 'RegionSilent', 'eu-west', true],
  ['is read-only', 'NotFenced', 'eu-west', false],
  ['is no longer in the scenario', 'EarlierRegionNotFenced', 'eu-south', true],
] as const)('an unreachable region that %s has the reason %s', ([, reason, region, closable]) => {
  const { conditions } = viewOf(
    { gates: [{ region, closable }] },
    { ...away, left: side(region) },
    { kind: 'PreviousUnreachable', message: '' },
  );

  expect(conditions).toContainEqual(expect.objectContaining({ type: 'Fenced', status: 'False', reason }));
});

test.for([
  ['Failover', 'Running', ['False']],
  ['Failover', 'Pending', []],
  ['Test', 'Running', []],
] as const)('a %s that is %s updates Fenced to %j before it restores anything', ([kind, phase, updates]) => {
  const fenced = { type: 'Fenced', status: 'True', reason: 'OtherRegionClosed', message: '' } as const;
  const inputs = aScenarioInputs({
    status: { acceptedSpec: shopSpec, placement: turned, conditions: withConditions([], [fenced], 1, now) },
  });
  const execution = {
    name: 'back',
    spec: drExecutionSpec.parse({ scenario: 'shop', kind }),
    status: { phase },
  };

  const { conditions } = fencingView({ ...inputs, executions: [execution] }, undefined, undefined);

  expect(conditions.filter(({ type }) => type === 'Fenced').map(({ status }) => status)).toEqual(updates);
});

test.for([
  ['the primary region is fenced', 'start', 'OtherRegionClosed', 0],
  ['an administrator has unfenced the primary region', 'withheld', 'PersonDecides', 0],
  ['the verdict is older than the move', 'withheld', 'OtherRegionClosed', 120_000],
] as const)('automatic failover to the primary region when %s: %s', ([, kind, reason, age]) => {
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
  const inputs = aScenarioInputs({
    regions,
    spec: { failover: { mode: 'Automatic' } },
    status: { placement: turned, conditions, recoveryPoints: [point] },
  });

  expect(decide(inputs, NO_PAST_CAPTURES, { instant: now, tick: tick(0) }).failover.kind).toBe(kind);
});

test('Fenced is False while a standby fence is pending, and is removed with the setting', () => {
  const view = (status: DRScenarioStatus) => fencingView(aScenarioInputs({ status }), undefined, undefined);

  const pending = view({ acceptedSpec: { ...shopSpec, gitOps: { fenceStandby: true } } });
  const conditions = withConditions([], pending.conditions, 1, now);
  const removed = view({ ...pending.inputs.parsed.status, conditions, acceptedSpec: shopSpec });

  expect(conditions).toMatchObject([{ type: 'Fenced', status: 'False', reason: 'StandbyNotFenced' }]);
  expect([removed.conditions, removed.inputs.parsed.status.conditions]).toEqual([[], []]);
});

test.for([
  ['shop', false],
  ['other', true],
] as const)(
  'a scenario that starts in a recovery region where it may read %s is denied: %s',
  ([name, isDenied]) => {
    const rules = access.parse([{ scenariosIn: ['*'], namespaces: [name], into: ['*'] }]);
    const inputs = aScenarioInputs({
      regions: new Map([
        ['eu-west', aRegion('west')],
        ['eu-north', aRegion('north', { access: rules })],
      ]),
      status: { placement: initialPlacement(shopSpec, toRfc3339(now)) },
    });

    const { capture } = decide(inputs, NO_PAST_CAPTURES, { instant: now, tick: tick(0) });

    expect(capture.kind === 'held' && capture.reason === 'AccessDenied').toBe(isDenied);
  },
);

test.for([
  ['was never read', []],
  ['was read before its rule was withdrawn', [{ region: 'eu-west', closable: true }]],
] as const)('an unreachable source that %s cannot be fenced against its access rules', ([, gates]) => {
  const inputs = aScenarioInputs({ status: { acceptedSpec: shopSpec, gates: [...gates] } });
  const request = fencingRequestOf(inputs, []);
  const regions = [{ ...side('eu-west'), verdict: 'Failed', forbidden: 'no rule allows it' }] as const;
  const result = { placement: undefined, state: undefined, fences: [], denials: [] };

  const view = fencingView(inputs, request && { ...request, regions }, result);

  expect(view.inputs.parsed.status.gates).toEqual([{ region: 'eu-west', closable: false, lacks: [] }]);
  expect(view.conditions).toMatchObject([
    { type: 'Closable', status: 'False', message: 'no rule allows it' },
  ]);
});
