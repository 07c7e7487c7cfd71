import { expect, test } from 'vitest';
import { anObject } from '../../../test/support/objects.ts';
import { objectKey } from '../../api/object.ts';
import { drScenarioSpec } from '../../api/v1alpha1/dr-scenario.ts';
import { instant } from '../../domain/base/time.ts';
import { NO_BASELINES, updateBaselines } from './baselines.ts';
import { draftOf } from './build-manifest.ts';

const spec = drScenarioSpec.parse({
  source: { region: 'eu-west' },
  recovery: { region: 'eu-north' },
  objectives: { rpo: '5m', rto: '10m' },
  resources: { namespaces: ['shop'] },
});

test('a point records readiness signals for custom resources only', () => {
  const ready = { conditions: [{ type: 'Ready', status: 'True' }] };
  const objects = [
    anObject('Cluster', 'shop/db', { apiVersion: 'postgresql.cnpg.io/v1', status: ready }),
    anObject('Cluster', 'shop/new', { apiVersion: 'postgresql.cnpg.io/v1' }),
    anObject('Pod', 'shop/p', { status: ready }),
  ];
  const type = { group: '', version: 'v1', kind: '', resource: '', namespaced: true, verbs: [] };
  const collection = {
    included: new Map(objects.map((object) => [objectKey(object), { object, type }])),
    include: [],
    chosen: new Set<string>(),
    listed: new Map(),
    leftOut: [],
    forbidden: [],
    denied: [],
    grant: undefined,
    selectionWarnings: [],
    injectors: [],
    notChosen: [],
    resourceVersions: {},
    missingNamespaces: [],
    kinds: { all: [], lookup: () => undefined, failed: [] },
    support: { infer: true, lookup: () => undefined, excluded: () => false },
  };

  const draft = draftOf({
    name: 'point-1',
    scenario: { namespace: 'dr', name: 'shop', uid: 'uid-1' },
    spec,
    collection,
    baselines: updateBaselines(collection, NO_BASELINES, { isHealthy: false, at: instant(0) }),
    dependencies: { why: new Map(), dangling: [], unprotected: [], servicesWithoutBackend: [] },
    graph: { units: [], edges: [], longestPath: [] },
    warnings: [],
    capturedAt: instant(0),
    clock: { now: () => instant(0), tick: never, sleep: never, yield: never },
  });

  expect(draft.objects.map(({ key, shown }) => [key, shown])).toEqual([
    ['Cluster.postgresql.cnpg.io/shop/db', ['Ready']],
    ['Cluster.postgresql.cnpg.io/shop/new', undefined],
    ['Pod/shop/p', undefined],
  ]);
});

const never = (): never => {
  throw new Error('this must not be called');
};
