/**
 * Captures, restores and fences KubeVirt objects with the chart's RBAC permissions. The API servers and the CSI driver
 * are real processes. KubeVirt's and CDI's controllers do not run, so the tests write what they would write.
 */
import { readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { ADD_ON_TIMEOUT_MS } from '../../../hack/harness/add-on.ts';
import { untilBound } from '../../../hack/harness/csi-claims.ts';
import { STORAGE_CLASS } from '../../../hack/harness/csi-objects.ts';
import { installRegion } from '../../../hack/harness/install.ts';
import { waitFor } from '../../../hack/harness/wait.ts';
import { type KubeObject, objectKey } from '../../../src/api/object.ts';
import { SCENARIO_LABEL, scenarioLabel } from '../../../src/api/ownership.ts';
import { membersOf, sideOf } from '../../../src/domain/executions/fencing/pod-membership.ts';
import { POPULATED_FOR, PRE_POPULATED } from '../../../src/domain/graph/kubevirt/disks.ts';
import { VM } from '../../../src/domain/objects/kubevirt/kinds.ts';
import { clear, clearingFor } from '../../../src/recovery/fencing/divergence/clear-leftovers.ts';
import { adopt, liveObjects } from '../../../src/recovery/fencing/divergence/leftover-objects.ts';
import { fenceRegion, removeFence } from '../../../src/recovery/fencing/fence.ts';
import { terminatePods, wakePods } from '../../../src/recovery/fencing/stop-pods.ts';
import type { OpenPoint } from '../../../src/replication/engine.ts';
import { drTestPoint } from '../../../src/replication/points/dr-test-point.ts';
import { withRunningTemplates } from '../../../src/replication/points/point-to-restore.ts';
import type { Cluster } from '../../../src/system/kube/cluster.ts';
import { aDataVolume, aLauncherOf, anInstanceOf, aPvcOf, aVm, MAC } from '../../support/kubevirt.ts';
import { anObject, controlledBy } from '../../support/objects.ts';
import { connect } from '../connect.ts';
import { restoreUnits } from '../engine/support.ts';
import { getLab } from '../lab.ts';
import { type KubeVirtApi, serveKubeVirt } from './kubevirt-api.ts';
import {
  capture,
  scenarioOf,
  signal,
  specOf,
  untilDataState,
  type VolumesWorld,
  verifiedPoint,
  volumesWorld,
} from './support.ts';

let admin: VolumesWorld;
/** Like `admin`, but limited to the chart's roles. */
let world: VolumesWorld;
let inSource: KubeVirtApi;
let inRecovery: KubeVirtApi;

beforeAll(async () => {
  const lab = await getLab();
  admin = await volumesWorld(lab, { backend: 'shared' });
  inSource = await serveKubeVirt(lab.source);
  inRecovery = await serveKubeVirt(lab.recovery);
  const as = async (part: 'source' | 'recovery') =>
    connect(lab[part], await installRegion(lab[part], part, []));
  world = { ...admin, source: await as('source'), recovery: await as('recovery') };
}, ADD_ON_TIMEOUT_MS);
afterAll(async () => {
  await Promise.all([
    inSource?.remove(),
    inRecovery?.remove(),
    world?.source.close(),
    world?.recovery.close(),
  ]);
  await admin?.end();
});

const create = (object: KubeObject) => admin.source.create(object, signal);
const live = async (cluster: Cluster, object: KubeObject) =>
  (await liveObjects(cluster, [objectKey(object)], signal))[0]?.object;

const PVC_SPEC = {
  storageClassName: STORAGE_CLASS,
  accessModes: ['ReadWriteOnce'],
  resources: { requests: { storage: '1Gi' } },
};

/** Creates a running manual VM with an instance type and a disk from a template. */
async function aRunningVm() {
  const namespace = await admin.namespace();
  const vm = await create(
    aVm(`${namespace}/db`, {
      spec: {
        runStrategy: 'Manual',
        instancetype: { name: 'small' },
        dataVolumeTemplates: [{ metadata: { name: 'root' } }],
      },
      template: { volumes: [{ name: 'root', dataVolume: { name: 'root' } }] },
      status: { instancetypeRef: { name: 'small', controllerRevisionRef: { name: 'db-small' } } },
    }),
  );
  // The keys are in KubeVirt's order. The API server compares this field byte for byte, and it is immutable.
  const data = {
    kind: 'VirtualMachineClusterInstancetype',
    apiVersion: 'v1beta1',
    spec: { cpu: { guest: 2 } },
  };
  const revision = await create(
    anObject('ControllerRevision', `${namespace}/db-small`, {
      metadata: controlledBy(vm),
      revision: 0,
      data,
    }),
  );
  const root = await create(aDataVolume(`${namespace}/root`, controlledBy(vm)));
  const annotations = { 'cdi.kubevirt.io/storage.pod.phase': 'Succeeded' };
  const pvc = await create(aPvcOf(root, { metadata: { annotations }, spec: PVC_SPEC }));
  await untilBound(admin.lab.source, { namespace, name: 'root' });
  const instance = await create(anInstanceOf(vm));
  const volumes = [{ name: 'root', persistentVolumeClaim: { claimName: 'root' } }];
  const launcher = aLauncherOf(instance, {
    spec: { containers: [{ name: 'compute', image: 'x' }], volumes },
  });
  await create(launcher);
  const running = ['wait', '--for=condition=Ready', '--timeout=120s', `pod/${launcher.metadata.name}`];
  await admin.lab.source.kubectl(['-n', namespace, ...running]);
  return { namespace, vm, revision, root, pvc, instance, launcher };
}

const open = async (name: string) => withRunningTemplates(await world.engine.open(name, signal));

function restoreAll(point: OpenPoint, namespace: string) {
  const { engine, recovery: target } = world;
  const restoring = { engine, point, scenario: scenarioOf(namespace), target, conflicts: 'Report' } as const;
  return restoreUnits(point.manifest.units, restoring, signal);
}

test('a VM is frozen for its snapshot, and returns running with its disk and identity', async () => {
  const { namespace, vm, revision, root, pvc, instance } = await aRunningVm();
  await writeFile(join(await world.csi.source.volumePath(namespace, 'root'), 'disk.img'), 'guest data');
  const hook = {
    name: 'guests',
    when: 'BeforeCapture',
    namespace,
    podSelector: { app: 'db' },
    freezeGuest: {},
  };

  const { manifest } = await verifiedPoint(world, specOf(world, namespace, { hooks: [hook] }));
  const point = await open(manifest.name);
  await restoreAll(point, namespace);
  await untilDataState(world, point, objectKey(pvc), 'proven');

  expect(inSource.actions).toEqual([
    'virtualmachineinstances/db/freeze {"unfreezeTimeout":"300s"}',
    'virtualmachineinstances/db/unfreeze {}',
  ]);
  expect(manifest.volumes).toMatchObject([{ consistency: 'Application' }]);
  expect(inRecovery.actions).toEqual(['virtualmachines/db/start {}']);
  const restored = await live(admin.recovery, vm);
  expect(restored?.['spec']).toMatchObject({
    runStrategy: 'Manual',
    instancetype: { revisionName: 'db-small' },
    template: {
      spec: {
        domain: {
          devices: { interfaces: [{ macAddress: MAC }] },
          firmware: { uuid: 'uuid-1', serial: 'serial-1' },
        },
      },
    },
  });
  const ownerReferences = [{ uid: restored?.metadata.uid }];
  const dataVolume = await live(admin.recovery, root);
  expect(dataVolume?.metadata).toMatchObject({ annotations: { [PRE_POPULATED]: 'root' }, ownerReferences });
  expect((await live(admin.recovery, pvc))?.metadata).toMatchObject({
    annotations: { [POPULATED_FOR]: 'root' },
    ownerReferences: [{ uid: dataVolume?.metadata.uid }],
  });
  expect(await live(admin.recovery, revision)).toMatchObject({
    data: revision['data'],
    metadata: { ownerReferences },
  });
  expect(await live(admin.recovery, instance)).toBeUndefined();
  const disk = join(await world.csi.recovery.volumePath(namespace, 'root'), 'disk.img');
  expect(await readFile(disk, 'utf8')).toBe('guest data');
});

test("a DR test starts the VM on a copy of its disk, without production's MAC address", async () => {
  const { namespace, vm, root } = await aRunningVm();
  await writeFile(join(await world.csi.source.volumePath(namespace, 'root'), 'disk.img'), 'guest data');
  const { manifest } = await verifiedPoint(world, specOf(world, namespace));
  const point = drTestPoint(
    await open(manifest.name),
    { id: '0123abcd', namespaces: [namespace], customResources: [VM] },
    [],
  );
  const [copy = ''] = point.testNamespaces.keys();
  const copyOf = (object: KubeObject) =>
    live(admin.recovery, { ...object, metadata: { ...object.metadata, namespace: copy } });
  await admin.recovery.create(anObject('Namespace', copy), signal);
  inRecovery.actions.length = 0;

  await restoreAll(point, namespace);
  await untilDataState(world, point, `PersistentVolumeClaim/${copy}/root`, 'proven');

  expect(inRecovery.actions).toEqual(['virtualmachines/db/start {}']);
  expect(JSON.stringify(await copyOf(vm))).not.toContain(MAC);
  expect((await copyOf(root))?.metadata.annotations?.[PRE_POPULATED]).toBe('root');
  expect(await readFile(join(await world.csi.recovery.volumePath(copy, 'root'), 'disk.img'), 'utf8')).toBe(
    'guest data',
  );
  await admin.lab.recovery.kubectl(['delete', 'namespace', copy]);
});

test('an instance without a VM returns without the labels that only KubeVirt may set', async () => {
  const namespace = await admin.namespace();
  const labels = { app: 'db', 'kubevirt.io/nodeName': 'a' };
  const instance = await create({
    ...anInstanceOf(aVm(`${namespace}/db`)),
    metadata: { namespace, name: 'db', labels },
  });

  await restoreAll(
    await open((await verifiedPoint(world, specOf(world, namespace))).manifest.name),
    namespace,
  );

  const restored = Object.keys((await live(admin.recovery, instance))?.metadata.labels ?? {});
  expect(restored.filter((name) => name in labels)).toEqual(['app']);
});

test('a disk without data is not marked, and is left to the importer', async () => {
  const { namespace, root, pvc } = await aRunningVm();
  const spec = specOf(world, namespace, { volumes: { strategy: 'Exclude' } });
  const point = await open((await verifiedPoint(world, spec)).manifest.name);

  const restoring = restoreAll(point, namespace);
  const dataVolume = await waitFor({ what: 'the DataVolume', seconds: 60 }, () => live(admin.recovery, root));
  const imported = await admin.recovery.create(aPvcOf(dataVolume, { spec: PVC_SPEC }), signal);
  await restoring;

  expect((await live(admin.recovery, root))?.metadata.annotations?.[PRE_POPULATED]).toBeUndefined();
  const after = await live(admin.recovery, pvc);
  expect(after?.metadata.uid).toBe(imported.metadata.uid);
  expect(after?.metadata.annotations?.[POPULATED_FOR]).toBeUndefined();
});

test('a new MAC address does not fail verification, and is in the next recovery point', async () => {
  const { namespace, vm, instance } = await aRunningVm();
  const spec = specOf(world, namespace, { volumes: { strategy: 'Exclude' } });
  const first = await verifiedPoint(world, spec);

  await admin.source.replace({ ...instance, status: anInstanceOf(vm, 'Running', 'new')['status'] }, signal);

  expect(await world.engine.verify(first, spec, world, signal)).toMatchObject({ kind: 'verified' });
  const next = await waitFor({ what: 'the next recovery point', seconds: 60 }, async () => {
    const result = await capture(world, world.engine, spec);
    return result.kind === 'captured' ? result.point : undefined;
  });
  const entry = next.manifest.objects.find(({ key }) => key === objectKey(vm));
  expect(entry?.instance?.macAddresses).toEqual({ default: 'new' });
});

test('a fence stops a VM, whose state survives the final capture and its return to the region', async () => {
  const { namespace, vm, revision, root, pvc, instance, launcher } = await aRunningVm();
  const [spec, scenario] = [specOf(world, namespace), scenarioOf(namespace)];
  const { manifest } = await verifiedPoint(world, spec);
  const side = sideOf(admin.source.name, [namespace], membersOf(manifest.objects, [namespace]));
  const active = { region: admin.recovery.name, namespaces: [namespace] };
  const placement = {
    epoch: 1,
    state: 'Moving',
    active,
    left: side,
    startedAt: manifest.capturedAt,
  } as const;
  const fence = { cluster: admin.source, scenario };

  await waitFor({ what: 'the fence', seconds: 120 }, async () =>
    (await fenceRegion(fence, placement, side, signal)).kind === 'done' ? true : undefined,
  );

  expect(await live(admin.source, launcher)).toBeUndefined();
  await expect(create(launcher)).rejects.toThrow('fenced by Antipode');
  await create(aLauncherOf(await create(anInstanceOf(await create(aVm(`${namespace}/db-2`))))));

  await admin.lab.source.kubectl([
    '-n',
    namespace,
    'delete',
    'virtualmachineinstance',
    instance.metadata.name,
  ]);
  const final = await verifiedPoint({ ...world, engine: world.anotherEngine() }, spec);
  const point = await open(final.manifest.name);
  const keys = [root, pvc, revision, vm].map(objectKey);
  await adopt(fence, keys, signal);
  const incoming = point.manifest.name;
  await waitFor({ what: 'the region to be cleared', seconds: 120 }, async () =>
    (await clear(fence, clearingFor(point, undefined, [namespace]), incoming, signal)).length === 0
      ? true
      : undefined,
  );

  expect(await live(admin.source, vm)).toHaveProperty('spec.runStrategy', 'Halted');
  expect((await live(admin.source, root))?.metadata.annotations?.[PRE_POPULATED]).toBe('root');

  const options = { conflicts: 'Report', returnsTo: [namespace] } as const;
  const outcomes = await world.engine.restore(point, keys, scenario, admin.source, options, signal);
  await removeFence(fence, signal);

  expect(outcomes).toMatchObject(keys.map(() => ({ kind: 'applied' })));
  expect(await live(admin.source, vm)).toMatchObject({
    metadata: { labels: { [SCENARIO_LABEL]: scenarioLabel(scenario) } },
    spec: {
      runStrategy: 'Manual',
      template: { spec: { domain: { devices: { interfaces: [{ macAddress: MAC }] } } } },
    },
  });
  expect((await live(admin.source, pvc))?.metadata.annotations?.[POPULATED_FOR]).toBe('root');
  expect(inSource.actions.at(-1)).toBe('virtualmachines/db/start {}');
});

test.for(['Manual', 'RerunOnFailure', 'Once'])(
  'a rollback restarts a VM with runStrategy %s that the fence stopped, and no other',
  async (runStrategy) => {
    const namespace = await admin.namespace();
    const vm = await create(aVm(`${namespace}/db`, { spec: { runStrategy } }));
    await create(aVm(`${namespace}/off`, { spec: { runStrategy } }));
    const instance = await create(anInstanceOf(vm));
    const launcher = await create(aLauncherOf(instance));
    const active = sideOf(admin.source.name, [namespace], membersOf([{ key: objectKey(vm) }], [namespace]));
    const wake = () => wakePods(admin.source, { active, epoch: 2 }, signal);
    inSource.actions.length = 0;

    await terminatePods(admin.source, active, [launcher], signal);
    expect(await wake()).toBe(false);
    await admin.source.replace({ ...instance, status: { phase: 'Succeeded' } }, signal);
    expect([await wake(), await wake()]).toEqual([true, true]);

    expect(inSource.actions).toEqual(runStrategy === 'Once' ? [] : ['virtualmachines/db/start {}']);
    expect((await live(admin.source, instance)) === undefined).toBe(runStrategy === 'Once');
  },
);
