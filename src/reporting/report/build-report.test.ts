import { expect, test } from 'vitest';
import { anEnded, plan, report } from '../../../test/support/report/execution.ts';
import type { DRExecutionStatus } from '../../api/v1alpha1/dr-execution.ts';
import { recordOf } from './build-report.ts';
import { executionReport } from './report.ts';
import { describeRequester } from './text.ts';

test('a report records the request, the requesting program and the outcome, and matches its schema', () => {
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

test('a DR test that had nothing to run is recorded as incomplete', () => {
  const status = {
    conditions: [{ type: 'Complete', status: 'True', reason: 'NothingRan' }],
    plan: { ...plan, drill: { hasOnlyOperators: true, checks: [] } },
  } as unknown as DRExecutionStatus;

  expect(recordOf(anEnded(status), '1').outcome.incomplete).toBe(true);
});

test('hook commands and patch values are omitted', () => {
  const record = recordOf(anEnded(), '1');

  expect(JSON.stringify(record)).not.toContain('hunter2');
  expect(record.plan).toMatchObject({ hooks: ['reindex'], transforms: ['north'] });
});

test.each<[string, DRExecutionStatus, string, string]>([
  [
    'a PVC that was restored empty',
    { report: { ...report, lost: '41s, 1 claim' } },
    'Missed',
    'the data of 1 volume was not restored',
  ],
  [
    'a loss that may grow',
    { report: { ...report, lost: 'over 41s, growing' } },
    'Unknown',
    'not confirmed to be down',
  ],
  [
    'a PVC that was not verified',
    {
      report: {
        ...report,
        claims: [{ claim: 'PersistentVolumeClaim/shop/db', state: 'Waiting', message: '' }],
      },
    },
    'Unknown',
    '1 PVC',
  ],
  ['more data loss than allowed', { report: { ...report, achievedRpoMillis: 301_000 } }, 'Missed', ''],
])('the objective for %s is evaluated with its reason', (_, status, result, why) => {
  const { rpo } = recordOf(anEnded(status), '1').objectives;

  expect(rpo?.result).toBe(result);
  expect(rpo?.why ?? '').toContain(why);
});

test('a failed execution misses its RTO, however short it was', () => {
  const failed = { phase: 'Failed', report: { ...report, achievedRtoMillis: 1 } } as const;

  expect(recordOf(anEnded(failed), '1').objectives.rto).toMatchObject({ result: 'Missed' });
});

test('a DR test is compared with the objectives, and its duration counts even if a check failed', () => {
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

test('checks are listed only by name, because their commands may contain a password', () => {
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

test('a restore in the active region has no objectives', () => {
  const restore = { plan: { ...plan, recoveryRegion: plan.sourceRegion } };

  expect(recordOf(anEnded(restore), '1').objectives).toEqual({});
});

test('a refused execution has a report without plan and steps', () => {
  const { object, spec } = anEnded();
  const record = recordOf({ object, spec, status: { phase: 'Refused', message: 'refused: why' } }, '1');

  expect(record).toMatchObject({ outcome: { phase: 'Refused' }, steps: [], checks: [] });
  expect(executionReport.safeParse(record).success).toBe(true);
});

test('a step that checks the restored application is listed as a check', () => {
  const step = { id: 'check/orders', kind: 'Check', phase: 'Failed', message: 'no orders' };
  // A kind that this version does not know.
  const status = JSON.parse(JSON.stringify({ steps: [step] }));

  expect(recordOf(anEnded(status), '1').checks).toContainEqual({
    name: 'orders',
    result: 'Failed',
    message: 'no orders',
  });
});

test('Antipode is the requester only when the label and the field manager agree', () => {
  const record = recordOf(anEnded(), '1');
  const by = (fieldManager: string) =>
    describeRequester({ ...record, requestedBy: { automatic: true, fieldManager } });

  expect([by('antipode'), by('kubectl-create')]).toEqual([
    expect.stringContaining('Antipode (automatic failover'),
    expect.stringContaining('kubectl-create'),
  ]);
});
