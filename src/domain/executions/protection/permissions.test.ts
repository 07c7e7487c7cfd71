import { expect, test } from 'vitest';
import { shopSpec } from '../../../../test/support/dr-scenario/inputs.ts';
import type { DRScenarioStatus } from '../../../api/v1alpha1/dr-scenario.ts';
import type { RegionPermission } from '../../../api/v1alpha1/dr-scenario-fencing.ts';
import { describeMissingPermissions, describeUncheckedPermissions } from './permissions.ts';

const gate = (region: string, ...lacks: RegionPermission[]) => ({
  region,
  closable: !lacks.includes('bothWays'),
  lacks,
});
const pvc = { claim: 'PersistentVolumeClaim/shop/db', reason: '' };
const database = { ...pvc, strategy: 'Mover', database: { profile: 'postgresql' } } as const;
const optional = [gate('eu-west'), gate('eu-north', 'hooks.enabled', 'mover.enabled')];

test.for<[string, readonly string[], DRScenarioStatus]>([
  ['everything is granted', [], { gates: [gate('eu-west'), gate('eu-north')], volumes: [database] }],
  ['an application without data lacks exec and the mover', [], { gates: optional }],
  [
    'a database lacks them in the recovery region',
    ['eu-north hooks.enabled=true,mover.enabled=true'],
    { gates: optional, volumes: [database] },
  ],
  [
    'a PVC has no method',
    ['eu-north mover.enabled=true'],
    { gates: optional, volumes: [{ ...pvc, strategy: 'Exclude' }] },
  ],
  [
    'each region lacks something',
    ['eu-west bothWays=true,recovery.tests=true', 'eu-north bothWays=true'],
    { gates: [gate('eu-west', 'bothWays', 'recovery.tests'), gate('eu-north', 'bothWays')] },
  ],
  ['a former region lacks something', [], { gates: [gate('eu-south', 'recovery.tests')] }],
  ['the recovery region has no cluster', [], { noStandby: true, gates: [gate('eu-north', 'bothWays')] }],
])('when %s, the fixes are %j', ([, expected, status]) => {
  const message = describeMissingPermissions(shopSpec, status) ?? '';

  const fixes = [...message.matchAll(/ in (\S+) for .*?--set ([^;]+)/g)];
  expect(fixes.map(([, region, values]) => `${region} ${values}`)).toEqual(expected);
});

test('access rules that forbid fencing are a missing permission', () => {
  const closable = { type: 'Closable', status: 'False', reason: 'MayNotFence', message: 'no rule' } as const;
  const gates = [{ region: 'eu-west', closable: false, lacks: [] }];
  const conditions = [{ ...closable, lastTransitionTime: '2026-01-01T00:00:00Z' }];

  expect(describeMissingPermissions(shopSpec, { gates, conditions })).toBe('no rule');
});

test('a region that was never checked has not passed', () => {
  const gates = [gate('eu-west'), { region: 'eu-north' }];

  expect(describeUncheckedPermissions(shopSpec, { gates })).toContain('eu-north');
  expect(describeUncheckedPermissions(shopSpec, { gates, noStandby: true })).toBeUndefined();
});
