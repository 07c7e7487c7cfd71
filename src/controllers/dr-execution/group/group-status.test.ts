import { expect, it } from 'vitest';
import { worldOf } from '../../../../test/support/dr-execution/world.ts';
import { NOW } from '../../../../test/support/overview/fixtures.ts';
import type { DRExecutionStatus, StepStatus } from '../../../api/v1alpha1/dr-execution.ts';
import { pendingStep } from '../../../domain/records/journal/step-kinds.ts';
import { groupStatus } from './group-status.ts';

function resultOf(phase: StepStatus['phase'], status: DRExecutionStatus | undefined) {
  const { execution } = worldOf([]);
  const step = { id: 'scenario/dr/shop', kind: 'Scenario', phase, message: 'it was deleted' } as const;
  const group = { ...execution, spec: { ...execution.spec, kind: 'Switchover' as const } };
  return groupStatus({ execution: group, steps: [step], order: new Map() }, [{ step, status }], NOW);
}

it('fails if a member has failed after its cutover', () => {
  expect(resultOf('Succeeded', { phase: 'Failed', message: 'a Job failed' })).toMatchObject({
    phase: 'Failed',
    message: expect.stringContaining('dr/shop: a Job failed'),
  });
});

it('succeeds if a member was refused because another execution moved its scenario', () => {
  expect(resultOf('Succeeded', { phase: 'Refused' }).phase).toBe('Succeeded');
});

const at = '2026-03-01T12:00:00Z';
const rolledBack: DRExecutionStatus = {
  phase: 'Failed',
  steps: [
    ...(['Close', 'Open'] as const).map((kind) => ({
      ...pendingStep(kind),
      phase: 'Succeeded' as const,
      startedAt: at,
    })),
    { ...pendingStep('Verify'), phase: 'Failed' },
  ],
};
const moved: DRExecutionStatus = {
  phase: 'Succeeded',
  report: {
    lost: 'nothing',
    achievedRpoMillis: 0,
    achievedRtoMillis: 1,
    took: '1s',
    objectsRestored: 1,
    warnings: [],
  },
};

it.for([
  ['has rolled back after its target was unfenced', 'Failed', { status: rolledBack }],
  ['was deleted while it ran', 'Failed', { status: undefined }],
  ['has moved only after such a rollback and a retry', 'Succeeded', { status: moved, earlier: [rolledBack] }],
] as const)('reports an unknown loss if a member %s', ([, phase, member]) => {
  const { execution } = worldOf([]);
  const members = [
    { step: { ...pendingStep('Scenario', 'dr/login'), phase: 'Succeeded' as const }, status: moved },
    { step: { ...pendingStep('Scenario', 'dr/shop'), phase, appliedAt: at }, ...member },
  ];
  const group = { ...execution, spec: { ...execution.spec, kind: 'Switchover' as const } };

  const { report } = groupStatus(
    { execution: group, steps: members.map(({ step }) => step), order: new Map() },
    members,
    NOW,
  );

  expect([report?.lost, report?.achievedRpoMillis]).toEqual(['an unknown amount', undefined]);
});

it('reports the cause, and no data loss, if nothing has moved', () => {
  const { message, report } = resultOf('Failed', undefined);

  expect(message).toContain('dr/shop: it was deleted');
  expect(report).toBeUndefined();
});

it('loses no less and takes no less time than any member', () => {
  const { execution } = worldOf([]);
  const member = (name: string, minutes: number, data: object) => ({
    step: { ...pendingStep('Scenario', name), phase: 'Succeeded' as const },
    status: {
      ...moved,
      report: {
        lost: `${minutes}m`,
        achievedRpoMillis: minutes * 60_000,
        achievedRtoMillis: 1,
        took: '1s',
        objectsRestored: 1,
        warnings: [],
        ...data,
      },
    },
  });
  const reportOf = (...members: ReturnType<typeof member>[]) =>
    groupStatus({ execution, steps: members.map(({ step }) => step), order: new Map() }, members, NOW).report;
  const slow = member('dr/shop', 5, { achievedRtoMillis: 65_000, outageMillis: 90_000 });

  expect(reportOf(member('dr/operator', 6, { outageMillis: 1 }), slow)).toMatchObject({
    lost: '6m',
    took: '1m5s',
    outage: '1m30s',
  });
  expect(reportOf(member('dr/db', 1, { emptyVolumes: 2 }), slow)?.lost).toBe('everything in 2 volumes');
});

const tested = (reason: string, hasOnlyOperators?: true) =>
  ({
    phase: 'Succeeded',
    conditions: [{ type: 'Complete', status: 'True', reason }],
    plan: { drill: { hasOnlyOperators } },
  }) as DRExecutionStatus;

it.for([
  ['Proven', [tested('Proven'), tested('NothingRan', true)]],
  ['DataNotVerified', [tested('Proven'), tested('NothingRan')]],
  ['NothingRan', [tested('NothingRan', true)]],
  ['DataNotVerified', [tested('DataNotVerified', true)]],
] as const)(
  'lets a joint test pass without its operators, but with no other gap: %s',
  ([reason, statuses]) => {
    const { execution } = worldOf([]);
    const members = statuses.map((status, index) => ({
      step: { ...pendingStep('Scenario', `dr/app-${index}`), phase: 'Succeeded' as const },
      status,
    }));
    const group = { ...execution, spec: { ...execution.spec, kind: 'Test' as const } };

    const { conditions } = groupStatus(
      { execution: group, steps: members.map(({ step }) => step), order: new Map() },
      members,
      NOW,
    );

    expect(conditions).toContainEqual(expect.objectContaining({ type: 'Complete', reason }));
  },
);

it.each([
  ['Running', true],
  ['Failed', false],
] as const)('names the execution of a skipped scenario that is %s: %s', (phase, isNamed) => {
  const { execution } = worldOf([]);
  const step = {
    ...pendingStep('Scenario', 'dr/shop'),
    phase: 'Skipped',
    waived: 'slow',
    token: 'shop-1a',
  } as const;

  const status = groupStatus(
    { execution, steps: [step], order: new Map() },
    [{ step, status: { phase } }],
    NOW,
  );

  expect(status.phase).toBe('Succeeded');
  expect(status.message?.includes('shop-1a')).toBe(isNamed);
});
