import { expect, test } from 'vitest';
import { scenarioSpec } from '../../../test/support/dr-execution/world.ts';
import { manualClock } from '../../../test/support/manual-clock.ts';
import { memoryCluster } from '../../../test/support/memory-cluster.ts';
import { releasedBucket } from '../../../test/support/released.ts';
import { openPoint } from '../../replication/points/points.ts';
import { type EmergencyDeps, executionDeps, WITHOUT_RULES } from './run-execution.ts';

const { signal } = new AbortController();

test('the final capture reads nothing in the source if the point does not record the access rules', async () => {
  const { store, points } = await releasedBucket('b1b6eeb1');
  const point = await openPoint(store, points[0]?.name ?? '', signal);
  const { cluster: source, calls } = memoryCluster('eu-west', { '': ['Namespace', 'ConfigMap', 'Secret'] });
  const deps = { point, store, source, place: {}, clock: manualClock(), outside: {} };
  const engine = executionDeps(deps as unknown as EmergencyDeps).engine(scenarioSpec);
  const regions = { source, recovery: undefined, isSourceFenced: true };

  const result = await engine.capture(point.manifest.scenario, scenarioSpec, regions, signal);

  expect(result).toEqual({ kind: 'incomplete', messages: [WITHOUT_RULES] });
  expect(calls).toEqual([]);
});
