/** What a scenario consists of and in which order that comes back, as the newest recovery point has it. */
import { useMemo } from 'preact/hooks';
import { omissionText } from '../../../src/domain/graph/render/record.ts';
import type { ScenarioObject } from '../../../src/domain/overview/facts.ts';
import { count, formatMessage } from '../../parts/names.ts';
import { Notice } from '../../parts/notice.tsx';
import { Section } from '../../parts/section.tsx';
import { Graph } from './graph.tsx';
import { useGraph } from './use-graph.ts';

export function Order({ scenario, isOffline }: { scenario: ScenarioObject; isOffline: boolean }) {
  const answer = useGraph(scenario, isOffline);
  const { graph } = scenario.status;
  const record = answer?.kind === 'graph' ? answer.record : undefined;
  // The page is made anew each second: a large graph only when it is another one.
  const shown = useMemo(() => record && <Graph record={record} />, [record]);
  const omission = record && omissionText(record);
  const notes = [...(graph?.warnings ?? []), ...(omission === undefined ? [] : [omission])];
  return (
    <Section
      id="order"
      title="Order of recovery"
      aside={
        record && (
          <span class="quiet">
            {count(record.units.length, 'unit')}, {count(record.edges.length, 'dependency', 'dependencies')}
          </span>
        )
      }
    >
      {notes.length > 0 && (
        <Notice mark="warn">
          {notes.map((text) => (
            <p key={text}>
              <bdi>{formatMessage(text)}</bdi>
            </p>
          ))}
        </Notice>
      )}
      {shown ?? (
        <p class="empty">
          {graph === undefined
            ? 'It is known with the first recovery point.'
            : answer?.kind === 'none'
              ? answer.message
              : 'Reading the graph…'}
        </p>
      )}
    </Section>
  );
}
