import { expect, test } from 'vitest';
import { anObject, aWorkload } from '../../../../test/support/objects.ts';
import type { Fields } from '../../../api/fields.ts';
import type { KubeObject } from '../../../api/object.ts';
import { instant, toRfc3339 } from '../../base/time.ts';
import { profilesOf } from '../databases/profiles.ts';
import { arePeersDue, holdsBackPods, memberPod, ordinalsToStart, revisionFor } from './joint-start.ts';

const volumeClaimTemplates = ['data', 'log'].map((name) => ({ metadata: { name } }));
const aSet = (spec: Fields = {}, status: Fields = {}, metadata: Fields = {}): KubeObject => ({
  ...aWorkload(
    'StatefulSet',
    'shop/mq',
    {},
    { replicas: 3, serviceName: 'peers', volumeClaimTemplates, ...spec },
  ),
  metadata: { namespace: 'shop', name: 'mq', uid: 'u1', generation: 2, ...metadata },
  status: {
    observedGeneration: 2,
    replicas: 1,
    currentRevision: 'mq-old',
    updateRevision: 'mq-new',
    ...status,
  },
});

test.each([
  ['that waits for its first Pod', aSet(), true],
  ['whose controller has created no Pod', aSet({}, { replicas: 0 }), true],
  ['with one member', aSet({ replicas: 1 }, { replicas: 0 }), false],
  ['with all its Pods', aSet({}, { replicas: 3 }), false],
  ['whose revision is not computed yet', aSet({}, { observedGeneration: 1 }), false],
  ['with the Parallel policy', aSet({ podManagementPolicy: 'Parallel' }), false],
  ['without PVCs', aSet({ volumeClaimTemplates: [] }), false],
  ['that is being deleted', aSet({}, {}, { deletionTimestamp: '2026-01-01T00:00:00Z' }), false],
  ['that opts out', aSet({}, {}, { annotations: { 'antipode.dev/start-in-order': 'true' } }), false],
])('a joint start is decided for a StatefulSet %s', (_, set, expected) => {
  expect(holdsBackPods(set)).toBe(expected);
});

test('only missing members that are wanted, have data and have all their PVCs start early', () => {
  const pvcs = [0, 1, 2, 3, 4, 5]
    .flatMap((ordinal) => [`data-mq-${ordinal}`, `log-mq-${ordinal}`])
    .filter((name) => name !== 'log-mq-3')
    .map((name) => anObject('PersistentVolumeClaim', `shop/${name}`));
  const hasData = ({ metadata }: KubeObject) => /^data-mq-[^4]/.test(metadata.name);
  const members = { pods: [anObject('Pod', 'shop/mq-1')], pvcs, hasData };

  expect(ordinalsToStart(aSet({ replicas: 4, ordinals: { start: 1 } }), members)).toEqual([2]);
});

test('members below the partition keep the current revision', () => {
  const set = aSet({ ordinals: { start: 5 }, updateStrategy: { rollingUpdate: { partition: 2 } } });

  expect([6, 7].map((ordinal) => revisionFor(set, ordinal))).toEqual(['mq-old', 'mq-new']);
});

test("a member has its revision's template, its own PVCs and the constraints of its sibling", () => {
  const template = { spec: { containers: [{ image: 'old' }], volumes: [{ name: 'data', emptyDir: {} }] } };
  const revision = {
    apiVersion: 'apps/v1',
    kind: 'ControllerRevision',
    metadata: { name: 'mq-old' },
    data: { spec: { template } },
  };
  const sibling = {
    apiVersion: 'v1',
    kind: 'Pod',
    metadata: { name: 'mq-0', annotations: { 'openshift.io/scc': 'restricted-v2' } },
  };

  expect(memberPod(aSet(), 1, revision, sibling)).toMatchObject({
    metadata: {
      labels: { 'controller-revision-hash': 'mq-old' },
      annotations: { 'openshift.io/required-scc': 'restricted-v2' },
    },
    spec: {
      containers: [{ image: 'old' }],
      volumes: ['data-mq-1', 'log-mq-1'].map((claimName) => ({ persistentVolumeClaim: { claimName } })),
    },
  });
});

test.each([
  ['rabbitmq', [undefined], true],
  ['redis', [undefined], false],
  ['redis', [89], false],
  ['redis', [90], true],
  ['redis', [200, 5], false],
])('the peers of %s members that started %j seconds ago are due: %s', (image, ages, expected) => {
  const now = instant(1_000_000);
  const members = ages.map((age) => ({
    ...anObject('Pod', 'shop/mq-0'),
    spec: { containers: [{ image }] },
    status: { startTime: age && toRfc3339(instant(now - age * 1000)) },
  }));

  expect(arePeersDue(members, profilesOf(undefined), now)).toBe(expected);
});
