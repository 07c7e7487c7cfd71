/** A real API server denies the Pods of a custom resource that only the fenced region has, and no others. */
import { expect, onTestFinished, test } from 'vitest';
import { stopStrayWorkloads } from '../../../src/recovery/fencing/divergence/stray-workloads.ts';
import { strayHoldName } from '../../../src/recovery/fencing/policy.ts';
import { manifestOf } from '../../support/execution/manifest.ts';
import { controlledBy } from '../../support/objects.ts';
import { connect } from '../engine/support.ts';
import { getLab } from '../lab.ts';
import { aNamespace, apply } from '../support/antipode.ts';

const namespace = `leftover-${Date.now().toString(36)}`;
const group = `${namespace}.example.com`;
const scenario = { namespace: 'dr', name: namespace };
const { signal } = new AbortController();
const SOON = { timeout: 60_000 };

const definition = {
  apiVersion: 'apiextensions.k8s.io/v1',
  kind: 'CustomResourceDefinition',
  metadata: { name: `caches.${group}` },
  spec: {
    group,
    scope: 'Namespaced',
    names: { kind: 'Cache', plural: 'caches' },
    versions: [{ name: 'v1', served: true, storage: true, schema: { openAPIV3Schema: { type: 'object' } } }],
  },
};

test('the Pods of a leftover resource are denied, until a move no longer finds it', async () => {
  const { source: region } = await getLab();
  await apply(region, [aNamespace(namespace), definition]);
  await region.kubectl(['wait', `crd/caches.${group}`, '--for=condition=Established']);
  const cluster = await connect(region);
  onTestFinished(async () => {
    await region.kubectl(['delete', `namespace/${namespace}`, `crd/caches.${group}`, '--wait=false']);
    await cluster.close();
  });
  const create = (apiVersion: string, kind: string, metadata: object, rest = {}) => {
    const named = { namespace, name: `a-${crypto.randomUUID()}`, ...metadata };
    return cluster.create({ apiVersion, kind, metadata: named, ...rest }, signal);
  };
  const tryPod = (metadata: object) =>
    create('v1', 'Pod', metadata, { spec: { containers: [{ name: 'cache', image: 'cache' }] } }).then(
      () => 'admitted',
      String,
    );
  const side = { region: region.name, namespaces: [namespace] };
  const stop = () => stopStrayWorkloads({ cluster, scenario }, side, manifestOf(), signal);
  const cache = await create(`${group}/v1`, 'Cache', {});
  const service = await create('v1', 'Service', controlledBy(cache), { spec: { ports: [{ port: 80 }] } });

  expect(await stop()).toHaveLength(1);

  await expect.poll(() => tryPod(controlledBy(cache)), SOON).toContain(strayHoldName(scenario));
  expect(await tryPod({})).toBe('admitted');
  expect(await tryPod(controlledBy(await create(`${group}/v1`, 'Cache', {})))).toBe('admitted');

  await region.kubectl(['-n', namespace, 'delete', `service/${service.metadata.name}`]);
  expect(await stop()).toEqual([]);

  await expect.poll(() => tryPod(controlledBy(cache)), SOON).toBe('admitted');
});
