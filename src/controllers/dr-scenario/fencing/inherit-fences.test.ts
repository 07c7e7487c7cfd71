import { assert, expect, test, vi } from 'vitest';
import { aScenarioInputs } from '../../../../test/support/dr-scenario/inputs.ts';
import { recordingLog } from '../../../../test/support/kube/recording-log.ts';
import { manualClock } from '../../../../test/support/manual-clock.ts';
import { memoryCluster } from '../../../../test/support/memory-cluster.ts';
import { reversedStatus } from '../../../../test/support/moves.ts';
import { servicesOf } from '../../../../test/support/services.ts';
import { scenarioLabel } from '../../../api/ownership.ts';
import { readFence } from '../../../recovery/fencing/fence.ts';
import { fenceBinding, fencePolicy } from '../../../recovery/fencing/policy.ts';
import type { Cluster } from '../../../system/kube/cluster.ts';
import { KubeError } from '../../../system/kube/errors.ts';
import { createSlots } from '../../../system/runtime/slots.ts';
import { platformReads } from '../../shared-controllers.ts';
import { inheritFences } from './inherit-fences.ts';
import type { FencingDeps } from './read-fences.ts';
import { fencingRequestOf } from './request.ts';

const { signal } = new AbortController();
const { placement } = reversedStatus('eu-west', 'eu-north');

test.each([
  ['is deleted', 'old', {}, [false, true]],
  ['is missing only from the watch', 'old', { exists: true }, [true, false]],
  [
    'has a shortened label, and is missing only from the watch',
    'o'.repeat(63),
    { exists: true },
    [true, false],
  ],
  ['is being recovered without the operator', 'old', { rewrites: true }, [true, true]],
])('the fence of a scenario that %s', async (_, name, facts, [remains, isCopied]) => {
  const [inputs, holder] = [aScenarioInputs(), { namespace: 'dr', name }];
  const objective = memoryCluster('objective', {});
  if ('exists' in facts) objective.put({ ...inputs.object, metadata: holder });
  const west = memoryCluster('eu-west', {}, (_key, region) => {
    if ('rewrites' in facts) region.put(fencePolicy(holder, { ...placement, epoch: 99 }, placement.left));
  });
  west.put(fencePolicy(holder, placement, placement.left), fenceBinding(holder));
  const cluster: Cluster = {
    ...west.cluster,
    create: async (object, _signal, options) => {
      if (options?.dryRun === true) throw new KubeError('NotFound', 'no namespace', { cluster: 'eu-west' });
      return west.cluster.create(object, signal);
    },
  };
  const unused = vi.fn<() => never>();
  const deps: FencingDeps = {
    objective: objective.cluster,
    clusters: { region: () => ({ kind: 'available', cluster }) },
    fencesIn: async () => new Set([scenarioLabel(holder)]),
    holderOf: () => undefined,
    returned: undefined,
    isGroupBusy: () => false,
    surveys: createSlots(),
    clock: manualClock(),
    log: recordingLog(),
    readFence,
    rights: unused,
    announcer: { announce: unused },
    platforms: platformReads(manualClock()),
    ...servicesOf(unused),
    store: unused,
  };
  const request = fencingRequestOf(inputs, [], true);
  assert(request);
  const place = { cluster, scenario: request.scenario };
  const observations = new Map([['eu-west', { place, fence: undefined, denied: undefined, lacks: [] }]]);

  await inheritFences({ request, before: undefined, observations, deps }, signal);

  expect((await readFence({ cluster, scenario: holder }, signal)) !== undefined).toBe(remains);
  expect((await readFence(place, signal)) !== undefined).toBe(isCopied);
});
