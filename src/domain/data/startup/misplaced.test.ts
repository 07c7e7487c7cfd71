import { describe, expect, test } from 'vitest';
import { arrayAt, at, type Fields } from '../../../api/fields.ts';
import type { KubeObject } from '../../../api/object.ts';
import { instant, minutes, toRfc3339 } from '../../base/time.ts';
import { nodesFor } from '../volumes/scheduling.ts';
import { groupOf, isUnschedulable, isUnused, type Scene, unfitNodes } from './misplaced.ts';
import { besideMovers, probePod } from './probe.ts';

const NOW = instant(Date.parse('2030-01-01T12:00:00Z'));
const ago = (count: number): string => toRfc3339(instant(NOW - minutes(count)));
const object = (kind: string, name: string, fields: Fields = {}, metadata: Fields = {}): KubeObject => ({
  apiVersion: 'v1',
  kind,
  metadata: { namespace: 'shop', name, uid: `${name}-uid`, ...metadata },
  ...fields,
});
const mounting = (claims: readonly string[]) => ({
  volumes: claims.map((claimName) => ({ persistentVolumeClaim: { claimName } })),
});
const conditions = [{ type: 'PodScheduled', status: 'False', reason: 'Unschedulable' }];
const pod = (name: string, claims: readonly string[], spec: Fields = {}, status: Fields = { conditions }) =>
  object('Pod', name, { spec: { ...mounting(claims), ...spec }, status });
const pvc = (name: string, age = 2) =>
  object(
    'PersistentVolumeClaim',
    name,
    { spec: { volumeName: name }, status: { phase: 'Bound' } },
    { creationTimestamp: ago(age) },
  );
const on = (node: string) => ({
  required: { nodeSelectorTerms: [{ matchExpressions: [{ key: 'host', operator: 'In', values: [node] }] }] },
});
const volume = (name: string, supply: Fields = {}, annotations: Fields = {}) =>
  object(
    'PersistentVolume',
    name,
    { spec: { nodeAffinity: on('one') } },
    {
      annotations: {
        'antipode.dev/supplied': JSON.stringify({ execution: 'fire', ...supply }),
        ...annotations,
      },
    },
  );
const event = (reason: string, name: string, uid = `${name}-uid`, age = 1) =>
  object('Event', reason, { reason, involvedObject: { name, uid } }, { creationTimestamp: ago(age) });
const workload = (kind: string, name: string, claims: readonly string[], spec: Fields = {}) => ({
  ...object(kind, name, { spec: { template: { spec: { ...mounting(claims), ...spec } } } }),
  apiVersion: kind === 'Job' ? 'batch/v1' : 'apps/v1',
});
const nodes = ['one', 'two', 'three'].map((host) => object('Node', host, {}, { labels: { host } }));

const db = pod('db-0', ['data']);
const sceneWith = (changes: Partial<Scene> = {}): Scene => ({
  execution: 'fire',
  now: NOW,
  pods: [db],
  events: [event('FailedScheduling', 'db-0')],
  pvcs: [pvc('data')],
  volumes: [volume('data')],
  workloads: [workload('Job', 'db-migrate', []), workload('Job', 'db-init', ['data'])],
  ...changes,
});
const gone = (name: string, age?: number) => ({ events: [event('Scheduled', name, 'gone', age)] });

describe('isUnused', () => {
  test.each<[string, Partial<Scene>, boolean]>([
    ['no Pod has had a node', {}, true],
    ['another execution supplied it', { execution: 'other' }, false],
    ['its record is damaged', { volumes: [volume('data', { execution: 7 })] }, false],
    [
      'a finished Pod had it',
      { pods: [pod('init', ['data'], { nodeName: 'one' }, { phase: 'Succeeded' })] },
      false,
    ],
    ['an earlier Pod of the same name had a node', gone('db-0'), false],
    ['that was before the PVC existed', gone('db-0', 3), true],
    ['a deleted Pod of an unknown owner had a node', gone('initdb-x'), false],
    ['a deleted Pod of a Job that mounts it had a node', gone('db-init-x'), false],
    ['a deleted Pod of a Job without it had a node', gone('db-migrate-x'), true],
    ['another replica was replaced', { ...gone('db-1'), pods: [db, pod('db-1', ['other'])] }, true],
    [
      "another StatefulSet's member was prepared",
      { ...gone('antipode-prepare-queue-0-4f2a'), workloads: [workload('StatefulSet', 'queue', [])] },
      true,
    ],
    ['its own member was prepared', gone('antipode-prepare-db-0-4f2a'), false],
    ['a probe had a node', gone('antipode-probe-db-0'), true],
    ['the Events since its creation may have expired', { pvcs: [pvc('data', 90)] }, false],
    [
      'the proof was renewed in time',
      { pvcs: [pvc('data', 90)], volumes: [volume('data', { unusedAt: ago(6) })] },
      true,
    ],
  ])('%s', (_, changes, expected) => {
    const scene = sceneWith(changes);
    expect(scene.pvcs.map((one) => isUnused(one, scene))).toEqual([expected]);
  });
});

test('a Pod that waits for a preemption or a scheduling gate is not unschedulable', () => {
  const gated = { conditions: [{ ...conditions[0], reason: 'SchedulingGated' }] };
  const pods = [db, pod('a', [], {}, { conditions, nominatedNodeName: 'one' }), pod('b', [], {}, gated)];
  expect(pods.map(isUnschedulable)).toEqual([true, false, false]);
});

describe('groupOf', () => {
  test.each<[string, Partial<Scene>]>([
    ["the scheduler's Events are not recorded", { events: [] }],
    ['any node reaches the volume', { volumes: [{ ...volume('data'), spec: {} }] }],
    ['the PVC has moved twice', { volumes: [volume('data', { moves: 2 })] }],
    ['the volume has older data', { volumes: [volume('data', {}, { 'antipode.dev/data-as-of': ago(60) })] }],
    ['another PVC of the Pod is missing', { pods: [pod('db-0', ['data', 'logs'])] }],
    [
      'another PVC of the Pod gets no volume',
      { pods: [pod('db-0', ['data', 'logs'])], pvcs: [pvc('data'), object('PersistentVolumeClaim', 'logs')] },
    ],
  ])('moves nothing if %s', (_, changes) => {
    const scene = sceneWith(changes);
    expect(groupOf(db, sceneWith(), [])).toBeDefined();
    expect(groupOf(scene.pods[0] ?? db, scene, [])).toBeUndefined();
  });

  const claims = ['data', 'media', 'index', 'unrelated'];
  const first = pod('db-0', ['data', 'media']);
  const shared = (spec: Fields, changes: Partial<Scene> = {}) => {
    const pods = [first, pod('indexer', ['media', 'index'], spec), pod('wiki', ['unrelated'])];
    const scene = sceneWith({
      pods,
      pvcs: claims.map((one) => pvc(one)),
      volumes: claims.map((one) => volume(one)),
      ...changes,
    });
    const group = groupOf(first, scene, []);
    const movable = group?.movable.map(({ metadata }) => metadata.name);
    return { movable, unfit: group && unfitNodes(group, scene, { nodes, csiNodes: [], classes: [] }) };
  };

  test('follows shared volumes, and keeps to the nodes of all their Pods', () => {
    expect(shared({ nodeSelector: { host: 'two' } })).toEqual({
      movable: ['data', 'media', 'index'],
      unfit: ['one', 'three'],
    });
  });

  test('keeps to the nodes of a workload that has no Pod yet', () => {
    const workloads = [workload('Job', 'later', ['media'], { nodeSelector: { host: 'three' } })];
    expect(shared({}, { workloads }).unfit).toEqual(['one', 'two']);
  });

  test('stays beside a shared volume that is in use', () => {
    expect(shared({ nodeName: 'one' })).toEqual({ movable: ['data'], unfit: ['two', 'three'] });
  });
});

test('a probe has the constraints and requests of its Pods, but neither their volumes nor their programs', () => {
  const container = {
    name: 'main',
    image: 'db',
    args: ['serve'],
    env: [{}],
    resources: { requests: { cpu: '1' } },
  };
  const term = { topologyKey: 'host', labelSelector: {}, matchLabelKeys: ['hash'] };
  const affinity = { podAntiAffinity: { requiredDuringSchedulingIgnoredDuringExecution: [term] } };
  const pods = [
    pod('db-0', ['data'], { containers: [container], affinity }),
    pod('b', [], { containers: [container] }),
  ] as const;

  const { spec } = probePod({ pods, owner: pvc('data'), excludedNodes: ['one'], volumes: [] });

  expect(at(spec, 'volumes')).toBeUndefined();
  const inert = { image: 'db', command: ['/antipode-probe'], resources: container.resources };
  expect(at(spec, 'containers')).toEqual([
    { ...inert, name: 'main' },
    { ...inert, name: 'pod0-main' },
  ]);
  expect(
    arrayAt(spec, 'affinity', 'podAntiAffinity', 'requiredDuringSchedulingIgnoredDuringExecution'),
  ).toEqual([{ topologyKey: 'host', labelSelector: {}, namespaces: ['shop'] }]);
  expect(nodesFor({ affinity: at(spec, 'affinity') }, nodes)).toEqual(nodes.slice(1));
});

test("a probe beside the movers starts none of the application's images", () => {
  const containers = [{ name: 'main', image: 'team', resources: { requests: { cpu: '1' } } }];
  const pods = [pod('db-0', ['data'], { containers, initContainers: containers })] as const;

  const { spec } = besideMovers(
    probePod({ pods, owner: pvc('data'), excludedNodes: [], volumes: [] }),
    'mover',
    'dr.shop',
  );

  const expected = [{ image: 'mover', resources: { requests: { cpu: '1' } } }];
  expect(spec).toMatchObject({ containers: expected, initContainers: expected });
});
