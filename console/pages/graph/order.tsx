/** The section with a scenario's units and their recovery order, as of the latest recovery point. */
import { useMemo } from 'preact/hooks';
import { omissionText } from '../../../src/domain/graph/render/record.ts';
import { directionOf, type ScenarioObject } from '../../../src/domain/records/scenario/facts.ts';
import { executionsOf } from '../../live/executions.ts';
import type { World } from '../../live/world.ts';
import { count } from '../../parts/names.ts';
import { Notice, Paragraphs } from '../../parts/notice.tsx';
import { CollapsibleSection } from '../../parts/section.tsx';
import { Graph } from './graph.tsx';
import { slowestPath } from './slowest-path.ts';
import { useGraph } from './use-graph.ts';

interface Props {
  readonly scenario: ScenarioObject;
  readonly world: World;
}

export function Order({ scenario, world }: Props) {
  const { graph } = scenario.status;
  const warnings = graph?.warnings?.length ?? 0;
  const summary =
    graph === undefined
      ? 'not known yet'
      : `${count(graph.units, 'unit')}, ${count(graph.edges, 'dependency', 'dependencies')}${warnings === 0 ? '' : `, ${count(warnings, 'warning')}`}`;
  return (
    <CollapsibleSection id="order" title="Recovery order" summary={summary}>
      <OrderContent scenario={scenario} world={world} />
    </CollapsibleSection>
  );
}

/** A separate component, so that the graph is fetched only once the section is expanded. */
function OrderContent({ scenario, world }: Props) {
  const answer = useGraph(scenario, world.connectionError !== undefined);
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
