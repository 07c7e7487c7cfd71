import { expect, it } from 'vitest';
import type { DRExecutionStatus } from '../../../src/api/v1alpha1/dr-execution.ts';
import type { GraphRecord } from '../../../src/domain/graph/render/record.ts';
import { shopRecord } from '../../../test/support/graph/render/shop.ts';
import { ago, anExecution } from '../../../test/support/overview/fixtures.ts';
import { slowestPath } from './slowest-path.ts';

const [NAMESPACE, POLICY, CONFIG, DATABASE, WEB] = [
  'Namespace/shop',
  'NetworkPolicy.networking.k8s.io/shop/deny',
  'ConfigMap/shop/settings',
  'StatefulSet.apps/shop/db',
  'Deployment.apps/shop/web',
] as const;
const edges = [
  [POLICY, NAMESPACE],
  [CONFIG, POLICY],
  [WEB, CONFIG],
  [DATABASE, NAMESPACE],
  [WEB, DATABASE],
] as const;
const record: GraphRecord = {
  ...shopRecord,
  units: [NAMESPACE, POLICY, CONFIG, DATABASE, WEB].map((id) => ({ id, objects: [id] })),
  edges: edges.map(([from, to]) => ({ from, to, because: [] })),
  longestPath: [NAMESPACE, POLICY, CONFIG, WEB],
};

/** A failover to `north` in which the ConfigMap took ten minutes, and every other unit one second. */
const measured = anExecution('Failover', {
  plan: { recoveryRegion: 'north' } as DRExecutionStatus['plan'],
  steps: record.units.map(({ id }) => ({
    id: `restore/${id}`,
    kind: 'Restore',
    phase: 'Succeeded',
    startedAt: ago(id === CONFIG ? 600 : 1),
    finishedAt: ago(0),
  })),
});

it('follows the slow units instead of the longest chain, and states that nothing was measured', () => {
  expect(slowestPath(record, [], 'north')).toEqual({
    units: [NAMESPACE, DATABASE, WEB],
    caption: expect.stringContaining('estimated from defaults') as unknown,
  });
});

it('follows the durations measured in the recovery region', () => {
  const executions = Array.from({ length: 5 }, () => measured);

  expect(slowestPath(record, executions, 'north')).toEqual({
    units: [NAMESPACE, POLICY, CONFIG, WEB],
    caption: expect.stringContaining('10 min 3 s, measured') as unknown,
  });
  expect(slowestPath(record, executions, 'west').units).toContain(DATABASE);
});

it('highlights nothing if the dependencies were omitted', () => {
  expect(slowestPath({ ...record, edges: [], omitted: ['edges'] }, [], 'north').units).toEqual([]);
});
