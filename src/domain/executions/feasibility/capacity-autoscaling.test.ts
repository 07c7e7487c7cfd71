import { expect, it } from 'vitest';
import { aWorkload } from '../../../../test/support/objects.ts';
import { amountsAt } from '../../base/quantity.ts';
import { millis, minutes } from '../../base/time.ts';
import type { NodeCapacity } from './capacity.ts';
import { autoscaledCapacity, withNodeStart } from './capacity-autoscaling.ts';
import { demandsOf } from './capacity-demand.ts';

const containers = [{ name: 'main', resources: { requests: { cpu: '2' } } }];
const node = (cpu: string, taints: readonly unknown[] = []): NodeCapacity => ({
  name: 'system',
  labels: {},
  taints,
  allocatable: amountsAt({ cpu, pods: 110 }),
  requested: amountsAt({ cpu: '1' }),
});
const check = (nodes: readonly NodeCapacity[], cpu: number | string, kind = 'Deployment') =>
  autoscaledCapacity(
    demandsOf([aWorkload(kind, 'shop/web', { containers }, { replicas: 5 })]),
    nodes,
    'north',
    {
      limits: { cpu },
      nodeStartTime: '3m',
    },
  );
const REGION = 'RegionHealth.antipode.dev/north';

it.each([
  ['no nodes', []],
  ['a small node', [node('2')]],
  ['a tainted node', [node('64', [{ key: 'CriticalAddonsOnly', effect: 'NoSchedule' }])]],
])('with %s, a recovery within the limits is a note', (_, nodes) => {
  expect(check(nodes, 11)).toMatchObject({ findings: [], scaleUp: { object: REGION } });
});

it('requests beyond the limits, existing Pods included, are a finding', () => {
  expect(check([node('2')], '10500m').findings).toMatchObject([
    { object: REGION, reason: 'RecoveryTooSmall' },
  ]);
});

it('nothing is reported if the current nodes suffice', () => {
  expect(check([node('64')], 100)).toEqual({ findings: [] });
});

it('a DaemonSet that does not fit on an existing node stays a finding', () => {
  expect(check([node('2')], 100, 'DaemonSet').findings).toMatchObject([
    { object: 'DaemonSet.apps/shop/web' },
  ]);
});

it.each([
  ['prior', minutes(4)],
  ['mixed', minutes(1)],
] as const)('the start of nodes makes a %s forecast of one minute %d ms', (basis, total) => {
  const estimate = { total: minutes(1), path: [], queueing: millis(0) };

  expect(withNodeStart({ p50: estimate, p95: estimate, basis }, minutes(3))).toMatchObject({
    p50: { total },
    p95: { total },
  });
});
