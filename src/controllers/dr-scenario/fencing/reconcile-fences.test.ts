import { expect, test, vi } from 'vitest';
import { scenarioSpec } from '../../../../test/support/dr-execution/world.ts';
import { manifestOf } from '../../../../test/support/execution/manifest.ts';
import { recordingLog } from '../../../../test/support/kube/recording-log.ts';
import { manualClock } from '../../../../test/support/manual-clock.ts';
import { memoryCluster } from '../../../../test/support/memory-cluster.ts';
import { anObject } from '../../../../test/support/objects.ts';
import { partialCluster } from '../../../../test/support/region.ts';
import { type AllServices, partialEngine, servicesOf } from '../../../../test/support/services.ts';
import { KEPT_LABEL } from '../../../api/ownership.ts';
import type { Placement } from '../../../api/v1alpha1/placement.ts';
import { minutes, seconds } from '../../../domain/base/time.ts';
import { DUPLICATE_ANNOTATION, expiryOf } from '../../../domain/executions/deletion/may-delete.ts';
import { MAX_PREFLIGHT_WAIT } from '../../../domain/executions/fencing/standby-fence.ts';
import { REGION_ANNOTATION } from '../../../recovery/dns/external-dns.ts';
import { readFence } from '../../../recovery/fencing/fence.ts';
import { epochMessage, fenceBinding, fencePolicy, placementIn } from '../../../recovery/fencing/policy.ts';
import type { Cluster } from '../../../system/kube/cluster.ts';
import { KubeError } from '../../../system/kube/errors.ts';
import { createSlots } from '../../../system/runtime/slots.ts';
import { platformReads } from '../../shared-controllers.ts';
import type { FencingDeps } from './read-fences.ts';
import { reconcileFences } from './reconcile-fences.ts';
import type { FencingRequest } from './request.ts';

const side = (region: string) => ({ region, namespaces: ['shop'] });
const request: FencingRequest = {
  scenario: { namespace: 'dr', name: 'shop', uid: 'uid-1' },
  spec: scenarioSpec,
  regions: [{ ...side('eu-west'), verdict: 'Failed', forbidden: undefined }],
  placement: {
    epoch: 3,
    state: 'Whole',
    execution: 'fire',
    startedAt: '2026-01-01T00:00:00.000Z',
    active: side('eu-north'),
    left: side('eu-west'),
  },
  targetPlacement: undefined,
  inheritsFences: false,
  requestedRegion: undefined,
};

function depsWithRecordInWest(): FencingDeps {
  const annotations = {
    'external-dns.kubernetes.io/hostname': 'shop.example.com',
    [REGION_ANNOTATION]: 'eu-west',
  };
  const items = [{ apiVersion: 'v1', kind: 'Service', metadata: { name: 'shop', annotations } }];
  return {
    objective: partialCluster('objective', { list: async () => ({ items, resourceVersion: '1' }) }),
    clusters: {
      region: (name) => ({
        kind: 'available',
        cluster: partialCluster(name, {
          discover: async () => [],
          get: async () => undefined,
          list: async () => ({ items: [], resourceVersion: '1' }),
          create: async (object) => object,
        }),
      }),
    },
    fencesIn: async () => new Set<string>(),
    holderOf: () => undefined,
    returned: undefined,
    isGroupBusy: () => false,
    surveys: createSlots(),
    rights: async () => [],
    readFence,
    announcer: { announce: vi.fn<() => never>() },
    platforms: platformReads(manualClock()),
    clock: manualClock(),
    log: recordingLog(),
    ...servicesOf(vi.fn<() => never>()),
    store: vi.fn<() => never>(),
  };
}

test('a region is not fenced if a DNS record was switched to it since the last reconcile', async () => {
  const deps = depsWithRecordInWest();

  const { state: fence } = await reconcileFences(request, undefined, deps, new AbortController().signal);

  expect(fence).toEqual({
    kind: 'Undecided',
    message: expect.stringMatching(/eu-west is not fenced, because .*DNS/),
  });
});

test('the volumes behind a fence that was removed no longer expire', async () => {
  const { cluster, put, objects } = memoryCluster('eu-west', { '': ['PersistentVolume'] });
  const metadata = {
    labels: { [KEPT_LABEL]: 'dr.shop' },
    annotations: { [DUPLICATE_ANNOTATION]: '2026-02-01T00:00:00Z' },
  };
  const aVolume = (phase: string) => anObject('PersistentVolume', phase, { metadata, status: { phase } });
  put(aVolume('Bound'), aVolume('Released'));
  const deps = depsWithRecordInWest();
  const region: typeof deps.clusters.region = (name, scenario) =>
    name === cluster.name ? { kind: 'available', cluster } : deps.clusters.region(name, scenario);
  const departure = { recoveryPoint: 'last', lossless: true } as const;
  const placement = request.placement && {
    ...request.placement,
    closedAt: '2026-01-01T00:01:00.000Z',
    departure,
  };

  const result = await reconcileFences(
    { ...request, placement },
    undefined,
    { ...deps, clusters: { region } },
    new AbortController().signal,
  );

  expect(result.placement?.departure).toEqual({ recoveryPoint: 'last' });
  expect([...objects.values()].filter(expiryOf).map(({ metadata: { name } }) => name)).toEqual(['Released']);
});

test('a standby fence waits only a limited time for the preflight checks', async () => {
  const key = 'RoleBinding.rbac.authorization.k8s.io/shop/web';
  const manifest = manifestOf({
    objects: [{ key, apiVersion: 'v1', digest: '', resourceVersion: '', bytes: 0 }],
  });
  const clock = manualClock();
  const deps = {
    ...depsWithRecordInWest(),
    clock,
    ...servicesOf(() => partialEngine({ manifest: async () => manifest })),
  };
  const standby: FencingRequest = {
    ...request,
    spec: { ...scenarioSpec, gitOps: { fenceStandby: true } },
    regions: ['eu-west', 'eu-north'].map((name) => ({
      ...side(name),
      verdict: 'Healthy',
      forbidden: undefined,
    })),
    placement: undefined,
    point: manifest.name,
  };
  const { signal } = new AbortController();

  const first = await reconcileFences(standby, undefined, deps, signal);
  await clock.advance(MAX_PREFLIGHT_WAIT);
  const later = await reconcileFences(standby, first, deps, signal);

  expect([first.placement, later.placement?.left?.region]).toEqual([undefined, 'eu-north']);
});

test('reversing replication gives way when the previous region returns', async () => {
  const returned = new AbortController();
  const deps: FencingDeps = {
    ...depsWithRecordInWest(),
    returned: returned.signal,
    ...servicesOf(() =>
      partialEngine({
        preview: async (_scenario, _spec, _regions, signal) => {
          returned.abort();
          signal.throwIfAborted();
          return { kind: 'nothing-selected', missingNamespaces: [] };
        },
      }),
    ),
  };
  const regions = [{ ...side('eu-north'), verdict: 'Healthy', forbidden: undefined }];

  const result = await reconcileFences(
    { ...request, regions },
    undefined,
    deps,
    new AbortController().signal,
  );

  expect(returned.signal.aborted).toBe(true);
  expect([result.state?.kind, result.placement?.reversed]).toEqual(['PreviousUnreachable', undefined]);
});

test('a slow store delays only the workloads that were added after the move', async () => {
  const key = 'Deployment.apps/shop/added';
  const objects = [{ key, apiVersion: 'apps/v1', digest: '', resourceVersion: '', bytes: 0 }];
  const [clock, { signal }] = [manualClock(), new AbortController()];
  const manifest = vi.fn<AllServices['manifest']>(async (_name, reading) => {
    await clock.sleep(minutes(1), reading);
    return manifestOf({ objects, sourceRegion: 'eu-north' });
  });
  let fenced: readonly string[] | undefined;
  const cluster = partialCluster('eu-west', {
    get: async () => undefined,
    discover: async () => [],
    list: async () => ({ items: [], resourceVersion: '1' }),
    create: async (object) => {
      if (object.kind === 'PodTemplate')
        throw new KubeError('Invalid', `ValidatingAdmissionPolicy: ${epochMessage(3)}`, {
          cluster: 'eu-west',
        });
      fenced = placementIn(object)?.left?.members ?? fenced;
      return object;
    },
  });
  const deps: FencingDeps = {
    ...depsWithRecordInWest(),
    clock,
    objective: cluster,
    clusters: { region: () => ({ kind: 'available', cluster }) },
    ...servicesOf(() => partialEngine({ manifest })),
  };
  const left = { ...side('eu-west'), members: ['Deployment/shop/web'] };
  const partial = {
    ...request,
    point: 'newest',
    placement: request.placement && { ...request.placement, left },
  };

  const running = reconcileFences(partial, undefined, deps, signal);
  await clock.advance(seconds(3));
  expect(fenced).toEqual(left.members);
  await clock.advance(minutes(1));
  const first = await running;
  expect([first.state?.kind, first.placement?.closedAt]).toEqual(['InProgress', undefined]);

  manifest.mockClear();
  const second = await reconcileFences(partial, first, deps, signal);
  expect(fenced?.toSorted()).toEqual(['Deployment/shop/added', 'Deployment/shop/web']);
  expect(second.placement?.closedAt).toBeDefined();
  expect(manifest).not.toHaveBeenCalled();
});

test.each([
  ['ValidatingAdmissionPolicy', []],
  ['ValidatingAdmissionPolicyBinding', ['ValidatingAdmissionPolicyBinding']],
])('after an administrator has deleted the %s of a fence, a check creates %j', async (deleted, expected) => {
  const placement = { ...request.placement, closedAt: '2026-01-01T00:01:00.000Z' } as Placement;
  const objects = [fencePolicy(request.scenario, placement, side('eu-west')), fenceBinding(request.scenario)];
  const create = vi.fn<Cluster['create']>(async (object) => object);
  const get: Cluster['get'] = async ({ kind }) =>
    objects.find((one) => one.kind === kind && kind !== deleted);
  const list: Cluster['list'] = async () => ({ items: [], resourceVersion: '1' });
  const cluster = partialCluster('eu-west', { discover: async () => [], get, list, create });
  const deps: FencingDeps = {
    ...depsWithRecordInWest(),
    objective: cluster,
    clusters: { region: () => ({ kind: 'available', cluster }) },
  };
  const regions = [{ ...side('eu-west'), verdict: 'Healthy', forbidden: undefined }];

  const result = await reconcileFences(
    { ...request, placement, regions },
    undefined,
    deps,
    new AbortController().signal,
  );

  expect(create.mock.calls.flatMap(([{ kind }]) => (kind === 'PodTemplate' ? [] : kind))).toEqual(expected);
  expect(result.state?.kind).toBe(expected.length === 0 ? 'Undecided' : 'InProgress');
  expect(result.fences[0]?.state).toBeUndefined();
});

test('an open fence that its API server has yet to load does not count as fencing the active region', async () => {
  const placement = { ...request.placement, left: undefined } as Placement;
  const policy = fencePolicy(request.scenario, placement, side('eu-north'));
  // The probe of the policy is admitted, as it is before the policy is loaded.
  const cluster = partialCluster('eu-north', {
    get: async ({ kind }) => (kind === policy.kind ? policy : fenceBinding(request.scenario)),
    create: async (object) => object,
  });
  const deps: FencingDeps = {
    ...depsWithRecordInWest(),
    clusters: { region: () => ({ kind: 'available', cluster }) },
  };
  const regions = [{ ...side('eu-north'), verdict: 'Healthy', forbidden: undefined }];

  const result = await reconcileFences(
    { ...request, placement, regions },
    undefined,
    deps,
    new AbortController().signal,
  );

  expect([result.state?.kind, result.hasFailed]).toEqual(['InProgress', undefined]);
});
