/** The icon for each urgency and predicted outcome, so that a state looks the same on all pages. */
import type { Urgency } from '../../src/domain/views/overview/assessment.ts';
import type { Mark } from './state.tsx';

export const URGENCY_MARKS: Readonly<Record<Urgency, Mark>> = {
  Act: 'act',
  Broken: 'bad',
  Busy: 'busy',
  Moved: 'warn',
  Look: 'warn',
  Fine: 'ok',
};

export const OUTCOME_MARKS = {
  Tested: 'ok',
  Expected: 'none',
  Uncertain: 'warn',
  NeedsAction: 'act',
  WillNotReturn: 'fail',
} as const;
