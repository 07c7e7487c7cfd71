import { describe, expect, it } from 'vitest';
import { aWorkload } from '../../../../test/support/objects.ts';
import type { KubeObject } from '../../../api/object.ts';
import type { DRExecutionStatus, StepStatus } from '../../../api/v1alpha1/dr-execution.ts';
import type { ExecutionPlan } from '../../records/journal/plan-kind.ts';
import { ranBefore } from '../plan.ts';
import { pointToResumeWith, unfinishedOf } from './resume.ts';

const plan: ExecutionPlan = {
  scenarioUid: 'uid-1',
  sourceRegion: 'eu-west',
  recoveryRegion: 'eu-north',
  recoveryPoint: 'point-1',
  pointDigest: 'sha256:00',
  pointCapturedAt: '2026-01-01T00:00:00Z',
  stepTimeout: '5m',
  dnsTimeout: '2m',
};
const restored: StepStatus = { id: 'restore/web', kind: 'Restore', phase: 'Succeeded', attempts: 1 };
const status = (
  phase: DRExecutionStatus['phase'],
  startedAt: string,
  overrides: Partial<DRExecutionStatus> = {},
) => ({
  spec: {},
  status: { phase, startedAt, plan, steps: [restored], ...overrides },
});
const [FIRST, SECOND] = ['2026-01-01T00:01:00Z', '2026-01-01T00:09:00Z'];

describe('an execution resumes from', () => {
  const whole = status('Succeeded', SECOND);
  const rows: readonly (readonly [string, Parameters<typeof unfinishedOf>[0], string | undefined])[] = [
    ['the last one that failed after it had restored something', [status('Failed', FIRST)], FIRST],
    [
      'the last one that left something out',
      [{ ...whole, spec: { leaveOut: ['ConfigMap/shop/a'] } }],
      SECOND,
    ],
    ['none when the last one did everything', [status('Failed', FIRST), whole], undefined],
    ['none that touched nothing', [status('Failed', FIRST, { steps: [] })], undefined],
    [
      'none that restored it in another region',
      [status('Failed', FIRST, { plan: { ...plan, recoveryRegion: 'eu-south' } })],
      undefined,
    ],
  ];
  it.each(rows)('%s', (_what, executions, startedAt) => {
    expect(unfinishedOf(executions, 'uid-1', 'eu-north')?.startedAt).toBe(startedAt);
  });
});

describe('the recovery point of the earlier execution', () => {
  const point = { name: 'point-1', capturedAt: '2026-01-01T00:00:00Z', verifiedAt: FIRST, digest: '' };
  const unfinished = { plan, steps: [], startedAt: FIRST };

  it('is taken again', () => {
    expect(pointToResumeWith(unfinished, [point])).toBe('point-1');
  });

  it('is not reused when the source has been captured since', () => {
    expect(
      pointToResumeWith(unfinished, [point, { ...point, name: 'point-2', capturedAt: SECOND }]),
    ).toBeUndefined();
  });
});

describe('a run-once unit', () => {
  const job = (spec = {}) => aWorkload('Job', 'shop/migrate', {}, spec);
  const step = { id: 'restore/Job.batch/shop/migrate', kind: 'Restore' } as const;
  const gaveUp: StepStatus = {
    ...step,
    phase: 'Failed',
    appliedAt: FIRST,
    reason: 'TimedOut',
  };
  const rows: readonly (readonly [string, KubeObject, StepStatus, string | undefined])[] = [
    ['that has finished is not run again', job(), { ...step, phase: 'Succeeded' }, 'ended'],
    ['that had started and has a TTL is only checked', job({ ttlSecondsAfterFinished: 9 }), gaveUp, 'begun'],
    ['that had started and has no TTL is applied again', job(), gaveUp, undefined],
    ['that has failed is run again', job(), { ...gaveUp, reason: undefined }, undefined],
    [
      'is never a long-running workload',
      aWorkload('Deployment', 'shop/web'),
      { ...step, phase: 'Succeeded' },
      undefined,
    ],
  ];
  it.each(rows)('%s', (_what, object, before, expected) => {
    const found = ranBefore({ plan, steps: [before], startedAt: FIRST }, () => object);
    expect(found.get('Job.batch/shop/migrate')).toBe(expected);
  });
});
