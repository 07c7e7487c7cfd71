/** Restores into a region that is in use, with running operators and existing classes and namespaces. */
import { expect, test } from 'vitest';
import { manifestOf } from '../../../test/support/execution/manifest.ts';
import { manualClock } from '../../../test/support/manual-clock.ts';
import { memoryCluster } from '../../../test/support/memory-cluster.ts';
import { anObject, aWorkload, controlledBy, ownedBy } from '../../../test/support/objects.ts';
import { silent } from '../../../test/support/silent-log.ts';
import { groupOf, type KubeObject, objectKey } from '../../api/object.ts';
import { seconds } from '../../domain/base/time.ts';
import type { Cluster } from '../../system/kube/cluster.ts';
import type { ApplyOutcome } from '../apply-outcome.ts';
import type { OpenPoint } from '../engine.ts';
import { restoreObjects } from './restore.ts';
import { sessions } from './sessions.ts';

const scenario = { namespace: 'dr', name: 'shop', uid: 'u' };
const signal = new AbortController().signal;
const GROUPS = {
  '': ['Namespace', 'Secret', 'Pod', 'Service'],
  apps: ['StatefulSet'],
  'tools.example': ['Database'],
  'scheduling.k8s.io': ['PriorityClass'],
  'apiextensions.k8s.io': ['CustomResourceDefinition'],
};

/** Builds a region with the given objects, and a point to restore into it. */
function activeRegion(present: readonly KubeObject[], captured: readonly KubeObject[]) {
  const clock = manualClock();
  const memory = memoryCluster('eu-north', GROUPS);
  memory.put(...present);
  const typeFor: Cluster['typeFor'] = async ({ apiVersion, group = groupOf(apiVersion ?? ''), kind }) => ({
    group,
    version: 'v1',
    resource: `${kind.toLowerCase()}s`,
    kind,
    namespaced: !/^(Namespace|PriorityClass|CustomResourceDefinition)$/.test(kind),
    verbs: [],
  });
  // A CRD that defines only `size`.
  const create: Cluster['create'] = async (object, stop, options) => {
    const made = await memory.cluster.create(object, stop, options);
    return options?.dryRun === true && object.kind === 'Database' ? { ...made, spec: { size: 1 } } : made;
  };
  const target = { ...memory.cluster, typeFor, create };
  const byKey = new Map(captured.map((object) => [objectKey(object), object]));
  const objects = captured.map((object) => ({
    key: objectKey(object),
    apiVersion: object.apiVersion,
    digest: '',
    resourceVersion: '1',
    bytes: 1,
  }));
  const manifest = manifestOf({ units: [...byKey.keys()], objects });
  const point: OpenPoint = { digest: '', manifest, object: (key) => byKey.get(key) };
  const known = sessions(clock);
  const restore = async (): Promise<readonly ApplyOutcome[]> => {
    const session = known(point, target);
    const replay = { ...session, point, scenario, options: { conflicts: 'Report' as const }, log: silent };
    return restoreObjects(replay, [...byKey.keys()], signal);
  };
  return { clock, memory, restore };
}

const kindsOf = (outcomes: readonly ApplyOutcome[]): string => outcomes.map(({ kind }) => kind).join(' ');
const notesOf = (outcomes: readonly ApplyOutcome[]): string =>
  outcomes.map((one) => (one.kind === 'applied' ? (one.note ?? '') : one.message)).join('; ');

const namespace = anObject('Namespace', 'shop');
const database = (spec: object = { size: 1 }): KubeObject =>
  anObject('Database', 'shop/guests', { apiVersion: 'tools.example/v1', spec });
const byOperator = controlledBy(database());
const workload = {
  ...aWorkload('StatefulSet', 'shop/guests'),
  metadata: { namespace: 'shop', name: 'guests', ...byOperator },
};

test('an operator-managed object is left to its operator, and restored soon if no operator is active', async () => {
  const { clock, restore } = activeRegion([namespace], [database(), workload]);

  expect(kindsOf(await restore())).toBe('applied awaited');
  await clock.advance(seconds(10));
  expect(kindsOf(await restore())).toBe('applied awaited');
  await clock.advance(seconds(10));
  expect(kindsOf(await restore())).toBe('applied applied');
});

test('an active operator gets more time, and the object that it creates is accepted unchanged', async () => {
  const { clock, memory, restore } = activeRegion([namespace], [database(), workload]);
  await restore();
  memory.setStatus('Database.tools.example/shop/guests', { phase: 'Creating' });
  await clock.advance(seconds(25));
  expect(kindsOf(await restore())).toBe('applied awaited');

  const live = memory.objects.get('Database.tools.example/shop/guests') ?? database();
  const made = { ...workload, metadata: { ...workload.metadata, ownerReferences: [ownedBy(live)] } };
  memory.put(made);
  expect(kindsOf(await restore())).toBe('applied applied');
  expect(memory.objects.get(objectKey(made))?.metadata.labels).toBeUndefined();
});

test('stateful objects are restored immediately, so that the operator finds them', async () => {
  const secret = anObject('Secret', 'shop/password', { metadata: byOperator });
  const { restore } = activeRegion([namespace], [secret, database()]);

  expect(kindsOf(await restore())).toBe('applied applied');
});

test('a resource is not created if the installed CRD would prune a field, and the field is reported', async () => {
  const definition = anObject('CustomResourceDefinition', 'databases.tools.example');
  const { memory, restore } = activeRegion(
    [namespace, definition],
    [database({ size: 1, backup: { keep: 7 } })],
  );

  const outcomes = await restore();

  expect(kindsOf(outcomes)).toBe('refused');
  expect(notesOf(outcomes)).toContain('would drop spec.backup');
  expect(memory.all({ group: 'tools.example', kind: 'Database' })).toEqual([]);
});

test('the default class of the source is not restored as the default if the cluster has one', async () => {
  const priority = (name: string) => anObject('PriorityClass', name, { value: 5, globalDefault: true });
  const { memory, restore } = activeRegion([priority('north')], [priority('west')]);

  const outcomes = await restore();

  expect(notesOf(outcomes)).toContain('eu-north already has the default north');
  const made = memory.objects.get('PriorityClass.scheduling.k8s.io/west');
  expect(made).toMatchObject({ value: 5 });
  expect(made?.['globalDefault']).toBeUndefined();
});

const labelled = (labels: Readonly<Record<string, string>>) =>
  anObject('Namespace', 'shop', { metadata: { labels } });
const wanted = { 'mesh.example/inject': 'enabled', tier: 'gold' };
const labelsOf = (memory: ReturnType<typeof activeRegion>['memory']) =>
  memory.objects.get('Namespace/shop')?.metadata.labels;

test('a namespace that exists gets the labels that it lacks, and keeps those that differ', async () => {
  const { memory, restore } = activeRegion([labelled({ tier: 'tin' })], [labelled(wanted)]);

  expect(notesOf(await restore())).toContain('has different values for tier');
  expect(labelsOf(memory)).toEqual({ 'mesh.example/inject': 'enabled', tier: 'tin' });
});

test('a namespace that other applications use gets no labels, and this is reported', async () => {
  const pod = anObject('Pod', 'shop/theirs');
  const { memory, restore } = activeRegion([labelled({ tier: 'tin' }), pod], [labelled(wanted)]);

  expect(notesOf(await restore())).toContain("lacks the source's mesh.example/inject");
  expect(labelsOf(memory)).toEqual({ tier: 'tin' });
});
