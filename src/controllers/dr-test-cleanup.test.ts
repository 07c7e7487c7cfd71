import { beforeEach, expect, it } from 'vitest';
import { anObject } from '../../test/support/objects.ts';
import { partialCluster } from '../../test/support/region.ts';
import { silent } from '../../test/support/silent-log.ts';
import type { KubeObject } from '../api/object.ts';
import { drExecutionKind } from '../api/v1alpha1/dr-execution.ts';
import { marksOf } from '../dr-test/marks.ts';
import { KubeError } from '../kube/errors.ts';
import { drillGarbage } from './dr-test-cleanup.ts';

const never = new AbortController().signal;
const namespaceType = {
  group: '',
  version: 'v1',
  resource: 'namespaces',
  kind: 'Namespace',
  namespaced: false,
  verbs: [],
};

let phase: string | undefined;
let objective: string;
let isAway: boolean;
let removed: string[];

beforeEach(() => {
  phase = 'Running';
  objective = 'here';
  isAway = false;
  removed = [];
});

/** Of a region that has the namespace of one test. */
function look() {
  const marks = marksOf('x1', { namespace: 'dr', name: 'audit', uid: 'uid-1', objective });
  const namespace = anObject('Namespace', 'drill-x1-shop', { metadata: { uid: 'n-1', ...marks } });
  const region = partialCluster('eu-north', {
    discover: async () => [namespaceType],
    list: async () => {
      if (isAway) throw new KubeError('Unreachable', 'refused', { cluster: 'eu-north' });
      return { items: removed.length === 0 ? [namespace] : [], resourceVersion: '1' };
    },
    remove: async (_, { name }) => removed.push(name) > 0,
  });
  const execution = (): KubeObject | undefined =>
    phase === undefined
      ? undefined
      : {
          ...anObject(drExecutionKind.kind, 'dr/audit', { metadata: { uid: 'uid-1' } }),
          apiVersion: 'antipode.dev/v1alpha1',
          spec: { scenario: 'shop', kind: 'Test' },
          status: { phase },
        };
  const clusters = {
    objective: partialCluster('objective', { get: async () => execution() }),
    region: () => ({ kind: 'available', cluster: region }) as const,
  };
  return drillGarbage({ clusters, objectiveUid: 'here', log: silent })({ name: 'eu-north' }, never);
}

it('a test that is running keeps its namespaces', async () => {
  expect(await look()).toEqual({ kind: 'done' });
  expect(removed).toEqual([]);
});

it.each(['Failed', 'Succeeded', undefined])('what is left of one that is %s is removed', async (ended) => {
  phase = ended;
  expect((await look()).kind).toBe('after');
  expect(removed).toEqual(['drill-x1-shop']);
  expect(await look()).toEqual({ kind: 'done' });
});

it('the tests of another objective cluster are its own business', async () => {
  phase = undefined;
  objective = 'elsewhere';
  await look();
  expect(removed).toEqual([]);
});

it('a region that does not answer is asked again', async () => {
  phase = 'Failed';
  isAway = true;
  expect((await look()).kind).toBe('after');
  isAway = false;
  await look();
  expect(removed).toEqual(['drill-x1-shop']);
});
