/** Runs an execution that waits for a Deployment through the reconcile loop, with a manual clock. */

import { afterEach, expect, test } from 'vitest';
import { type Driven, driven } from '../../../../test/support/dr-execution/driven.ts';
import { engineOf, openPoint, scenarioSpec, withFence } from '../../../../test/support/dr-execution/world.ts';
import { partialCluster } from '../../../../test/support/region.ts';
import { servicesOf } from '../../../../test/support/services.ts';
import type { KubeObject } from '../../../api/object.ts';
import { refOf } from '../../../api/object.ts';
import { SCENARIO_LABEL } from '../../../api/ownership.ts';
import { drScenarioSpec } from '../../../api/v1alpha1/dr-scenario.ts';
import { millis, minutes, seconds } from '../../../domain/base/time.ts';
import type { InformerOptions } from '../../../system/kube/cluster.ts';
import { createReadinessWatches } from './readiness-watches.ts';

let operator: Driven | undefined;
afterEach(() => operator?.stop());

const TYPE = {
  group: 'apps',
  version: 'v1',
  resource: 'deployments',
  kind: 'Deployment',
  namespaced: true,
  verbs: ['get', 'watch'],
};

const web = (version: number, available: number): KubeObject => ({
  apiVersion: 'apps/v1',
  kind: 'Deployment',
  metadata: {
    namespace: 'shop',
    name: 'web',
    resourceVersion: String(version),
    labels: { [SCENARIO_LABEL]: 'dr.shop' },
  },
  spec: { replicas: 2 },
  status: { availableReplicas: available, updatedReplicas: available, replicas: available },
});

function start({ isWatching = true, cached = web(5, 0) } = {}) {
  const region = { stored: web(5, 0), cached, reads: 0 };
  const watches: { options: InformerOptions; signal: AbortSignal }[] = [];
  const cluster = withFence(
    partialCluster('eu-north', {
      typeFor: async () => TYPE,
      get: async () => {
        region.reads += 1;
        return region.stored;
      },
      informer: (_type, options, signal) => {
        watches.push({ options, signal });
        return {
          get: () => region.cached,
          list: () => [region.cached],
          synced: async () => undefined,
          staleness: () => millis(0),
          position: () => '5',
          lastError: () => undefined,
          isWatching: () => isWatching,
        };
      },
    }),
  );
  const point = openPoint(['Deployment.apps/shop/web']);
  const engine = engineOf({ point, restore: () => [{ kind: 'applied', object: region.stored }] });
  operator = driven({
    acceptedSpec: drScenarioSpec.parse({ ...scenarioSpec, dns: { records: [] } }),
    deps: (clock) => ({
      ...servicesOf(() => engine),
      clusters: { objective: cluster, region: () => ({ kind: 'available', cluster }) },
      readinessWatches: createReadinessWatches(clock, new AbortController().signal),
    }),
  });
  const deliver = (object: KubeObject) => {
    region.cached = object;
    for (const { options } of watches) options.onChange?.(refOf(object));
  };
  return { execution: operator, region, watches, deliver };
}

test('a step ends as soon as the watch reports that its object is ready, and not for other changes', async () => {
  const { execution, region, deliver } = start();
  await execution.during(millis(100));

  deliver((region.stored = web(6, 1)));
  expect(await execution.during(millis(100))).toMatchObject({ phase: 'Running' });
  expect(region.reads).toBe(0);

  deliver((region.stored = web(7, 2)));
  expect(await execution.during(millis(100))).toMatchObject({ phase: 'Succeeded' });
  expect(region.reads).toBe(1);
});

// The journal write after 3 s postpones the second read by a second.
test.each([
  ['every 2 s while it is watched', { isWatching: true }, 9],
  ['twice a second without a watch', { isWatching: false }, 40],
  ['every 2 s if the watch shows a ready version from before the restore', { cached: web(4, 2) }, 9],
])('an object is read %s', async (_what, options, reads) => {
  const { execution, region } = start(options);

  expect(await execution.during(seconds(20))).toMatchObject({ phase: 'Running' });
  expect(region.reads).toBe(reads);
});

test('an event alone does not make a step succeed, and a missed event only delays it', async () => {
  const { execution, region, deliver } = start();
  await execution.during(millis(100));

  region.stored = web(7, 1);
  deliver(web(6, 2));
  expect(await execution.during(seconds(1))).toMatchObject({ phase: 'Running' });
  expect(region.reads).toBe(1);

  region.stored = web(8, 2);
  expect(await execution.during(seconds(4))).toMatchObject({ phase: 'Succeeded' });
});

test('one watch stays open while a step waits, and is closed afterwards', async () => {
  const { execution, region, watches } = start();
  const open = () => watches.map(({ signal }) => !signal.aborted);

  await execution.during(seconds(101));
  expect(open()).toEqual([true]);

  region.stored = web(6, 2);
  await execution.during(minutes(1));
  expect(open()).toEqual([false]);
});

test('a unit that is only applied is written with the next step that starts, or after 3 s', async () => {
  const { execution } = start();
  const appliedAt = async (time: number) =>
    (await execution.during(millis(time))).steps?.find(({ kind }) => kind === 'Restore')?.appliedAt;

  expect(await appliedAt(2999)).toBeUndefined();
  expect(await appliedAt(1)).toBeDefined();
});
