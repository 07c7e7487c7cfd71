import { expect, test } from 'vitest';
import { journalAt } from '../../../../test/support/fencing/executed.ts';
import type { StepStatus } from '../../../api/v1alpha1/dr-execution.ts';
import { instant } from '../../base/time.ts';
import { effectiveRequest, withRollback } from './rollback.ts';

const NOW = instant(0);
const failedAt = (id: string) => journalAt(id, { phase: 'Failed' });
const secondRecordFailed = (first: Partial<StepStatus>) =>
  failedAt('dns/b').map((step) => (step.id === 'dns/a' ? { ...step, ...first } : step));
const SKIPPED = { phase: 'Skipped', waived: 'it hangs' } as const;

test.each([
  ['nothing has failed', '', journalAt('open', {})],
  ['preparing fails', '', failedAt('prepare')],
  ['fencing fails', 'reopen', failedAt('close')],
  ['unfencing fails', 'withdraw reopen', failedAt('open')],
  ['both DNS steps fail', 'withdraw reopen', secondRecordFailed({ phase: 'Failed' })],
  ['a DNS step fails while another is running', '', secondRecordFailed({ phase: 'Running' })],
  [
    'a DNS step fails after another was published',
    '',
    secondRecordFailed({ phase: 'Failed', appliedAt: 'then' }),
  ],
  ['a DNS step fails and another was skipped while running', '', secondRecordFailed(SKIPPED)],
  [
    'a DNS step fails and another was skipped before it started',
    'withdraw reopen',
    secondRecordFailed({ ...SKIPPED, startedAt: undefined }),
  ],
])('when %s, the rollback steps are [%s]', (_, ids, steps) => {
  const added = withRollback(steps, NOW).slice(steps.length);

  expect(added.map(({ id }) => id).join(' ')).toBe(ids);
});

test.each([
  ['before the DNS steps', true, journalAt('restore/db', { phase: 'Running' })],
  ['while a DNS step runs', false, journalAt('dns/a', { phase: 'Running' })],
  ['after a DNS record is switched', false, journalAt('dns/a', {})],
  ['during a rollback', false, withRollback(failedAt('open'), NOW)],
])('cancelling %s takes effect: %s', (_, counts, steps) => {
  expect(effectiveRequest(steps, { cancelled: true }).cancelled ?? false).toBe(counts);
});
