/** The section with a scenario's units and their recovery order, as of the latest recovery point. */
import { useEffect, useMemo, useRef, useState } from 'preact/hooks';
import { newestFirst } from '../../../src/domain/data/points/point-order.ts';
import { omissionText, type PublishedGraph } from '../../../src/domain/graph/render/record.ts';
import { directionOf, type ScenarioObject } from '../../../src/domain/records/scenario/facts.ts';
import { executionsOf } from '../../live/executions.ts';
import { graphOf } from '../../live/published.ts';
import { useLive, useWorld } from '../../live/use-live.ts';
import { count } from '../../parts/names.ts';
import { Notice, Paragraphs } from '../../parts/notice.tsx';
import { CollapsibleSection } from '../../parts/section.tsx';
import { Graph } from './graph.tsx';
import { slowestPath } from './slowest-path.ts';

export function Order({ scenario }: { scenario: ScenarioObject }) {
  const { graph } = scenario.status;
  const warnings = graph?.warnings?.length ?? 0;
  const summary =
    graph === undefined
      ? 'not known yet'
      : `${count(graph.units, 'unit')}, ${count(graph.edges, 'dependency', 'dependencies')}${warnings === 0 ? '' : `, ${count(warnings, 'warning')}`}`;
  return (
    <CollapsibleSection id="order" title="Recovery order" summary={summary}>
      <OrderContent scenario={scenario} />
    </CollapsibleSection>
  );
}

/** A separate component, so that the graph is fetched only once the section is expanded. */
function OrderContent({ scenario }: { scenario: ScenarioObject }) {
  const world = useWorld();
  const answer = useGraph(scenario);
  const { graph } = scenario.status;
  const record = answer?.kind === 'graph' ? answer.record : undefined;
  const { to } = directionOf(scenario);
  const path = useMemo(
    () => record && slowestPath(record, executionsOf(scenario, world.executions), to),
    [record, world.executions, to],
  );
  // The page renders every second, but a large graph is laid out again only if it or its slowest path has changed.
  const content = useMemo(
    () => record && path && <Graph record={{ ...record, longestPath: [...path.units] }} />,
    [record, path?.units.join(' ')],
  );
  const omission = record && omissionText(record);
  const notes = [...(graph?.warnings ?? []), ...(omission === undefined ? [] : [omission])];
  return (
    <>
      {notes.length > 0 && (
        <Notice mark="warn">
          <Paragraphs texts={notes} />
        </Notice>
      )}
      {path !== undefined && <p class="quiet path-caption">{path.caption}</p>}
      {content ?? (
        <p class="empty">
          {graph === undefined
            ? 'The order is known once there is a recovery point.'
            : answer?.kind === 'none'
              ? answer.message
              : 'Loading the graph…'}
        </p>
      )}
    </>
  );
}

/** The operator writes the status first, and the graph right after it. */
const PUBLISH_DELAY = 3000;
const RETRY_DELAY = 10_000;

/**
 * Loads the published graph of a scenario. It can be large, so it is fetched again only if it may have changed.
 * @returns undefined until the first response
 */
export function useGraph({
  namespace,
  name,
  status,
}: Pick<ScenarioObject, 'namespace' | 'name' | 'status'>): PublishedGraph | undefined {
  const live = useLive();
  const [answer, setAnswer] = useState<PublishedGraph>();
  const isFirst = useRef(true);
  const { graph, recoveryPoints = [] } = status;
  const version = graph && JSON.stringify([graph, newestFirst(recoveryPoints)[0]?.name]);
  useEffect(() => {
    const pause = isFirst.current ? 0 : PUBLISH_DELAY;
    isFirst.current = false;
    if (version === undefined) return;
    let isCancelled = false;
    const read = async (): Promise<void> => {
      const latest = await graphOf(live.fetch, { namespace, name });
      if (isCancelled) return;
      setAnswer((last) => (shouldReplace(latest, last) ? latest : last));
      if (latest.kind === 'none') timer = setTimeout(() => void read(), RETRY_DELAY);
    };
    let timer = setTimeout(() => void read(), pause);
    return () => {
      isCancelled = true;
      clearTimeout(timer);
    };
  }, [live, namespace, name, version]);
  return answer;
}

/** Keeps the current graph unless a newer one has arrived, because the user may be reading it. */
const shouldReplace = (latest: PublishedGraph, last: PublishedGraph | undefined): boolean =>
  last?.kind !== 'graph' || (latest.kind === 'graph' && latest.record.point !== last.record.point);
