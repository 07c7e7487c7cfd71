/** Conditions that block a capture or a restore are reported with a remedy, and nothing is modified. */

import { mkdtemp, readdir, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test, vi } from 'vitest';
import { untilEstablished } from '../../../hack/harness/definitions.ts';
import { waitFor } from '../../../hack/harness/wait.ts';
import type { Lab, LabCluster } from '../../../hack/lab/types.ts';
import type { Cluster } from '../../../src/system/kube/cluster.ts';
import { KubeError } from '../../../src/system/kube/errors.ts';
import { type AllServices, nativeEngine } from '../../support/services.ts';
import { directoryStore } from '../../support/store/directory-store.ts';
import { getLab } from '../lab.ts';
import { aQuota, namespaceWithQuota } from '../support/quota.ts';
import { definition, widget } from './shop.ts';
import { apply, clock, connect, pointOf, restoreAll, silent, specFor, untilServed } from './support.ts';

const run = Date.now().toString(36);
const named = (what: string): string => `${what}-${run}`;
const scenario = { namespace: 'dr', name: named('obstacles'), uid: 'u' };
const group = `o${run}.example.com`;
const signal = new AbortController().signal;
const toDelete = new Set<string>();

let lab: Lab;
let source: Cluster;
let target: Cluster;
let directory: string;
let engine: AllServices;

beforeAll(async () => {
  lab = await getLab();
  [source, target] = await Promise.all([connect(lab.source), connect(lab.recovery)]);
  directory = await mkdtemp(join(tmpdir(), 'antipode-e2e-'));
  engine = nativeEngine({ store: directoryStore(directory), clock, log: silent });
});

afterAll(async () => {
  for (const cluster of [lab.source, lab.recovery])
    await cluster.kubectl([
      'delete',
      '--ignore-not-found',
      '--wait=false',
      `crd/widgets.${group}`,
      ...toDelete,
    ]);
  await Promise.all([source.close(), target.close()]);
  await rm(directory, { recursive: true, force: true });
});

async function addNamespace(cluster: LabCluster, name: string, ...objects: readonly object[]): Promise<void> {
  toDelete.add(`namespace/${name}`);
  await apply(cluster, { apiVersion: 'v1', kind: 'Namespace', metadata: { name } }, ...objects);
}

const configMap = (namespace: string, name: string, data: object, metadata: object = {}): object => ({
  apiVersion: 'v1',
  kind: 'ConfigMap',
  metadata: { name, namespace, ...metadata },
  data,
});

const read = (cluster: LabCluster, namespace: string, name: string): Promise<string> =>
  cluster.kubectl(['-n', namespace, 'get', name, '-o', 'json']);

test('the preflight check lists nothing in a namespace that does not exist yet, and objects created there later are not taken over', async () => {
  const namespace = named('late');
  await addNamespace(lab.source, namespace, configMap(namespace, 'settings', { whose: 'source' }));
  const point = await pointOf(engine, scenario, specFor([namespace]), source, signal);
  const counting = { ...target, list: vi.fn<Cluster['list']>((...args) => target.list(...args)) };

  expect(await engine.preflight(point, scenario, counting, signal)).toEqual([]);
  expect(counting.list).not.toHaveBeenCalled();

  await addNamespace(lab.recovery, namespace, configMap(namespace, 'settings', { whose: 'theirs' }));
  const key = `ConfigMap/${namespace}/settings`;
  expect(
    await engine.restore(point, [key], scenario, counting, { conflicts: 'Report' }, signal),
  ).toMatchObject([{ kind: 'foreign', key }]);
});

test('a foreign object is reported by the preflight check and left unchanged', async () => {
  const namespace = named('foreign');
  await addNamespace(lab.source, namespace, configMap(namespace, 'settings', { whose: 'source' }));
  await addNamespace(lab.recovery, namespace, configMap(namespace, 'settings', { whose: 'theirs' }));
  const before = await read(lab.recovery, namespace, 'configmap/settings');
  const point = await pointOf(engine, scenario, specFor([namespace]), source, signal);
  const key = `ConfigMap/${namespace}/settings`;

  const blockers = await engine.preflight(point, scenario, target, signal);
  const outcomes = await engine.restore(
    point,
    [`Namespace/${namespace}`, key],
    scenario,
    target,
    { conflicts: 'Report' },
    signal,
  );

  expect(blockers).toMatchObject([{ kind: 'foreign', key, message: expect.stringContaining(key) }]);
  expect(outcomes.map(({ kind }) => kind)).toEqual(['applied', 'foreign']);
  expect(await read(lab.recovery, namespace, 'configmap/settings')).toBe(before);
  const labels: unknown = JSON.parse(await read(lab.recovery, namespace, `namespace/${namespace}`));
  expect(JSON.stringify(labels)).not.toContain('antipode.dev');
});

test('an exhausted ResourceQuota is named, and the restore continues once it is raised', async () => {
  const namespace = named('quota');
  await addNamespace(lab.source, namespace, configMap(namespace, 'settings', { a: '1' }));
  const quota = { namespace, name: 'small', resource: 'count/configmaps' } as const;
  await namespaceWithQuota(lab.recovery, { ...quota, most: 1 });
  const point = await pointOf(engine, scenario, specFor([namespace]), source, signal);
  const key = `ConfigMap/${namespace}/settings`;

  const [blocked] = await engine.restore(point, [key], scenario, target, { conflicts: 'Report' }, signal);
  expect(blocked).toMatchObject({ kind: 'blocked', key });
  expect(JSON.stringify(blocked)).toMatch(/exceeded quota: small.*raise or remove the ResourceQuota/);

  await apply(lab.recovery, aQuota({ ...quota, most: 5 }));
  await restoreAll(engine, point, scenario, target, signal);
  expect(await read(lab.recovery, namespace, 'configmap/settings')).toContain('"a": "1"');
});

test('a terminating namespace blocks both the preflight check and the restore', async () => {
  const namespace = named('terminating');
  await addNamespace(lab.source, namespace, configMap(namespace, 'settings', { a: '1' }));
  const held = configMap(namespace, 'held', {}, { finalizers: ['example.com/hold'] });
  await addNamespace(lab.recovery, namespace, held);
  await lab.recovery.kubectl(['delete', 'namespace', namespace, '--wait=false']);
  const point = await pointOf(engine, scenario, specFor([namespace]), source, signal);
  const key = `ConfigMap/${namespace}/settings`;

  const blockers = await engine.preflight(point, scenario, target, signal);
  const [atRestore] = await engine.restore(point, [key], scenario, target, { conflicts: 'Report' }, signal);
  await lab.recovery.kubectl([
    '-n',
    namespace,
    'patch',
    'configmap/held',
    '--type=merge',
    '-p',
    '{"metadata":{"finalizers":null}}',
  ]);

  expect(blockers.length).toBeGreaterThan(0);
  for (const outcome of [...blockers, atRestore]) {
    expect(outcome?.kind).toBe('blocked');
    expect(JSON.stringify(outcome)).toContain('is being deleted in eu-north');
  }
});

test('a kind that the target does not serve is refused by the preflight check', async () => {
  const namespace = named('unserved');
  await apply(lab.source, definition(group));
  await untilEstablished(lab.source, [`widgets.${group}`]);
  await addNamespace(lab.source, namespace, widget(namespace, group));
  await untilServed(source, { apiVersion: `${group}/v1`, kind: 'Widget' }, signal);
  const spec = specFor([namespace], { excludeKinds: ['CustomResourceDefinition'] });
  const point = await pointOf(engine, scenario, spec, source, signal);

  const blockers = await engine.preflight(point, scenario, target, signal);

  const key = `Widget.${group}/${namespace}/gadget`;
  expect(blockers).toMatchObject([
    { kind: 'refused', key, message: expect.stringContaining('does not serve') },
  ]);
  expect(await engine.restore(point, [key], scenario, target, { conflicts: 'Report' }, signal)).toEqual(
    blockers,
  );
});

test('pull secrets are added to the default ServiceAccount in the target without taking ownership of it', async () => {
  const namespace = named('account');
  const account = { apiVersion: 'v1', kind: 'ServiceAccount', metadata: { name: 'default', namespace } };
  await addNamespace(lab.source, namespace, { ...account, imagePullSecrets: [{ name: 'registry' }] });
  await addNamespace(lab.recovery, namespace);
  await lab.recovery.kubectl([
    '-n',
    namespace,
    'wait',
    '--for=create',
    'serviceaccount/default',
    '--timeout=120s',
  ]);
  const point = await pointOf(engine, scenario, specFor([namespace]), source, signal);

  expect(await engine.preflight(point, scenario, target, signal)).toEqual([]);
  await restoreAll(engine, point, scenario, target, signal);

  const found: unknown = JSON.parse(await read(lab.recovery, namespace, 'serviceaccount/default'));
  expect(found).toMatchObject({ imagePullSecrets: [{ name: 'registry' }] });
  expect(JSON.stringify(found)).not.toContain('antipode.dev/scenario');
});

test('a reference to an owner that is missing in the target is dropped and reported', async () => {
  const namespace = named('orphan');
  await addNamespace(lab.source, namespace, configMap(namespace, 'parent', {}));
  const parent = JSON.parse(await read(lab.source, namespace, 'configmap/parent')) as {
    metadata: { uid: string };
  };
  const owner = { apiVersion: 'v1', kind: 'ConfigMap', name: 'parent', uid: parent.metadata.uid };
  await apply(lab.source, configMap(namespace, 'child', { a: '1' }, { ownerReferences: [owner] }));
  const spec = specFor([namespace], { exclude: [`ConfigMap/${namespace}/parent`] });
  const point = await pointOf(engine, scenario, spec, source, signal);

  const outcomes = await restoreAll(engine, point, scenario, target, signal);

  const notes = outcomes.flatMap((outcome) => (outcome.kind === 'applied' ? (outcome.note ?? []) : []));
  expect(notes).toEqual([expect.stringContaining('without its owner ConfigMap parent')]);
  expect(await read(lab.recovery, namespace, 'configmap/child')).not.toContain('ownerReferences');
});

test('a namespace that the source does not have is reported', async () => {
  const [present, missing] = [named('present'), named('missing')];
  await addNamespace(lab.source, present, configMap(present, 'settings', {}));

  const some = await engine.capture(
    scenario,
    specFor([present, missing]),
    { source, recovery: undefined },
    signal,
  );
  const none = await engine.capture(scenario, specFor([missing]), { source, recovery: undefined }, signal);

  expect(some).toMatchObject({ kind: 'captured', point: { manifest: { missingNamespaces: [missing] } } });
  expect(none).toEqual({ kind: 'nothing-selected', missingNamespaces: [missing] });
});

test('a dependency cycle fails the capture, and nothing is published', async () => {
  const namespace = named('cycle');
  await addNamespace(lab.source, namespace, configMap(namespace, 'a', {}), configMap(namespace, 'b', {}));
  const own = { ...scenario, name: named('cycle') };
  const keys = ['a', 'b'].map((name) => `ConfigMap/${namespace}/${name}`);
  const [a = '', b = ''] = keys;
  const spec = specFor([namespace]);
  const edges = [
    { before: a, after: b },
    { before: b, after: a },
  ];

  const result = await engine.capture(
    own,
    { ...spec, dependencies: { infer: true, edges, rules: [], readiness: [] } },
    { source, recovery: undefined },
    signal,
  );

  expect(result).toMatchObject({ kind: 'unorderable', problem: { kind: 'cycle' } });
  expect(await engine.list(own, signal)).toEqual([]);
});

test('a forbidden kind fails the capture and is named, and nothing is published', async () => {
  const namespace = named('forbidden');
  await addNamespace(lab.source, namespace, configMap(namespace, 'settings', {}));
  const user = named('reader');
  toDelete.add(`clusterrolebinding/${user}`).add(`clusterrole/${user}`);
  const rule = { apiGroups: [''], resources: ['namespaces', 'configmaps'], verbs: ['get', 'list'] };
  await apply(
    lab.source,
    {
      apiVersion: 'rbac.authorization.k8s.io/v1',
      kind: 'ClusterRole',
      metadata: { name: user },
      rules: [rule],
    },
    {
      apiVersion: 'rbac.authorization.k8s.io/v1',
      kind: 'ClusterRoleBinding',
      metadata: { name: user },
      roleRef: { apiGroup: 'rbac.authorization.k8s.io', kind: 'ClusterRole', name: user },
      subjects: [{ kind: 'User', name: user, apiGroup: 'rbac.authorization.k8s.io' }],
    },
  );
  const { certificate, key } = await lab.source.clientCertificate(user, [], 600);
  const reader = await connect(lab.source, { clientCertificate: certificate, clientKey: key });
  await untilReading(reader, namespace);
  const own = { ...scenario, name: named('forbidden') };
  const spec = specFor([namespace], { includeKinds: ['ConfigMap', 'Secret'] });
  // Dependency inference would read other kinds as well.
  const withoutInference = { ...spec, dependencies: { ...spec.dependencies, infer: false } };

  const error: unknown = await engine
    .capture(own, withoutInference, { source: reader, recovery: undefined }, signal)
    .catch((thrown: unknown) => thrown);
  await reader.close();

  expect(error).toBeInstanceOf(KubeError);
  expect(error).toMatchObject({ code: 'Forbidden' });
  expect(String(error)).toMatch(/Secret.*permission to list secrets.*excludeKinds: \[Secret\]/);
  expect(await engine.list(own, signal)).toEqual([]);
  const folders = await readdir(join(directory, 'antipode/archives'));
  expect(folders.filter((folder) => folder.includes(own.name))).toEqual([]);
});

/** New RBAC permissions take a moment to reach the API server's cache. */
function untilReading(reader: Cluster, namespace: string): Promise<unknown> {
  return waitFor({ what: 'the RBAC permissions to take effect', seconds: 60 }, async () => {
    const type = await reader.typeFor({ group: '', kind: 'ConfigMap' }, signal);
    return type && reader.list(type, { namespace }, signal);
  });
}
