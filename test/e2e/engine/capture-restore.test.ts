/** Captures in one real cluster and restores in another: which objects arrive, in what state, and who owns them. */

import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, test, vi } from 'vitest';
import { untilEstablished } from '../../../hack/harness/definitions.ts';
import type { Lab } from '../../../hack/lab/types.ts';
import { arrayAt, at, textAt } from '../../../src/api/fields.ts';
import type { KubeObject } from '../../../src/api/object.ts';
import type { CaptureResult, OpenPoint, PublishedPoint } from '../../../src/replication/engine.ts';
import { objectDigest } from '../../../src/replication/objects/digest.ts';
import type { Cluster } from '../../../src/system/kube/cluster.ts';
import { type AllServices, nativeEngine } from '../../support/services.ts';
import { directoryStore } from '../../support/store/directory-store.ts';
import { getLab } from '../lab.ts';
import { SECRET_DATA, shop, widget } from './shop.ts';
import { apply, clock, connect, pointOf, restoreAll, silent, specFor } from './support.ts';

const run = Date.now().toString(36);
const namespace = `engine-${run}`;
const group = `e${run}.example.com`;
const scenario = { namespace: 'dr', name: `shop-${run}`, uid: `uid-${run}` };
const signal = new AbortController().signal;
/** In the static band, which the API server allocates automatically only as a last resort. */
const NODE_PORT = 30_031;

let lab: Lab;
let source: Cluster;
let target: Cluster;
let directory: string;
let engine: AllServices;
let captured: PublishedPoint;
let point: OpenPoint;

const spec = specFor([namespace]);

async function read(cluster: Cluster, kind: string, name: string, apiGroup = ''): Promise<KubeObject> {
  const type = await cluster.typeFor({ group: apiGroup, kind }, signal);
  const found = type && (await cluster.get(type, type.namespaced ? { namespace, name } : { name }, signal));
  if (found === undefined) throw new Error(`${cluster.name} has no ${kind} ${name}`);
  return found;
}

async function listed(cluster: Cluster, kind: string, apiGroup = ''): Promise<readonly KubeObject[]> {
  const type = await cluster.typeFor({ group: apiGroup, kind }, signal);
  return type === undefined ? [] : (await cluster.list(type, { namespace }, signal)).items;
}

/** The address that the region's load balancer gave the Service `web`. */
async function address(cluster: Cluster): Promise<string> {
  return vi.waitFor(
    async () => {
      const [ingress] = arrayAt(await read(cluster, 'Service', 'web'), 'status', 'loadBalancer', 'ingress');
      const ip = textAt(ingress, 'ip');
      if (ip === undefined) throw new Error(`${cluster.name}: no address yet`);
      return ip;
    },
    { timeout: 120_000, interval: 200 },
  );
}

const nodePortOf = (service: KubeObject): unknown => at(arrayAt(service, 'spec', 'ports')[0], 'nodePort');

async function seedSource(): Promise<void> {
  await apply(lab.source, ...shop(namespace, group, NODE_PORT));
  await untilEstablished(lab.source, [`widgets.${group}`]);
  await apply(lab.source, widget(namespace, group));
  const parent = await read(source, 'ConfigMap', 'settings');
  await apply(lab.source, {
    apiVersion: 'v1',
    kind: 'ConfigMap',
    metadata: {
      name: 'child',
      namespace,
      ownerReferences: [{ apiVersion: 'v1', kind: 'ConfigMap', name: 'settings', uid: parent.metadata.uid }],
    },
  });
  for (const workload of ['deployment/web', 'statefulset/db'])
    await lab.source.kubectl(['-n', namespace, 'rollout', 'status', workload, '--timeout=120s']);
  await address(source);
}

beforeAll(async () => {
  lab = await getLab();
  [source, target] = await Promise.all([connect(lab.source), connect(lab.recovery)]);
  directory = await mkdtemp(join(tmpdir(), 'antipode-e2e-'));
  engine = nativeEngine({ store: directoryStore(directory), clock, log: silent });
  await seedSource();
  // Occupy the source's node port in the target, so that the restore cannot reuse it.
  await apply(lab.recovery, {
    apiVersion: 'v1',
    kind: 'Service',
    metadata: { name: `holder-${run}`, namespace: 'default' },
    spec: { type: 'NodePort', selector: { a: 'b' }, ports: [{ port: 80, nodePort: NODE_PORT }] },
  });
  const result: CaptureResult = await engine.capture(scenario, spec, { source, recovery: undefined }, signal);
  if (result.kind !== 'captured') throw new Error(JSON.stringify(result));
  captured = result.point;
  point = await engine.open(captured.manifest.name, signal);
});

afterAll(async () => {
  await lab.recovery.kubectl(['-n', 'default', 'delete', 'service', `holder-${run}`, '--ignore-not-found']);
  for (const cluster of [lab.source, lab.recovery])
    await cluster.kubectl([
      'delete',
      '--ignore-not-found',
      '--wait=false',
      `crd/widgets.${group}`,
      `namespace/${namespace}`,
    ]);
  await Promise.all([source.close(), target.close()]);
  await rm(directory, { recursive: true, force: true });
});

describe('a captured point', () => {
  test('contains the application and its dependencies, but not objects that controllers recreate', () => {
    const keys = captured.manifest.objects.map(({ key }) => key);
    expect(keys).toEqual(
      expect.arrayContaining([
        `Namespace/${namespace}`,
        `CustomResourceDefinition.apiextensions.k8s.io/widgets.${group}`,
        `Widget.${group}/${namespace}/gadget`,
        `Deployment.apps/${namespace}/web`,
        `StatefulSet.apps/${namespace}/db`,
        `PersistentVolumeClaim/${namespace}/data-db-0`,
        'StorageClass.storage.k8s.io/standard',
        `Secret/${namespace}/db`,
        `HorizontalPodAutoscaler.autoscaling/${namespace}/web`,
        `Ingress.networking.k8s.io/${namespace}/web`,
      ]),
    );
    const generated = [
      'Pod/',
      'ReplicaSet.apps/',
      'EndpointSlice',
      'Endpoints/',
      'Event',
      'ControllerRevision',
    ];
    expect(keys.filter((key) => generated.some((kind) => key.startsWith(kind)))).toEqual([]);
    const leftOut = captured.manifest.leftOut.map(({ key }) => key);
    expect(leftOut.filter((key) => key.startsWith('Pod/'))).toHaveLength(3);
    expect(captured.manifest.volumesWithoutData).toEqual([`PersistentVolumeClaim/${namespace}/data-db-0`]);
  });

  test('is verified against the live source', async () => {
    const result = await engine.verify(captured, spec, { source, recovery: undefined }, signal);
    expect(result).toMatchObject({ kind: 'verified', compared: captured.manifest.objects.length });
  });

  test('is not verified once a byte of its archive has changed', async () => {
    const { name } = captured.manifest;
    const path = join(directory, 'antipode/archives', `${name}.tar.gz.age`);
    const whole = await readFile(path);
    const changed = Buffer.from(whole);
    changed[100] = (changed[100] ?? 0) ^ 1;
    await writeFile(path, changed);
    const result = await engine.verify(captured, spec, { source, recovery: undefined }, signal);
    await writeFile(path, whole);
    expect(result).toMatchObject({ kind: 'mismatch' });
    expect(JSON.stringify(result)).toContain(name);
  });

  test('is not verified when it lacks an object that the source had', async () => {
    const { objects, capturedAt: _, ...rest } = captured.manifest;
    const inAnHour = new Date(Date.now() + 3_600_000).toISOString();
    const manifest = {
      ...rest,
      capturedAt: inAnHour,
      objects: objects.filter(({ key }) => !key.startsWith('Secret/')),
      archive: { ...rest.archive, objects: objects.length },
    };
    const result = await engine.verify(
      { ...captured, manifest },
      spec,
      { source, recovery: undefined },
      signal,
    );
    expect(result).toEqual({
      kind: 'mismatch',
      differences: [`Secret/${namespace}/db existed in the source but is missing from the recovery point`],
    });
  });
});

describe('restored into another cluster', () => {
  beforeAll(async () => {
    const blockers = await engine.preflight(point, scenario, target, signal);
    if (blockers.length > 0) throw new Error(JSON.stringify(blockers));
    await restoreAll(engine, point, scenario, target, signal);
    for (const workload of ['deployment/web', 'statefulset/db'])
      await lab.recovery.kubectl(['-n', namespace, 'rollout', 'status', workload, '--timeout=120s']);
  });

  test('a Secret has the same data byte for byte', async () => {
    const secret = await read(target, 'Secret', 'db');
    expect(secret['data']).toEqual(SECRET_DATA);
    expect(secret['type']).toBe('Opaque');
  });

  test('every object matches the capture, except for fields that the cluster assigns', async () => {
    for (const { key } of point.manifest.objects) {
      const object = point.object(key);
      if (object === undefined) throw new Error(`${key} is not in the point`);
      const type = await target.typeFor(object, signal);
      const live =
        type &&
        (await target.get(
          type,
          type.namespaced ? { namespace, name: object.metadata.name } : object.metadata,
          signal,
        ));
      if (live === undefined) throw new Error(`${key} is not in the target`);
      // Digest format 1 ignores node ports, one of which is taken in the target.
      expect.soft(objectDigest(live, 1), key).toBe(objectDigest(object, 1));
      expect.soft(live.metadata.uid, key).not.toBe(object.metadata.uid);
    }
  });

  test('addresses, node ports and volumes are assigned by the target', async () => {
    const [here, there] = await Promise.all([read(source, 'Service', 'web'), read(target, 'Service', 'web')]);
    expect(nodePortOf(here)).toBe(NODE_PORT);
    expect(nodePortOf(there)).not.toBe(NODE_PORT);
    expect(await address(target)).not.toBe(await address(source));
    const pvc = await read(target, 'PersistentVolumeClaim', 'data-db-0');
    expect(textAt(pvc, 'status', 'phase')).toBe('Bound');
    expect(textAt(pvc, 'spec', 'volumeName')).not.toBe(
      textAt(await read(source, 'PersistentVolumeClaim', 'data-db-0'), 'spec', 'volumeName'),
    );
  });

  test('a headless Service stays headless', async () => {
    expect(textAt(await read(target, 'Service', 'db'), 'spec', 'clusterIP')).toBe('None');
  });

  test('there are no orphan ReplicaSets and no duplicate Pods', async () => {
    const [web, db] = [
      await read(target, 'Deployment', 'web', 'apps'),
      await read(target, 'StatefulSet', 'db', 'apps'),
    ];
    const sets = await listed(target, 'ReplicaSet', 'apps');
    expect(sets.map(({ metadata }) => metadata.ownerReferences?.[0]?.uid)).toEqual([web.metadata.uid]);
    const owners = (await listed(target, 'Pod')).map(({ metadata }) => metadata.ownerReferences?.[0]?.uid);
    const setUid = sets[0]?.metadata.uid;
    expect(owners).toHaveLength(3);
    expect(owners.filter((owner) => owner === setUid)).toHaveLength(2);
    expect(owners).toContain(db.metadata.uid);
  });

  test('owner references use the uid of the restored owner', async () => {
    const [child, parent] = [
      await read(target, 'ConfigMap', 'child'),
      await read(target, 'ConfigMap', 'settings'),
    ];
    expect(child.metadata.ownerReferences).toEqual([
      { apiVersion: 'v1', kind: 'ConfigMap', name: 'settings', uid: parent.metadata.uid },
    ]);
    expect(parent.metadata.uid).not.toBe((await read(source, 'ConfigMap', 'settings')).metadata.uid);
  });

  test('restoring again changes nothing', async () => {
    const before = await versions();
    await restoreAll(engine, point, scenario, target, signal);
    expect(await versions()).toEqual(before);
    expect(await engine.preflight(point, scenario, target, signal)).toEqual([]);
  });

  test('a newer point removes fields deleted in the source, and keeps fields added by others', async () => {
    await lab.recovery.kubectl(['-n', namespace, 'annotate', 'configmap/settings', 'seen-by=monitoring']);
    await lab.source.kubectl([
      '-n',
      namespace,
      'patch',
      'configmap/settings',
      '--type=merge',
      '-p',
      '{"data":{"old":null,"colour":"red"}}',
    ]);
    const newer = await pointOf(engine, scenario, spec, source, signal);
    await restoreAll(engine, newer, scenario, target, signal);
    const settings = await read(target, 'ConfigMap', 'settings');
    expect(settings['data']).toEqual({ colour: 'red' });
    expect(settings.metadata.annotations).toMatchObject({
      'seen-by': 'monitoring',
      'antipode.dev/recovery-point': newer.manifest.name,
    });
  });

  test('a change after the capture is counted and does not fail verification', async () => {
    const result = await engine.verify(captured, spec, { source, recovery: undefined }, signal);
    expect(result).toMatchObject({ kind: 'verified' });
    expect(result.kind === 'verified' && result.changedSince).toBeGreaterThan(0);
  });

  test('another scenario that has captured the same objects shares all but the PVC', async () => {
    expect(await engine.preflight(point, { ...scenario, name: 'other' }, target, signal)).toMatchObject([
      { kind: 'foreign', key: `PersistentVolumeClaim/${namespace}/data-db-0` },
    ]);
  });

  test('a scenario of another source sees the objects as foreign, except for the namespace', async () => {
    const object = (key: string) => {
      const found = point.object(key);
      return found && { ...found, metadata: { ...found.metadata, uid: 'from-another-cluster' } };
    };
    const blockers = await engine.preflight(
      { ...point, object },
      { ...scenario, name: 'other' },
      target,
      signal,
    );
    expect(blockers.map((outcome) => outcome.kind)).toContain('foreign');
    expect(JSON.stringify(blockers)).toContain(`belongs to the scenario dr.${scenario.name}`);
    expect(JSON.stringify(blockers)).not.toContain(`"key":"Namespace/${namespace}"`);
  });
});

/** Returns the resourceVersions of the objects whose kinds controllers do not update in the background. */
async function versions(): Promise<Record<string, string | undefined>> {
  const quiet = ['Secret', 'ConfigMap', 'ServiceAccount', 'Service'];
  const lists = await Promise.all(quiet.map((kind) => listed(target, kind)));
  const entries = lists
    .flat()
    .map(({ kind, metadata }) => [`${kind}/${metadata.name}`, metadata.resourceVersion]);
  return Object.fromEntries(entries);
}
