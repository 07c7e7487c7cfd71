import { expect, test } from 'vitest';
import { references } from '../../../../test/support/graph/references.ts';
import { anObject, aWorkload, controlledBy } from '../../../../test/support/objects.ts';
import { type KubeObject, objectKey, refKey } from '../../../api/object.ts';
import { buildGraph } from '../ordering/order.ts';

const crd = (name: string, more = {}) => anObject('CustomResourceDefinition', name, more);
const [plans, runs, other] = [crd('plans.a.example'), crd('runs.a.example'), crd('plans.b.example')];
const operator = aWorkload('Deployment', 'tools/operator');
const binding = (name: string) =>
  anObject('ClusterRoleBinding', 'operator', {
    roleRef: { kind: 'ClusterRole', name },
    subjects: [{ kind: 'ServiceAccount', namespace: 'tools', name: 'default' }],
  });
const role = (group: string, resource: string, verb = 'watch') =>
  anObject('ClusterRole', 'own', {
    metadata: { labels: { part: 'own' } },
    rules: [{ apiGroups: [group], resources: [resource], verbs: [verb] }],
  });
const aggregate = anObject('ClusterRole', 'all', {
  aggregationRule: { clusterRoleSelectors: [{ matchLabels: { part: 'own' } }] },
});

function awaited(...objects: readonly KubeObject[]): readonly string[] {
  const result = buildGraph([operator, ...objects], [], true, []);
  if (result.kind !== 'graph') throw new Error(result.kind);
  return result.graph.edges.flatMap(({ from, to }) => (from === objectKey(operator) ? to : []));
}

test.each<[string, KubeObject[], KubeObject[]]>([
  ['a named kind', [binding('own'), role('a.example', 'plans')], [plans]],
  ['a whole group', [binding('own'), role('a.example', '*')], [plans, runs]],
  ['everything', [binding('own'), role('*', '*', '*')], [plans, other, runs]],
  ['an aggregated role', [binding('all'), aggregate, role('a.example', 'runs')], [runs]],
  ['cluster-admin', [binding('cluster-admin')], [plans, other, runs]],
  ['no watch', [binding('own'), role('a.example', 'plans', 'get')], []],
])('a workload waits for the CRDs that it may watch: %s', (_, rbac, expected) => {
  expect(awaited(...rbac, plans, runs, other)).toEqual(expected.map(objectKey));
});

test('an operator does not wait for a CRD that it generates from a resource', () => {
  const template = anObject('Template', 'plans', { apiVersion: 'c.example/v1' });
  const generated = crd('plans.a.example', { metadata: controlledBy(template) });

  expect(awaited(binding('cluster-admin'), template, generated)).toEqual([]);
});

test('an operator waits for a CRD whose conversion webhook it serves', () => {
  const webhook = { clientConfig: { service: { namespace: 'tools', name: 'operator' } } };
  const converted = crd('plans.a.example', { spec: { conversion: { webhook } } });

  expect(awaited(binding('cluster-admin'), converted, anObject('Service', 'tools/operator'))).toEqual([
    objectKey(converted),
  ]);
});

test('a role for a whole group brings all of its CRDs into the recovery point', () => {
  const lookup = Object.assign(() => undefined, { resourcesOf: () => ['plans', 'runs'] });
  const wanted = (group: string) =>
    references([role(group, '*')], { infer: true, lookup }).missing.map(({ to }) => refKey(to));

  expect([wanted('a.example'), wanted('*')]).toEqual([[plans, runs].map(objectKey), []]);
});
