/** Loads the published graph of a scenario. It can be large, so it is fetched again only if it may have changed. */
import { useEffect, useRef, useState } from 'preact/hooks';
import { newestFirst } from '../../../src/domain/data/points/point-order.ts';
import type { ScenarioObject } from '../../../src/domain/records/scenario/facts.ts';
import type { GraphAnswer } from '../../live/graph-record.ts';
import { useLive } from '../../live/use-live.ts';

/** The operator writes the status first, and the graph right after it. */
const PUBLISH_DELAY = 3000;

/** @returns undefined until the first response */
export function useGraph(
  { namespace, name, status }: ScenarioObject,
  isOffline: boolean,
): GraphAnswer | undefined {
  const live = useLive();
  const [answer, setAnswer] = useState<GraphAnswer>();
  const isFirst = useRef(true);
  const { graph, recoveryPoints = [] } = status;
  const version = graph && JSON.stringify([graph, newestFirst(recoveryPoints)[0]?.name]);
  useEffect(() => {
    const pause = isFirst.current ? 0 : PUBLISH_DELAY;
    isFirst.current = false;
    if (version === undefined || isOffline) return;
    let isCancelled = false;
    const read = async (): Promise<void> => {
      const latest = await live.graphOf({ namespace, name });
      if (!isCancelled) setAnswer((last) => (shouldReplace(latest, last) ? latest : last));
    };
    const timer = setTimeout(() => void read(), pause);
    return () => {
      isCancelled = true;
      clearTimeout(timer);
    };
  }, [live, namespace, name, version, isOffline]);
  return answer;
}

/** Keeps the current graph unless a newer one has arrived, because the user may be reading it. */
const shouldReplace = (latest: GraphAnswer, last: GraphAnswer | undefined): boolean =>
  last?.kind !== 'graph' || (latest.kind === 'graph' && latest.record.point !== last.record.point);
