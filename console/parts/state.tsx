/** State icons and labels. Each state has a shape and a text, so it never depends on colour alone. */
import type { ComponentChildren, JSX } from 'preact';
import type { Urgency } from '../../src/domain/views/overview/assessment.ts';

export type Mark = 'act' | 'bad' | 'busy' | 'warn' | 'ok' | 'fail' | 'wait' | 'skip' | 'none';

const TICK = <path d="M3 8.5l3.2 3.2L13 5" fill="none" stroke="currentColor" stroke-width="2" />;
const OCTAGON = 'M5 1h6l4 4v6l-4 4H5l-4-4V5z';

const SHAPES: Readonly<Record<Mark, JSX.Element>> = {
  ok: TICK,
  warn: <path d="M8 1.8L15 14H1z M7.2 6v4h1.6V6z M7.2 11.2v1.5h1.6v-1.5z" fill-rule="evenodd" />,
  bad: <path d={`${OCTAGON} M7.1 4v5h1.8V4z M7.1 10.4v1.8h1.8v-1.8z`} fill-rule="evenodd" />,
  fail: (
    <path
      d={`${OCTAGON} M5 6.1L6.9 8 5 9.9 6.1 11 8 9.1 9.9 11 11 9.9 9.1 8 11 6.1 9.9 5 8 6.9 6.1 5z`}
      fill-rule="evenodd"
    />
  ),
  act: (
    <path d="M8 1a7 7 0 100 14A7 7 0 008 1z M7.1 4v5h1.8V4z M7.1 10.4v1.8h1.8v-1.8z" fill-rule="evenodd" />
  ),
  busy: <path d="M8 2a6 6 0 106 6" fill="none" stroke="currentColor" stroke-width="2" />,
  wait: <path d="M4.5 3h2.4v10H4.5z M9.1 3h2.4v10H9.1z" />,
  skip: <path d="M3 4l6 4-6 4z M10.5 4h2v8h-2z" />,
  none: (
    <circle cx="8" cy="8" r="5" fill="none" stroke="currentColor" stroke-width="1.5" stroke-dasharray="2 2" />
  ),
};

export const Icon = ({ mark }: { mark: Mark }) => (
  <svg class={`icon ${mark}`} viewBox="0 0 16 16" aria-hidden="true">
    {SHAPES[mark]}
  </svg>
);

export const State = ({ mark, children }: { mark: Mark; children: ComponentChildren }) => (
  <span class={`state ${mark}`}>
    <Icon mark={mark} />
    <span>{children}</span>
  </span>
);

// The icon for each urgency and predicted outcome, so that a state looks the same on all pages.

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
