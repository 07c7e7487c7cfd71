/** Runs the fence reconciler of `dr/shop` once against in-memory regions, and returns the scenario's view of the result. */

import type { MoveRecord } from '../../../src/api/move-record.ts';
import type { DRScenarioStatus } from '../../../src/api/v1alpha1/dr-scenario.ts';
import type { Placement } from '../../../src/api/v1alpha1/placement.ts';
import { reconcileFences } from '../../../src/controllers/dr-scenario/fencing/reconcile-fences.ts';
import { fencingRequestOf } from '../../../src/controllers/dr-scenario/fencing/request.ts';
import { fencingView } from '../../../src/controllers/dr-scenario/fencing/view.ts';
import { platformReads } from '../../../src/controllers/shared-controllers.ts';
import { fenceBinding, fencePolicy } from '../../../src/recovery/fencing/policy.ts';
import { KubeError } from '../../../src/system/kube/errors.ts';
import { createSlots } from '../../../src/system/runtime/slots.ts';
import { recordingLog } from '../kube/recording-log.ts';
import { manualClock } from '../manual-clock.ts';
import { partialCluster, UnexpectedCallError } from '../region.ts';
import { servicesOf } from '../services.ts';
import { aScenarioInputs, shopSpec } from './inputs.ts';

export interface FakeRegion {
  readonly fence?: Placement;
  readonly hasPods?: boolean;
  readonly isReadOnly?: boolean;
}

/** An absent region is unreachable. */
export interface FakeRegions {
  readonly west?: FakeRegion;
  readonly north?: FakeRegion;
}

export const side = (region: string) => ({ region, namespaces: ['shop'] });

const pod = { apiVersion: 'v1', kind: 'Pod', metadata: { namespace: 'shop', name: 'web' } };

const SCENARIO = { namespace: 'dr', name: 'shop' };

const objectsOf = (region: string, fence: Placement | undefined) => [
  { apiVersion: 'v1', kind: 'Namespace', metadata: { name: 'shop', uid: `in-${region}` } },
  ...(fence === undefined ? [] : [fencePolicy(SCENARIO, fence, side(region)), fenceBinding(SCENARIO)]),
];

const clusterOf = (name: string, { hasPods, fence }: FakeRegion) =>
  partialCluster(name, {
    discover: async () => [],
    get: async ({ kind }) => objectsOf(name, fence).find((object) => object.kind === kind),
    replace: async (object) => object,
    list: async ({ kind }) => ({
      items: kind === 'Pod' && hasPods === true ? [pod] : [],
      resourceVersion: '1',
    }),
    create: async (object, _signal, options) => {
      if (options?.dryRun === true) throw new KubeError('NotFound', 'no namespace', { cluster: name });
      return object;
    },
    remove: async () => true,
  });

function unexpected(): never {
  throw new UnexpectedCallError('unexpected call');
}

export async function viewAfterFencing(
  status: DRScenarioStatus,
  { west, north }: FakeRegions,
  records: readonly MoveRecord[] | 'unreadable' = [],
) {
  const regions = new Map([
    ['eu-west', west],
    ['eu-north', north],
  ]);
  const inputs = aScenarioInputs({ status: { acceptedSpec: shopSpec, ...status } });
  const request = fencingRequestOf(inputs, records === 'unreadable' ? undefined : records) ?? unexpected();
  const result = await reconcileFences(
    request,
    undefined,
    {
      objective: clusterOf('objective', {}),
      clusters: {
        region: (name) => {
          const region = regions.get(name);
          return region === undefined
            ? { kind: 'unavailable', reason: 'RegionNotFound', message: 'unreachable' }
            : { kind: 'available', cluster: clusterOf(name, region) };
        },
      },
      surveys: createSlots(),
      rights: async ({ name }) => (regions.get(name)?.isReadOnly === true ? ['bothWays'] : []),
      readFence: async ({ cluster }) => regions.get(cluster.name)?.fence,
      fencesIn: async () => new Set(),
      holderOf: unexpected,
      returned: undefined,
      isGroupBusy: () => false,
      announcer: { announce: unexpected },
      platforms: platformReads(manualClock()),
      clock: manualClock(),
      log: recordingLog(),
      ...servicesOf(unexpected),
      store: unexpected,
    },
    new AbortController().signal,
  );
  return fencingView(inputs, request, result);
}
