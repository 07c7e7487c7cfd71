import { expect, it } from 'vitest';
import type { StepStatus } from '../../../api/v1alpha1/dr-execution.ts';
import { describeServing, servingOf } from './serving.ts';

const step = (
  id: string,
  kind: StepStatus['kind'],
  phase: StepStatus['phase'],
  overrides = {},
): StepStatus => ({
  id,
  kind,
  phase,
  finishedAt: '2026-01-01T00:00:50Z',
  ...overrides,
});
const web = step('restore/web', 'Restore', 'Succeeded');
const report = step('restore/report', 'Restore', 'Failed');
const job = step('restore/job', 'Restore', 'Failed', { aside: true });
const moved = step('dns/shop.test', 'DNS', 'Succeeded', { finishedAt: '2026-01-01T00:00:55Z' });
const checked = step('verify', 'Verify', 'Succeeded', { token: 'Served' });
const stuck = step('dns/api.test', 'DNS', 'Failed');

it.each([
  [
    'switched DNS records are served, whatever else failed',
    [web, report, checked, moved, stuck],
    'shop.test is served from eu-north since 2026-01-01T00:00:55Z',
  ],
  ['nothing serves while no DNS record is switched', [web, stuck], undefined],
  ['without DNS records, all long-running units must be ready', [web, report], undefined],
  [
    'run-once units do not count',
    [web, job, checked],
    'the application is served from eu-north since 2026-01-01T00:00:50Z',
  ],
])('%s', (_what, steps, expected) => {
  const serving = servingOf(steps);
  expect(serving && describeServing(serving, 'eu-north')).toBe(expected);
});

it.each([
  ['readiness', [], 'Ready'],
  ['a running check', [step('verify', 'Verify', 'Running')], 'Doubtful'],
  ['a skipped check', [step('verify', 'Verify', 'Skipped', { waived: 'later' })], 'Doubtful'],
  ["a healthy database, if the user's check fails", [checked, step('check/a', 'Check', 'Failed')], 'Ready'],
])('%s does not show that users are served', (_what, steps, evidence) => {
  expect(servingOf([web, moved, ...steps])?.evidence).toBe(evidence);
});
