import { expect, test } from 'vitest';
import { anObject } from '../../../../test/support/objects.ts';
import { arrayAt, at } from '../../../api/fields.ts';
import { lacksRoom, moverPod, type PodRequest, podState, seLinuxLevelOf } from './pod.ts';
import { parseSettings } from './settings.ts';
import { placementBeside } from './waiting.ts';

function podWith(request: Partial<PodRequest>, values: object = {}) {
  const settings = parseSettings({
    ...anObject('ConfigMap', 'antipode-data/antipode-mover'),
    data: { image: 'antipode', ...values },
  });
  return settings && moverPod({ name: 'copy', marks: {}, ...request }, settings, 'task');
}

test("a mover Pod runs on Linux, within its workload's nodes", () => {
  expect(podWith({ scheduling: { nodeSelector: { pool: 'db' } } })).toMatchObject({
    spec: { nodeSelector: { 'kubernetes.io/os': 'linux', pool: 'db' } },
  });
});

test("a mover Pod keeps its marks, opts out of disruptions, and has the region's priority and scratch space", () => {
  const marks = { labels: { a: 'b' }, annotations: { c: 'd' } };
  expect(podWith({ marks }, { priorityClassName: 'high', ephemeralStorage: '4Gi' })).toMatchObject({
    metadata: {
      labels: { a: 'b', 'sidecar.istio.io/inject': 'false' },
      annotations: { c: 'd', 'karpenter.sh/do-not-disrupt': 'true' },
    },
    spec: {
      priorityClassName: 'high',
      containers: [{ resources: { requests: { 'ephemeral-storage': '4Gi' } } }],
    },
  });
});

test('a sidecar that keeps running does not hide the result', () => {
  const result = { kind: 'Pruned', forgotten: 1, remaining: 2 };
  const containerStatuses = [
    { name: 'istio-proxy', state: { running: {} } },
    { name: 'mover', state: { terminated: { reason: 'Completed', message: JSON.stringify(result) } } },
  ];
  expect(
    podState(anObject('Pod', 'antipode-data/copy', { status: { phase: 'Running', containerStatuses } })),
  ).toEqual({ kind: 'ended', result });
});

test("the application's volumes are read-only at their source, and a clone is not", () => {
  const sourcesOf = (request: Partial<PodRequest>) =>
    arrayAt(podWith(request), 'spec', 'volumes').flatMap(
      (volume) => at(volume, 'persistentVolumeClaim') ?? [],
    );

  expect(sourcesOf({ volume: { claim: 'alias', readOnly: true, isSourceReadOnly: true } })).toEqual([
    { claimName: 'alias', readOnly: true },
  ]);
  expect(sourcesOf({ seed: 'old' })).toEqual([{ claimName: 'old', readOnly: true }]);
  expect(sourcesOf({ volume: { claim: 'clone', readOnly: true } })).toEqual([{ claimName: 'clone' }]);
});

test('the SELinux level is that of the container with the PVC, else of its Pod, else a fixed one', () => {
  const withLevel = (level: string) => ({ securityContext: { seLinuxOptions: { level } } });
  const app = {
    ...withLevel('s0:c1'),
    volumes: [{ name: 'data', persistentVolumeClaim: { claimName: 'db' } }],
    containers: [withLevel('s0:c2'), { ...withLevel('s0:c3'), volumeMounts: [{ name: 'data' }] }],
  };
  const podFor = (spec: object, claim: string) =>
    podWith({ volume: { claim, readOnly: true }, seLinuxLevel: seLinuxLevelOf(spec, claim) });

  expect(podFor(app, 'db')).toMatchObject({ spec: withLevel('s0:c3') });
  expect(podFor(app, 'other')).toMatchObject({ spec: withLevel('s0:c1') });
  expect(podFor({}, 'db')).toMatchObject({ spec: withLevel('s0:c0.c1023') });
});

const pending = (message: string) => ({ conditions: [{ type: 'PodScheduled', status: 'False', message }] });

test.each([
  [{ phase: 'Failed', reason: 'OutOfcpu' }, true],
  [{ phase: 'Failed', reason: 'OutOfpods' }, false],
  [{ phase: 'Failed', reason: 'Evicted' }, false],
  [pending('0/2 nodes are available: 1 Insufficient memory, 1 node(s) were unschedulable'), true],
  [pending('0/2 nodes are available: 2 node(s) were unschedulable'), false],
])('a Pod with the status %j might start without its requests: %s', (status, expected) => {
  expect(lacksRoom(anObject('Pod', 'antipode-data/copy', { status }))).toBe(expected);
});

test.each([
  [{}, 'Recursive'],
  [{ seLinuxOptions: { level: 's0:c1,c2' }, seLinuxChangePolicy: 'Recursive' }, 'Recursive'],
  [{ seLinuxOptions: { level: 's0:c1,c2' } }, undefined],
])('a mover mounts with an SELinux context only if the Pod beside it does: %j', (securityContext, policy) => {
  const user = anObject('Pod', 'shop/db-0', { spec: { securityContext } });
  const placement = placementBeside({ claim: anObject('PersistentVolumeClaim', 'shop/data'), user });

  const pod = podWith({ volume: { claim: 'alias', readOnly: true, isSourceReadOnly: true }, ...placement });

  expect(at(pod, 'spec', 'securityContext', 'seLinuxChangePolicy')).toBe(policy);
});

test('an autoscaler that honours the spread adds one node for as many movers as run at once', () => {
  expect(podWith({}, { maxPods: '6' })).toMatchObject({
    spec: { topologySpreadConstraints: [{ maxSkew: 6 }] },
  });
});
