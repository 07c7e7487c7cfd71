import { expect, test } from 'vitest';
import { anEnded, plan, report } from '../../test/support/report/execution.ts';
import type { DRExecutionStatus } from '../api/v1alpha1/dr-execution.ts';
import { recordOf } from './build-report.ts';
import { executionReport } from './report.ts';
import { describeRequester } from './text.ts';

test('a report says what was asked, by which program, and what came of it, and keeps to its schema', () => {
  const record = recordOf(anEnded(), '1.2.3');

  expect(record).toMatchObject({
    execution: { name: 'fire', scenario: 'shop', reason: 'fire in eu-west' },
    requestedBy: { automatic: false, fieldManager: 'kubectl-create' },
    outcome: { phase: 'Succeeded', lost: '41s', took: '12s' },
    objectives: { rpo: { target: '5m', result: 'Met' }, rto: { target: '10s', result: 'Missed' } },
    versions: { antipode: '1.2.3' },
  });
  expect(executionReport.parse(JSON.parse(JSON.stringify(record)))).toEqual(record);
});

test('commands of hooks and values of patches stay out of it', () => {
  const record = recordOf(anEnded(), '1');

  expect(JSON.stringify(record)).not.toContain('hunter2');
  expect(record.plan).toMatchObject({ hooks: ['reindex'], transforms: ['north'] });
});

test.each<[string, DRExecutionStatus, string, string]>([
  [
    'data that came back empty',
    { report: { ...report, lost: '41s, 1 claim' } },
    'Missed',
    '1 claim did not come back',
  ],
  [
    'a loss that may grow',
    { report: { ...report, lost: 'over 41s, growing' } },
    'Unknown',
    'not known to be lost',
  ],
  ['more lost than allowed', { report: { ...report, achievedRpoMillis: 301_000 } }, 'Missed', ''],
])('the objective for %s is judged with its reason', (_, status, result, why) => {
  const { rpo } = recordOf(anEnded(status), '1').objectives;

  expect(rpo?.result).toBe(result);
  expect(rpo?.why ?? '').toContain(why);
});

test('what failed has missed its time, however short it was', () => {
  const failed = { phase: 'Failed', report: { ...report, achievedRtoMillis: 1 } } as const;

  expect(recordOf(anEnded(failed), '1').objectives.rto).toMatchObject({ result: 'Missed' });
});

test('a test is held to the objectives too, and its time counts although a check failed', () => {
  const drill = { id: '1', namespaces: ['shop'], checks: [], customResources: [], withoutIsolation: false };
  const failed = {
    phase: 'Failed',
    plan: { ...plan, drill },
    report: { ...report, achievedRtoMillis: 9000 },
  } as const;

  expect(recordOf(anEnded(failed), '1').objectives).toMatchObject({
    rpo: { result: 'Met' },
    rto: { result: 'Met' },
  });
});

test('checks are told by name, since what they run may hold a password', () => {
  const exec = {
    namespace: 'shop',
    podSelector: { app: 'db' },
    command: ['psql', 'postgres://shop:tiger@db'],
  };
  const drill = {
    id: '1',
    namespaces: ['shop'],
    checks: [{ name: 'rows are there', exec, timeout: '30s' }],
    customResources: [],
    withoutIsolation: false,
  };
  const record = recordOf(anEnded({ plan: { ...plan, drill } }), '1');

  expect(record.plan).toMatchObject({ drill: { checks: ['rows are there'] } });
  expect(JSON.stringify(record)).not.toContain('tiger');
});

test('what was put back where the application runs has no objectives', () => {
  const restore = { plan: { ...plan, recoveryRegion: plan.sourceRegion } };

  expect(recordOf(anEnded(restore), '1').objectives).toEqual({});
});

test('one that was refused has a report without plan and steps', () => {
  const { object, spec } = anEnded();
  const record = recordOf({ object, spec, status: { phase: 'Refused', message: 'refused: why' } }, '1');

  expect(record).toMatchObject({ outcome: { phase: 'Refused' }, steps: [], checks: [] });
  expect(executionReport.safeParse(record).success).toBe(true);
});

test('a step of a kind that looks at what was restored is a check', () => {
  const step = { id: 'check/orders', kind: 'Check', phase: 'Failed', message: 'no orders' };
  // A kind that this version does not know.
  const status = JSON.parse(JSON.stringify({ steps: [step] }));

  expect(recordOf(anEnded(status), '1').checks).toContainEqual({
    name: 'orders',
    result: 'Failed',
    message: 'no orders',
  });
});

test('it is Antipode that asked only when label and program agree', () => {
  const record = recordOf(anEnded(), '1');
  const by = (fieldManager: string) =>
    describeRequester({ ...record, requestedBy: { automatic: true, fieldManager } });

  expect([by('antipode'), by('kubectl-create')]).toEqual([
    expect.stringContaining('by itself'),
    expect.stringContaining('kubectl-create'),
  ]);
});
