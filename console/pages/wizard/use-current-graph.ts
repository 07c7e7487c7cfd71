/** Loads the current graph of the scenario being edited. It is undefined until loaded. */
import { useEffect, useState } from 'preact/hooks';
import type { GraphRecord } from '../../../src/domain/graph/render/record.ts';
import type { ScenarioObject } from '../../../src/domain/records/scenario/facts.ts';
import { useLive } from '../../live/use-live.ts';

export function useCurrentGraph(scenario: ScenarioObject | undefined): GraphRecord | undefined {
  const live = useLive();
  const [record, setRecord] = useState<GraphRecord>();
  useEffect(() => {
    if (scenario === undefined) return;
    void live.graphOf(scenario).then((answer) => {
      if (answer.kind === 'graph') setRecord(answer.record);
    });
  }, [scenario, live]);
  return record;
}
