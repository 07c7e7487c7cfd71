import { expect, test } from 'vitest';
import { scenarioSpec, worldOf } from '../../../../test/support/dr-execution/world.ts';
import { enforcingRegion, HIDDEN_DATABASE } from '../../../../test/support/enforcing-region.ts';
import { manualClock } from '../../../../test/support/manual-clock.ts';
import { memoryCluster } from '../../../../test/support/memory-cluster.ts';
import { plannedMove } from '../../../../test/support/moves.ts';
import { GROUP } from '../../../api/v1alpha1/common.ts';
import { isIsolated } from '../../../recovery/fencing/isolate-pods.ts';
import { platformReads } from '../../shared-controllers.ts';
import { createFenceGuard } from './fence-guard.ts';

test.each([
  ['isolates a Pod in which a capture has found a database', [HIDDEN_DATABASE.data], [true]],
  ['deletes any other Pod', [], []],
])('behind a fence that was removed during a move, the guard %s', async (_, uncopiedData, isolated) => {
  const source = enforcingRegion('eu-west');
  source.put(HIDDEN_DATABASE.pod);
  const { execution, plan } = worldOf([{ id: 'close', kind: 'Close', phase: 'Succeeded' }]);
  const objective = memoryCluster('objective', { [GROUP]: ['DRExecution'] });
  const status = { ...execution.status, plan: { ...plan, move: plannedMove } };
  objective.put({ ...execution.object, spec: execution.spec, status });
  const [clock, queue] = [manualClock(), { add: () => undefined }];
  const guard = createFenceGuard({
    objective: objective.cluster,
    clusters: { region: () => ({ kind: 'available', cluster: source.cluster }) },
    platforms: platformReads(clock),
    clock,
    queue,
    callers: queue,
    follow: () => undefined,
  });
  const scenario = { namespace: 'dr', name: 'shop', uid: 'uid-1' };
  const request = {
    scenario,
    spec: scenarioSpec,
    placement: undefined,
    execution: execution.name,
    uncopiedData,
  };

  guard.start(scenario, request);
  await guard.reconcile(scenario, new AbortController().signal);

  expect(source.all({ group: '', kind: 'Pod' }).map(isIsolated)).toEqual(isolated);
});
