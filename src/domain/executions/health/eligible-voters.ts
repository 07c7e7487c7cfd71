/** Decides which observers may vote: the view must be fresh, for this region, and from a distinct, connected cluster. */
import { truncate } from '../../../api/truncate.ts';
import type { SharedView, VoterState } from '../../../api/v1alpha1/region-health-quorum.ts';
import { between, formatDuration, type Millis, type Tick } from '../../base/time.ts';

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
 * @param polledAt when the read started
 */
export function receiveObservation(
  before: ReceivedObservation | undefined,
  reading: ObserverReading,
  polledAt: Tick,
): ReceivedObservation {
  const { firstPolledAt = polledAt, last, writtenAfter } = before ?? {};
  if (reading.kind === 'none') return { firstPolledAt, last, writtenAfter, problem: reading.problem };
  const { view } = reading;
  const earliest = earliestWriteTime(view, before);
  return { firstPolledAt, last: { view, polledAt }, writtenAfter: earliest, problem: undefined };
}

/** A different cluster, or one restored from a backup, must first show that it is updating its view. */
function earliestWriteTime(view: SharedView, before: ReceivedObservation | undefined): Tick | undefined {
  if (before?.last === undefined) return undefined;
  const { view: known, polledAt } = before.last;
  if (view.cluster !== known.cluster || view.sequence < known.sequence) return undefined;
  return view.sequence > known.sequence ? polledAt : before.writtenAfter;
}

export interface Voter {
  readonly name: string;
  readonly standing: VoterState;
  /** Undefined if the view does not count. A `Blind` observer's view counts, since what it does detect is valid. */
  readonly view: SharedView | undefined;
  /** True if this process has not polled long enough to know whether the observer is running. */
  readonly isAwaited: boolean;
  /** The reason for the observer's verdict, or the problem with the observer. */
  readonly message: string;
}

/** No observer can have this name. */
const THIS_CLUSTER = 'this cluster';
/** Limits each observer's message so that it cannot crowd out the others. */
const MAX_MESSAGE_LENGTH = 400;

/**
 * Returns this cluster's voter, followed by the observers in order.
 * @param own this cluster's current view
 * @param heard received observations by observer name
 */
export function votersOf(
  own: SharedView,
  heard: ReadonlyMap<string, ReceivedObservation>,
  staleAfter: Millis,
  now: Tick,
): readonly Voter[] {
  const voters = [freshVoter(THIS_CLUSTER, own)];
  const voterByCluster = new Map([[own.cluster, THIS_CLUSTER]]);
  for (const [name, received] of heard) {
    const isFresh = received.writtenAfter !== undefined && between(received.writtenAfter, now) <= staleAfter;
    const view = isFresh ? received.last?.view : undefined;
    if (view === undefined) {
      voters.push(staleVoter(name, received, staleAfter, now));
      continue;
    }
    const duplicateOf = voterByCluster.get(view.cluster);
    voters.push(misconfiguredVoter(name, view, own, duplicateOf) ?? freshVoter(name, view));
    voterByCluster.getOrInsert(view.cluster, name);
  }
  return voters;
}

function freshVoter(name: string, view: SharedView): Voter {
  if (view.cutOff) return uncounted(name, 'CutOff', 'it cannot reach any region: check its network');
  const standing = view.withheld === undefined ? 'Counts' : 'Blind';
  const message = truncate(view.withheld ?? view.message, MAX_MESSAGE_LENGTH);
  return { name, standing, view, isAwaited: false, message };
}

function staleVoter(name: string, heard: ReceivedObservation, staleAfter: Millis, now: Tick): Voter {
  const isAwaited = between(heard.firstPolledAt, now) <= staleAfter;
  if (heard.problem !== undefined) return { ...uncounted(name, 'Unreadable', heard.problem), isAwaited };
  if (isAwaited) return { ...uncounted(name, 'Waiting', 'its view counts after its next update'), isAwaited };
  const message = `its view was not updated within ${formatDuration(staleAfter)}: check that Antipode is running there with the same spec.interval`;
  return uncounted(name, 'Stale', message);
}

const UNIDENTIFIED = 'it cannot identify its cluster: grant it get permission on the namespace kube-system';

/** @param duplicateOf the earlier voter from the same cluster, if any */
function misconfiguredVoter(
  name: string,
  view: SharedView,
  own: SharedView,
  duplicateOf: string | undefined,
): Voter | undefined {
  if (view.region !== own.region)
    return uncounted(name, 'Unreadable', `it watches ${view.region}: set spec.region to ${own.region} there`);
  if (view.cluster === undefined) return uncounted(name, 'Unreadable', UNIDENTIFIED);
  if (duplicateOf === undefined) return undefined;
  const message = `its kubeconfig points to ${duplicateOf}: use the kubeconfig of a different cluster`;
  return uncounted(name, 'Duplicate', message);
}

const uncounted = (name: string, standing: VoterState, message: string): Voter => ({
  name,
  standing,
  view: undefined,
  isAwaited: false,
  message: truncate(message, MAX_MESSAGE_LENGTH),
});
