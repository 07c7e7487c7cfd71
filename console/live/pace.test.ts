import { afterEach, beforeEach, expect, it, vi } from 'vitest';
import { pace } from './pace.ts';

beforeEach(() => void vi.useFakeTimers());
afterEach(() => void vi.useRealTimers());

it('renders soon after the first change, then at most four times a second', () => {
  const draw = vi.fn<() => void>();
  const changed = pace(draw, new AbortController().signal);
  changed();
  vi.advanceTimersByTime(30);
  expect(draw).toHaveBeenCalledTimes(1);
  for (let i = 0; i < 90; i++) {
    changed();
    vi.advanceTimersByTime(10);
  }

  expect(draw).toHaveBeenCalledTimes(4);
});

it('renders each second without a change, until it is ended', () => {
  const draw = vi.fn<() => void>();
  const ending = new AbortController();
  pace(draw, ending.signal);
  vi.advanceTimersByTime(3000);
  ending.abort();
  vi.advanceTimersByTime(3000);

  expect(draw).toHaveBeenCalledTimes(3);
});
