import { expect, test, vi } from 'vitest';
import { scenarioSpec, worldOf } from '../../../test/support/dr-execution/world.ts';
import { partialCluster } from '../../../test/support/region.ts';
import { type Cluster } from '../../kube/cluster.ts';
import { readOnChange } from './scenario-of.ts';

const signal = new AbortController().signal;
const version = (resourceVersion: string, uid = 'uid-1') => ({
  apiVersion: 'antipode.dev/v1alpha1',
  kind: 'DRScenario',
  metadata: { namespace: 'dr', name: 'shop', uid, resourceVersion },
  spec: scenarioSpec,
});

test.each([
  ['has the same version', 1, [version('7')]],
  ['is behind', 2, [version('6')]],
  ['is ahead', 2, [version('8')]],
  ['has a recreated scenario', 2, [version('7', 'uid-2')]],
  ['no longer has the scenario', 2, []],
])('when the watch %s, two passes read the scenario %i times', async (_what, times, watched) => {
  const get = vi.fn<Cluster['get']>(async () => version('7'));
  const read = readOnChange({ scenario: undefined }, watched);
  const pass = () => read(worldOf([]).execution, partialCluster('objective', { get }), signal);

  await pass();

  expect((await pass())?.object).toEqual(version('7'));
  expect(get).toHaveBeenCalledTimes(times);
});
