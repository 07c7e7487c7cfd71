import { expect, test } from 'vitest';
import { worldOf } from '../../../../test/support/dr-execution/world.ts';
import { NOW } from '../../../../test/support/overview/fixtures.ts';
import type { StepStatus } from '../../../api/v1alpha1/dr-execution.ts';
import { rollbackReport } from '../../executions/report/report.ts';
import { rolledBackWrites } from './rollback-writes.ts';
import { mayHaveStartedPods } from './started-pods.ts';
import { pendingStep, type StepKind } from './step-kinds.ts';

const [since, until] = ['2026-03-01T12:00:00Z', '2026-03-01T12:00:16Z'];
const step = (kind: StepKind, phase: StepStatus['phase'], subject = '', token?: string): StepStatus => ({
  ...pendingStep(kind, subject),
  phase,
  startedAt: since,
  finishedAt: until,
  token,
});
const web = (phase: StepStatus['phase']) => step('Restore', phase, 'Deployment.apps/shop/web');
const withdraw = (token?: string) => step('Withdraw', 'Succeeded', '', token);
const aborted = [step('Close', 'Succeeded'), step('Open', 'Succeeded'), web('Failed')];

test.for([
  ['no workload was restored', [step('Restore', 'Failed', 'ConfigMap/shop/settings')], false],
  ['its workload still waited for its turn', [pendingStep('Restore', 'Deployment.apps/shop/web')], false],
  ['a workload never became ready, whatever its present Pods show', [web('Failed')], true],
  ['a workload was starting', [web('Skipped')], true],
  ['a replica was promoted', [step('Promote', 'Failed', 'orders')], true],
] as const)('whether a Pod may have run in a target in which %s', ([, steps, mayHaveRun]) => {
  expect(mayHaveStartedPods(steps)).toBe(mayHaveRun);
});

test('a restored custom resource may have run, unless the point shows that it has no Pods', () => {
  const key = 'Store.example.com/shop/db';
  const entry = { key, apiVersion: '', digest: '', resourceVersion: '', bytes: 0 };
  const pods = [{ namespace: 'shop', labels: {}, spec: {}, count: 1, ready: 1 }];
  const points = [{ objects: [{ ...entry, pods }], units: [] }, undefined, { objects: [entry], units: [] }];

  expect(points.map((point) => mayHaveStartedPods([step('Restore', 'Failed', key)], point))).toEqual([
    true,
    true,
    false,
  ]);
});

test.for([
  ['was never unfenced', [step('Close', 'Succeeded'), pendingStep('Open')], undefined],
  ['started no Pod', [...aborted, withdraw('NeverRan')], undefined],
  ['ran and was stopped', [...aborted, withdraw('Stopped')], { since, until }],
  ['could not be observed', [...aborted, withdraw()], { since }],
  ['was lost before its Pods were deleted', [...aborted, withdraw('Ran')], { since }],
  ['has taken over', [...aborted, step('DNS', 'Succeeded', 'shop.example')], undefined],
] as const)('the writes left in a target that %s', ([, steps, writes]) => {
  expect(rolledBackWrites(steps)).toEqual(writes);
});

const reportAfter = (token: string | undefined, dataNotes: readonly string[] = []) =>
  rollbackReport({
    plan: worldOf([]).plan,
    manifest: undefined,
    steps: [...aborted, withdraw(token)],
    startedAt: NOW,
    now: NOW,
    dataNotes,
  });

test('a rollback reports an unknown loss, which grows while the target is not known to have stopped', () => {
  expect(reportAfter('Stopped')).toMatchObject({
    lost: 'an unknown amount',
    lossIsGrowing: false,
    warnings: [expect.stringContaining('16s')],
  });
  expect(reportAfter('Stopped')?.achievedRpoMillis).toBeUndefined();
  expect(reportAfter(undefined)).toMatchObject({ lost: 'an unknown amount', lossIsGrowing: true });
});

test('a rollback that lost nothing has a report only for the warnings of its restart', () => {
  expect(reportAfter('NeverRan')).toBeUndefined();
  expect(reportAfter('NeverRan', ['down'])).toMatchObject({ achievedRpoMillis: 0, warnings: ['down'] });
});
