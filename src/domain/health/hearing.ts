/**
 * This file keeps what was heard of one observer, and how old that is at most. No two clocks are
 * compared: a view is as old as the last reading that did not have it yet.
 *
 *    reading: 7          (no answer for an hour)          reading: 8
 *   ─────┬──────────────────────────────────────────────────────┬────►  the reader's clock
 *        └─ 8 was written after this, and that is all that is known
 *
 * Dated to the reading that brought it, the last word of an observer that died during a
 * partition would be fresh when the partition ends.
 */
import type { SharedView } from '../../api/v1alpha1/region-health-quorum.ts';
import type { Tick } from '../time.ts';

export type Reading =
  | { readonly kind: 'view'; readonly view: SharedView }
  /** `problem` says what to do, too. */
  | { readonly kind: 'none'; readonly problem: string };

export interface Heard {
  /** When this process first asked. */
  readonly firstAsked: Tick;
  /** The last view that was read, and when that reading began. */
  readonly last: { readonly view: SharedView; readonly askedAt: Tick } | undefined;
  /** That view was written after this; undefined until its sequence was seen to grow. */
  readonly writtenAfter: Tick | undefined;
  /** Why the newest reading brought no view. */
  readonly problem: string | undefined;
}

/** @param askedAt when the reading began */
export function hear(before: Heard | undefined, reading: Reading, askedAt: Tick): Heard {
  const firstAsked = before?.firstAsked ?? askedAt;
  if (reading.kind === 'none')
    return { firstAsked, last: before?.last, writtenAfter: before?.writtenAfter, problem: reading.problem };
  const { view } = reading;
  return { firstAsked, last: { view, askedAt }, writtenAfter: dated(view, before), problem: undefined };
}

/** Another cluster, or one that was put back from a backup, has yet to show that it lives. */
function dated(view: SharedView, before: Heard | undefined): Tick | undefined {
  if (before?.last === undefined) return undefined;
  const { view: known, askedAt } = before.last;
  if (view.cluster !== known.cluster || view.sequence < known.sequence) return undefined;
  return view.sequence > known.sequence ? askedAt : before.writtenAfter;
}
