import { expect, it } from 'vitest';
import { aBinding } from '../../../../test/support/cluster-level.ts';
import { aRegion, aScenarioInputs, shopSpec } from '../../../../test/support/dr-scenario/inputs.ts';
import { manifestOf } from '../../../../test/support/execution/manifest.ts';
import { manualClock } from '../../../../test/support/manual-clock.ts';
import { memoryCluster } from '../../../../test/support/memory-cluster.ts';
import { anObject, aWorkload } from '../../../../test/support/objects.ts';
import { point } from '../../../../test/support/overview/fixtures.ts';
import { partialEngine, servicesOf } from '../../../../test/support/services.ts';
import { directoryStore } from '../../../../test/support/store/directory-store.ts';
import { objectKey } from '../../../api/object.ts';
import type { DRScenarioStatus } from '../../../api/v1alpha1/dr-scenario.ts';
import { minutes } from '../../../domain/base/time.ts';
import { NO_PAST_CAPTURES } from '../../../domain/executions/protection/past-captures.ts';
import { KubeError } from '../../../system/kube/errors.ts';
import { decide } from '../decide.ts';
import { checkFeasibility, type FeasibilityCache } from './check.ts';
import { feasibilityRequestOf } from './request.ts';
import { feasibilityStatus, feasibilityView, publishedPlatform } from './view.ts';

const KINDS = {
  apps: ['Deployment'],
  'rbac.authorization.k8s.io': ['ClusterRole', 'ClusterRoleBinding'],
  'apiextensions.k8s.io': ['CustomResourceDefinition'],
};
const OPERATOR = [
  { ...aWorkload('Deployment', 'mq/manager'), status: { availableReplicas: 1 } },
  anObject('ClusterRole', 'mq', { rules: [{ apiGroups: ['mq.example'], resources: ['*'], verbs: ['*'] }] }),
  aBinding('mq', 'mq', 'mq/default'),
];
const broker = anObject('Broker', 'shop/main', { apiVersion: 'mq.example/v1' });
const key = objectKey(broker);
const manifest = manifestOf({
  name: point.name,
  units: [key],
  objects: [{ key, apiVersion: '', digest: '', resourceVersion: '', bytes: 0, shown: ['Ready'] }],
});
const engine = partialEngine({
  open: async () => ({ manifest, digest: '', object: (wanted) => (wanted === key ? broker : undefined) }),
  dryRun: async () => ({ done: 1, total: 1, accepted: 1, unchecked: new Map(), findings: [], added: [] }),
});
const ignore = () => undefined;
const log = { debug: ignore, info: ignore, warn: ignore, error: ignore };

function setup() {
  const [source, recovery, clock] = [
    memoryCluster('eu-west', KINDS),
    memoryCluster('eu-north', KINDS),
    manualClock(),
  ];
  source.put(...OPERATOR);
  const lost = {
    ...source.cluster,
    discover: () => Promise.reject(new KubeError('Unreachable', 'no answer', { cluster: 'eu-west' })),
  };
  let status: DRScenarioStatus = {
    recoveryPoint: { ...point, verifiedAt: point.capturedAt },
    acceptedSpec: shopSpec,
  };
  let cache: FeasibilityCache | undefined;
  async function pass(
    verdict: 'Healthy' | 'Failed',
    { isRestart = false, isBusy = false, isDown = verdict === 'Failed' } = {},
  ) {
    await clock.advance(minutes(10));
    const inputs = aScenarioInputs({
      status,
      regions: new Map(aScenarioInputs().regions).set('eu-west', aRegion('eu-west-1', { verdict })),
    });
    const decision = decide(inputs, NO_PAST_CAPTURES, { tick: clock.tick(), instant: clock.now() });
    const request = feasibilityRequestOf(inputs, decision, undefined, () => isBusy);
    const region = (name: string) => ({
      kind: 'available' as const,
      cluster: name === 'eu-north' ? recovery.cluster : isDown ? lost : source.cluster,
    });
    const deps = {
      clock,
      log,
      ...servicesOf(() => engine),
      storeAt: () => directoryStore('/unused'),
      clusters: { objective: recovery.cluster, region },
    };
    if (request !== undefined)
      cache = await checkFeasibility(
        request,
        isRestart ? undefined : cache,
        deps,
        new AbortController().signal,
      );
    const view = feasibilityView(inputs, decision, NO_PAST_CAPTURES.durations, cache);
    status = {
      ...status,
      ...feasibilityStatus(status, view),
      platform: publishedPlatform(cache, status, decision),
    };
    return [view?.verdict.reason, status.platform?.needs?.length ?? 0];
  }
  return { recovery, pass };
}

it.each([false, true])(
  'sees an operator that is installed while the source is down (restart: %s)',
  async (isRestart) => {
    const { recovery, pass } = setup();
    await pass('Healthy');

    recovery.put(anObject('CustomResourceDefinition', 'brokers.mq.example'));
    expect(await pass('Failed', { isRestart })).toEqual(['ControllerMissing', 1]);
    recovery.put(...OPERATOR);
    expect(await pass('Failed', { isBusy: true })).toEqual(['ControllerMissing', 1]);
    expect(await pass('Failed')).toEqual(['Feasible', 0]);
  },
);

it.each([
  [false, 'Feasible'],
  [true, 'NoDryRun'],
])('uses an earlier comparison if the outage failed the last one (none: %s)', async (isDown, reason) => {
  const { recovery, pass } = setup();
  recovery.put(...OPERATOR);
  await pass('Healthy', { isDown });

  expect(await pass('Healthy', { isDown: true })).toEqual(['NoDryRun', 0]);
  expect(await pass('Failed')).toEqual([reason, 0]);
});
