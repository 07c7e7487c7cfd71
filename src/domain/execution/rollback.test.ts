import { expect, test } from 'vitest';
import { journalAt } from '../../../test/support/fencing/executed.ts';
import type { StepStatus } from '../../api/v1alpha1/dr-execution.ts';
import { instant } from '../time.ts';
import { heeded, withRollback } from './rollback.ts';

const NOW = instant(0);
const failedAt = (id: string) => journalAt(id, { phase: 'Failed' });
const secondNameFailed = (first: Partial<StepStatus>) =>
  failedAt('dns/b').map((step) => (step.id === 'dns/a' ? { ...step, ...first } : step));
const LEFT_OUT = { phase: 'Skipped', waived: 'it hangs' } as const;

test.each([
  ['nothing has failed', '', journalAt('open', {})],
  ['preparing fails', '', failedAt('prepare')],
  ['closing fails', 'reopen', failedAt('close')],
  ['opening fails', 'withdraw reopen', failedAt('open')],
  ['both names fail', 'withdraw reopen', secondNameFailed({ phase: 'Failed' })],
  ['a name fails while another is under way', '', secondNameFailed({ phase: 'Running' })],
  ['a name fails after another was announced', '', secondNameFailed({ phase: 'Failed', appliedAt: 'then' })],
  ['a name fails and another was left out under way', '', secondNameFailed(LEFT_OUT)],
  [
    'a name fails and another was left out beforehand',
    'withdraw reopen',
    secondNameFailed({ ...LEFT_OUT, startedAt: undefined }),
  ],
])('when %s, the way back is [%s]', (_, ids, steps) => {
  const added = withRollback(steps, NOW).slice(steps.length);

  expect(added.map(({ id }) => id).join(' ')).toBe(ids);
});

test.each([
  ['before the names', true, journalAt('restore/db', { phase: 'Running' })],
  ['while a name moves', false, journalAt('dns/a', { phase: 'Running' })],
  ['after a name has moved', false, journalAt('dns/a', {})],
  ['on the way back', false, withRollback(failedAt('open'), NOW)],
])('that cancelling counts %s is %s', (_, counts, steps) => {
  expect(heeded(steps, { cancelled: true }).cancelled ?? false).toBe(counts);
});
