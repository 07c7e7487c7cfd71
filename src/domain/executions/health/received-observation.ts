/**
 * Tracks the last view received from one observer and an upper bound on its age. Clocks of different clusters are
 * never compared: a view is dated to the last read that did not yet contain it.
 *
 *    read: sequence 7     (no response for an hour)      read: sequence 8
 *   ─────┬──────────────────────────────────────────────────────┬────►  the reader's clock
 *        └─ all that is known is that 8 was written after this
 *
 * If a view were dated to the read that returned it, the last view of an observer that died during a network
 * partition would appear fresh when the partition ends.
 */
import type { SharedView } from '../../../api/v1alpha1/region-health-quorum.ts';
import type { Tick } from '../../base/time.ts';

export type ObserverReading =
  | { readonly kind: 'view'; readonly view: SharedView }
  /** `problem` includes the remedy. */
  | { readonly kind: 'none'; readonly problem: string };

export interface ReceivedObservation {
  /** When this process first polled the observer. */
  readonly firstPolledAt: Tick;
  /** The last view that was read, and when that read started. */
  readonly last: { readonly view: SharedView; readonly polledAt: Tick } | undefined;
  /** The view was written after this time. Undefined until its sequence has been seen to increase. */
  readonly writtenAfter: Tick | undefined;
  /** Why the latest read returned no view. */
  readonly problem: string | undefined;
}

/** @param polledAt when the read started */
export function receiveObservation(
  before: ReceivedObservation | undefined,
  reading: ObserverReading,
  polledAt: Tick,
): ReceivedObservation {
  const firstPolledAt = before?.firstPolledAt ?? polledAt;
  if (reading.kind === 'none')
    return {
      firstPolledAt,
      last: before?.last,
      writtenAfter: before?.writtenAfter,
      problem: reading.problem,
    };
  const { view } = reading;
  return {
    firstPolledAt,
    last: { view, polledAt },
    writtenAfter: earliestWriteTime(view, before),
    problem: undefined,
  };
}

/** A different cluster, or one restored from a backup, must first show that it is updating its view. */
function earliestWriteTime(view: SharedView, before: ReceivedObservation | undefined): Tick | undefined {
  if (before?.last === undefined) return undefined;
  const { view: known, polledAt } = before.last;
  if (view.cluster !== known.cluster || view.sequence < known.sequence) return undefined;
  return view.sequence > known.sequence ? polledAt : before.writtenAfter;
}
