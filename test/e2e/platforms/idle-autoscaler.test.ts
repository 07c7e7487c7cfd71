/** The real HorizontalPodAutoscaler controller scales a worker to zero, and starts it again after a failover. */
import { afterAll, beforeAll, expect, test } from 'vitest';
import { ADD_ON_TIMEOUT_MS } from '../../../hack/harness/add-on.ts';
import { waitFor } from '../../../hack/harness/wait.ts';
import type { Lab, LabCluster } from '../../../hack/lab/types.ts';
import { getLab } from '../lab.ts';
import { aDeployment, appsIn, BOTH_WAYS, removeFromRegions, scenarioOn } from '../moves/support.ts';
import { type AggregatedApi, serveAggregatedApi } from '../support/aggregated-api.ts';
import { type Antipode, aNamespace, apply, aScenario, installOn } from '../support/antipode.ts';

const KEY = { namespace: 'idle-dr', name: 'jobs' };
const NAMESPACE = 'idle';
const METRICS = {
  name: 'queue-metrics',
  group: 'external.metrics.k8s.io',
  version: 'v1beta1',
  resources: [{ name: 'queue_length', namespaced: true, kind: 'ExternalMetricValueList', verbs: ['get'] }],
};
const AUTOSCALER = {
  apiVersion: 'autoscaling/v2',
  kind: 'HorizontalPodAutoscaler',
  metadata: { namespace: NAMESPACE, name: 'worker' },
  spec: {
    scaleTargetRef: { apiVersion: 'apps/v1', kind: 'Deployment', name: 'worker' },
    minReplicas: 0,
    maxReplicas: 2,
    metrics: [
      {
        type: 'External',
        external: { metric: { name: 'queue_length' }, target: { type: 'AverageValue', averageValue: '10' } },
      },
    ],
    behavior: { scaleDown: { stabilizationWindowSeconds: 0 } },
  },
};
let lab: Lab;
let antipode: Antipode;
let queueLength = 0;
const adapters: AggregatedApi[] = [];

const serveMetrics = (cluster: LabCluster) =>
  serveAggregatedApi(cluster, METRICS, ({ url = '' }, response) => {
    if (!url.includes('/queue_length')) return void response.writeHead(404).end();
    const list = {
      apiVersion: `${METRICS.group}/${METRICS.version}`,
      kind: 'ExternalMetricValueList',
      items: [{ metricName: 'queue_length', timestamp: new Date().toISOString(), value: `${queueLength}` }],
    };
    response.writeHead(200, { 'content-type': 'application/json' }).end(JSON.stringify(list));
  });

const untilCondition = (cluster: LabCluster, type: string) =>
  cluster.kubectl(['-n', NAMESPACE, 'wait', 'hpa/worker', `--for=condition=${type}`, '--timeout=2m']);

beforeAll(async () => {
  lab = await getLab();
  antipode = await installOn(lab, BOTH_WAYS);
  for (const cluster of [lab.source, lab.recovery]) adapters.push(await serveMetrics(cluster));
}, ADD_ON_TIMEOUT_MS);

afterAll(async () => {
  await antipode?.remove();
  await removeFromRegions(lab, [NAMESPACE]);
  for (const adapter of adapters) await adapter.remove();
});

test('a worker that was idle at the capture stays idle after a failover, and starts when work arrives', async () => {
  await apply(lab.source, [aNamespace(NAMESPACE), aDeployment(NAMESPACE, 'worker'), AUTOSCALER]);
  await untilCondition(lab.source, 'ScaledToZero');
  await apply(lab.objective, [
    aNamespace(KEY.namespace),
    aScenario(lab, { ...KEY, namespaces: [NAMESPACE] }),
  ]);
  const scenario = scenarioOn(lab, antipode, KEY);
  await scenario.untilProtectedIn(lab.source);
  await lab.source.kill();
  await lab.objective.kubectl([
    'wait',
    `rh/${lab.source.name}`,
    '--for=jsonpath={.status.verdict}=Failed',
    '--timeout=2m',
  ]);

  const { phase, message } = await scenario.execute('fire', { kind: 'Failover' });

  expect(phase, message).toBe('Succeeded');
  await untilCondition(lab.recovery, 'AbleToScale');
  expect(await appsIn(lab.recovery, NAMESPACE)).toEqual([]);

  queueLength = 20;

  await waitFor({ what: 'two workers to start', seconds: 120 }, async () =>
    (await appsIn(lab.recovery, NAMESPACE)).length === 2 ? true : undefined,
  );
});
