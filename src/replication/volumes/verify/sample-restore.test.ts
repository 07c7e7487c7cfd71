import { beforeEach, expect, test } from 'vitest';
import { manifestOf } from '../../../../test/support/execution/manifest.ts';
import { type ManualClock, manualClock } from '../../../../test/support/manual-clock.ts';
import { type MemoryCluster, memoryCluster } from '../../../../test/support/memory-cluster.ts';
import { anObject } from '../../../../test/support/objects.ts';
import { SERVED } from '../../../../test/support/volumes/served.ts';
import { textAt } from '../../../api/fields.ts';
import type { KubeObject } from '../../../api/object.ts';
import { minutes } from '../../../domain/base/time.ts';
import { CHECK_NAMESPACE } from '../../../domain/objects/own-names.ts';
import type { PointVolume } from '../../../domain/objects/point-format/point.ts';
import { PVCS } from '../../../system/kube/resource-types.ts';
import { CONTENT, SNAPSHOT } from '../kinds.ts';
import { runSampleRestore, type SampleResult } from './sample-restore.ts';

const signal = new AbortController().signal;
const DRIVER = 'csi.example.com';
const SELECTED_NODE = 'volume.kubernetes.io/selected-node';
const volume: PointVolume = {
  claim: 'PersistentVolumeClaim/shop/db',
  strategy: 'SnapshotHandle',
  reason: '',
  snapshot: { driver: DRIVER, handle: 'snap-1', name: 'shop/db-1' },
};
const claim = anObject('PersistentVolumeClaim', 'shop/db', { spec: { storageClassName: 'fast' } });

let recovery: MemoryCluster;
let clock: ManualClock;
/** The Warning Events for the PVC while it has no volume. */
let warnings: readonly { readonly reason: string; readonly message: string }[];
let selected: (string | undefined)[];

/** Simulates the controllers: a PVC is bound unless there are warnings. */
function settle(key: string): void {
  const object = recovery.objects.get(key);
  if (object === undefined || object['status'] !== undefined) return;
  if (object.kind === CONTENT.kind) recovery.setStatus(key, { readyToUse: true });
  if (object.kind === SNAPSHOT.kind) {
    const { name } = object.metadata;
    recovery.setStatus(key, { readyToUse: true, boundVolumeSnapshotContentName: name });
  }
  if (object.kind !== PVCS.kind) return;
  selected.push(object.metadata.annotations?.[SELECTED_NODE]);
  const { name, uid } = object.metadata;
  recovery.put(
    ...warnings.map((warning, index) =>
      anObject('Event', `${CHECK_NAMESPACE}/${index}`, {
        ...warning,
        type: 'Warning',
        involvedObject: { kind: 'PersistentVolumeClaim', name, uid },
        lastTimestamp: `2026-11-23T12:00:0${index}Z`,
      }),
    ),
  );
  recovery.setStatus(key, { phase: warnings.length === 0 ? 'Bound' : 'Pending' });
}

beforeEach(() => {
  clock = manualClock();
  warnings = [];
  selected = [];
  recovery = memoryCluster('eu-north', SERVED, settle);
  recovery.put(anObject('Namespace', CHECK_NAMESPACE));
});

const aClass = (volumeBindingMode: string): KubeObject =>
  anObject('StorageClass', 'fast', { provisioner: DRIVER, volumeBindingMode });
const aNode = (name: string, taints: readonly object[] = []): KubeObject =>
  anObject('Node', name, { spec: { taints }, status: { conditions: [{ type: 'Ready', status: 'True' }] } });
const withDriver = (name: string): KubeObject =>
  anObject('CSINode', name, { apiVersion: 'storage.k8s.io/v1', spec: { drivers: [{ name: DRIVER }] } });

async function sampled(): Promise<SampleResult> {
  const creator = { owner: { namespace: 'dr', name: 'shop', uid: 'u1' }, store: 'file:///points' };
  const sample = {
    point: manifestOf().name,
    volumes: [volume],
    volume,
    claim,
    transforms: [],
    recovery: recovery.cluster,
    classes: [],
    creator,
    timeout: minutes(5),
    clock,
  };
  const running = runSampleRestore(sample, signal);
  const over = running.then(() => true);
  const aMinute = (): Promise<false> => clock.advance(minutes(1)).then(() => false);
  while (!(await Promise.race([over, aMinute()])));
  for (const kind of [PVCS, SNAPSHOT, CONTENT]) expect(recovery.all(kind)).toEqual([]);
  return running;
}

test('skips the sample, and reports why, if the StorageClass is not restored yet', async () => {
  expect(await sampled()).toEqual({
    kind: 'unknown',
    message: expect.stringContaining(
      'PersistentVolumeClaim/shop/db: eu-north has no StorageClass fast yet: a recovery will restore it',
    ),
  });
  expect(selected).toEqual([]);
});

test('selects a schedulable node with the driver for a WaitForFirstConsumer class', async () => {
  recovery.put(
    aClass('WaitForFirstConsumer'),
    aNode('control-plane', [{ key: 'node-role.kubernetes.io/control-plane', effect: 'NoSchedule' }]),
    aNode('without-driver'),
    aNode('good'),
    withDriver('control-plane'),
    withDriver('good'),
  );
  expect(await sampled()).toEqual({ kind: 'filled' });
  expect(selected).toEqual(['good']);
});

test('skips the sample for a WaitForFirstConsumer class if no node is eligible', async () => {
  recovery.put(aClass('WaitForFirstConsumer'), aNode('without-driver'));
  expect(await sampled()).toEqual({
    kind: 'unknown',
    message: expect.stringContaining(
      'PersistentVolumeClaim/shop/db: eu-north has no ready, schedulable node',
    ),
  });
  expect(selected).toEqual([]);
});

test('selects no node for an Immediate class, because node-local drivers choose one themselves', async () => {
  recovery.put(aClass('Immediate'), aNode('good'));
  expect(await sampled()).toEqual({ kind: 'filled' });
  expect(selected).toEqual([undefined]);
});

const failed = (code: string) => ({
  reason: 'ProvisioningFailed',
  message: `failed to provision volume: rpc error: code = ${code} desc = what the driver says`,
});

test.each([
  ['a call that timed out while the driver copies', [failed('DeadlineExceeded')]],
  ['a call that found an earlier call still running', [failed('Internal'), failed('Aborted')]],
  ['an unrelated policy warning', [{ reason: 'PolicyViolation', message: 'it has no owner' }]],
])('a volume that is not ready in time after %s is not a failure', async (_, events) => {
  recovery.put(aClass('Immediate'));
  warnings = events;
  expect(await sampled()).toEqual({
    kind: 'unknown',
    message: expect.stringMatching(/was not ready after 5m: .*(what the driver says|it has no owner)/),
  });
});

test("fails with the driver's error if it refuses to provision the volume", async () => {
  recovery.put(aClass('Immediate'));
  warnings = [failed('DeadlineExceeded'), failed('NotFound')];
  const sample = await sampled();
  expect(sample.kind).toBe('failed');
  expect(textAt(sample, 'message')).toContain(
    'failed: failed to provision volume: rpc error: code = NotFound',
  );
});
