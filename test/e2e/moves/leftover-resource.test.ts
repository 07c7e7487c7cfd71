/** A real API server denies the Pods of a custom resource that only the fenced region has, and no others. */
import { expect, onTestFinished, test } from 'vitest';
import { objectKey } from '../../../src/api/object.ts';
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
  const stop = () => stopStrayWorkloads({ cluster, scenario }, side, manifestOf(), {}, signal);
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

test('a leftover resource without a workload or Service cannot start a Job or a Workflow', async () => {
  const { source: region } = await getLab();
  const idle = `${namespace}-idle`;
  const crdOf = (crdGroup: string, kind: string, plural: string, version: string) => ({
    ...definition,
    metadata: { name: `${plural}.${crdGroup}` },
    spec: {
      ...definition.spec,
      group: crdGroup,
      names: { kind, plural },
      versions: definition.spec.versions.map((one) => ({ ...one, name: version })),
    },
  });
  const crds = [
    crdOf(group, 'Schedule', 'schedules', 'v1'),
    crdOf('argoproj.io', 'Workflow', 'workflows', 'v1alpha1'),
  ];
  const names = crds.map(({ metadata }) => `crd/${metadata.name}`);
  await apply(region, [aNamespace(idle), ...crds]);
  await region.kubectl(['wait', ...names, '--for=condition=Established']);
  const cluster = await connect(region);
  const policy = 'validatingadmissionpolicy,validatingadmissionpolicybinding';
  onTestFinished(async () => {
    await region.kubectl(['delete', policy, strayHoldName(scenario), '--ignore-not-found']);
    await region.kubectl(['delete', `namespace/${idle}`, ...names, '--wait=false']);
    await cluster.close();
  });
  const create = (apiVersion: string, kind: string, metadata: object, rest = {}) => {
    const named = { namespace: idle, name: `a-${crypto.randomUUID()}`, ...metadata };
    return cluster.create({ apiVersion, kind, metadata: named, ...rest }, signal);
  };
  const outcome = (created: Promise<unknown>) => created.then(() => 'admitted', String);
  const template = { spec: { restartPolicy: 'Never', containers: [{ name: 'run', image: 'run' }] } };
  const tryJob = (metadata: object) =>
    outcome(create('batch/v1', 'Job', metadata, { spec: { suspend: true, template } }));
  const tryWorkflow = (metadata: object) => outcome(create('argoproj.io/v1alpha1', 'Workflow', metadata));
  const schedule = await create(`${group}/v1`, 'Schedule', {});
  const entry = { key: objectKey(schedule), apiVersion: '', digest: '', resourceVersion: '', bytes: 0 };
  const departed = manifestOf({ objects: [entry] });
  const side = { region: region.name, namespaces: [idle] };

  const notes = await stopStrayWorkloads({ cluster, scenario }, side, manifestOf(), { departed }, signal);

  expect(notes).toEqual([expect.stringContaining(entry.key)]);
  await expect.poll(() => tryJob(controlledBy(schedule)), SOON).toContain(strayHoldName(scenario));
  expect(await tryWorkflow(controlledBy(schedule))).toContain(strayHoldName(scenario));
  expect([await tryJob({}), await tryWorkflow({})]).toEqual(['admitted', 'admitted']);
});
