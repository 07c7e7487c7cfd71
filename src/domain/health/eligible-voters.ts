/** This file decides whose view counts: one that is fresh, of this region, from a cluster of its own that is not cut off. */
import { cut } from '../../api/fitted.ts';
import type { SharedView, ViewStanding } from '../../api/v1alpha1/region-health-quorum.ts';
import { between, formatDuration, type Millis, type Tick } from '../time.ts';
import type { Heard } from './hearing.ts';

export interface Voice {
  readonly name: string;
  readonly standing: ViewStanding;
  /** Undefined when it does not count. That of a blind one does: what it sees after all is seen. */
  readonly view: SharedView | undefined;
  /** This process has not listened for long enough to know whether the observer lives. */
  readonly isAwaited: boolean;
  /** Why it sees what it sees, or what is wrong with it. */
  readonly message: string;
}

/** No observer can have this name. */
const THIS_CLUSTER = 'this cluster';
/** Of what one says: no observer is to crowd the others out of a message. */
const LONGEST_MESSAGE = 400;

/**
 * Returns the voice of this cluster, then those of the observers in their order.
 * @param own the view that was made just now
 * @param heard by name of the observer
 */
export function voicesOf(
  own: SharedView,
  heard: ReadonlyMap<string, Heard>,
  staleAfter: Millis,
  now: Tick,
): readonly Voice[] {
  const voices = [freshVoice(THIS_CLUSTER, own)];
  const speakers = new Map([[own.cluster, THIS_CLUSTER]]);
  for (const [name, one] of heard) {
    const isFresh = one.writtenAfter !== undefined && between(one.writtenAfter, now) <= staleAfter;
    const view = isFresh ? one.last?.view : undefined;
    if (view === undefined) {
      voices.push(silentVoice(name, one, staleAfter, now));
      continue;
    }
    voices.push(misplaced(name, view, own, speakers.get(view.cluster)) ?? freshVoice(name, view));
    if (!speakers.has(view.cluster)) speakers.set(view.cluster, name);
  }
  return voices;
}

function freshVoice(name: string, view: SharedView): Voice {
  if (view.cutOff) return uncounted(name, 'CutOff', 'it reaches no region at all: check its network');
  const standing = view.withheld === undefined ? 'Counts' : 'Blind';
  const message = cut(view.withheld ?? view.message, LONGEST_MESSAGE);
  return { name, standing, view, isAwaited: false, message };
}

function silentVoice(name: string, heard: Heard, staleAfter: Millis, now: Tick): Voice {
  const isAwaited = between(heard.firstAsked, now) <= staleAfter;
  if (heard.problem !== undefined) return { ...uncounted(name, 'Unreadable', heard.problem), isAwaited };
  if (isAwaited) return { ...uncounted(name, 'Waiting', 'its view counts once it has moved'), isAwaited };
  const message = `its view was not seen to move within ${formatDuration(staleAfter)}: see that Antipode runs there, with the same spec.interval`;
  return uncounted(name, 'Stale', message);
}

/** @param twin who has spoken for the same cluster already */
function misplaced(
  name: string,
  view: SharedView,
  own: SharedView,
  twin: string | undefined,
): Voice | undefined {
  if (view.region !== own.region)
    return uncounted(name, 'Unreadable', `it watches ${view.region}: set spec.region to ${own.region} there`);
  if (view.cluster === undefined)
    return uncounted(
      name,
      'Unreadable',
      'it does not know its cluster: let it get the namespace kube-system',
    );
  if (twin === undefined) return undefined;
  return uncounted(name, 'Duplicate', `its kubeconfig leads to ${twin}: give it that of another cluster`);
}

const uncounted = (name: string, standing: ViewStanding, message: string): Voice => ({
  name,
  standing,
  view: undefined,
  isAwaited: false,
  message: cut(message, LONGEST_MESSAGE),
});
