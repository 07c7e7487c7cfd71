import { expect, test } from 'vitest';
import type { StepStatus } from '../../../api/v1alpha1/dr-execution.ts';
import { isDeferrable } from './pacing.ts';

const web: StepStatus = { id: 'restore/web', kind: 'Restore', phase: 'Running' };
const db: StepStatus = { id: 'restore/db', kind: 'Restore', phase: 'Running' };
const dns: StepStatus = { id: 'dns/shop.example.com', kind: 'DNS', phase: 'Running' };
const later: StepStatus = { id: 'restore/later', kind: 'Restore', phase: 'Pending' };
const TIME = '2026-01-01T00:00:00.000Z';
const plainObjects = () => ['Deployment.apps/shop/web', 'Service/shop/web'];

test.each<[string, StepStatus, Partial<StepStatus>, boolean]>([
  ['a unit is applied', web, { appliedAt: TIME }, true],
  ['a unit is ready', web, { phase: 'Succeeded' }, true],
  ['a unit fails', web, { phase: 'Failed' }, false],
  ['a unit gets a note', web, { notes: ['was recreated'] }, false],
  ['a step starts', later, { phase: 'Running' }, false],
  ['a step is skipped', later, { phase: 'Skipped' }, false],
  ['a DNS record is switched', dns, { appliedAt: TIME }, false],
])('when %s, the write can wait: %#', (_what, step, change, expected) => {
  expect(isDeferrable([db, step], [db, { ...step, ...change }], plainObjects)).toBe(expected);
});

test.each([
  [['Service/shop/web', 'Job.batch/shop/migrate']],
  [['Pod/shop/once']],
  [['Workflow.argoproj.io/shop/nightly']],
  [undefined],
])('the progress of a unit with %j is written at once, so that it cannot run twice', (objects) => {
  expect(isDeferrable([db, web], [db, { ...web, appliedAt: TIME }], () => objects)).toBe(false);
});

test('the last result and an added step are written at once', () => {
  expect(isDeferrable([web], [{ ...web, phase: 'Succeeded' }], plainObjects)).toBe(false);
  expect(isDeferrable([web], [web, later], plainObjects)).toBe(false);
});
