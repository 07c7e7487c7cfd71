import { expect, test } from 'vitest';
import { aScenarioInputs } from '../../../test/support/dr-scenario/inputs.ts';
import { recordingLog } from '../../../test/support/kube/recording-log.ts';
import { manualClock } from '../../../test/support/manual-clock.ts';
import { memoryCluster } from '../../../test/support/memory-cluster.ts';
import { minutes, toRfc3339 } from '../../domain/base/time.ts';
import { fencingView } from './fencing/view.ts';
import { finalizeScenario } from './fencing-phase.ts';

test.each([
  ['warns if its order could not be withdrawn', true, 'Warning'],
  ['otherwise reports that no region remains fenced', false, 'Normal'],
])('the last Event of a deleted scenario %s', async (_, mayHaveOrder, type) => {
  const [clock, inputs, objective] = [manualClock(), aScenarioInputs(), memoryCluster('objective', {})];
  const metadata = { ...inputs.object.metadata, deletionTimestamp: toRfc3339(clock.now()) };
  const view = fencingView({ ...inputs, object: { ...inputs.object, metadata } }, undefined, undefined);
  const recorded: unknown[] = [];
  const record = (_object: unknown, kind: string, _reason: string, message: string): void =>
    void recorded.push([kind, message.includes('no region remains fenced')]);
  const deps = { objective: objective.cluster, events: { record }, clock, log: recordingLog() };
  await clock.advance(minutes(2));

  await finalizeScenario(
    view,
    { isChecked: true, mayHaveOrder, selfFenced: undefined },
    deps,
    new AbortController().signal,
  );

  expect(recorded).toEqual([[type, !mayHaveOrder]]);
});
