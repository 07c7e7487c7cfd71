import { describe, expect, test } from 'vitest';
import { references } from '../../../../test/support/graph/references.ts';
import { anObject, aWorkload } from '../../../../test/support/objects.ts';
import { type KubeObject, objectKey } from '../../../api/object.ts';
import { buildGraph } from '../ordering/order.ts';

const web = aWorkload('Deployment', 'shop/web');
const db = aWorkload('StatefulSet', 'shop/db');
const deny = anObject('NetworkPolicy', 'shop/deny', { spec: { podSelector: {} } });
const range = anObject('LimitRange', 'shop/l', { spec: { limits: [{ type: 'Container' }] } });
const quota = anObject('ResourceQuota', 'shop/q', { spec: { hard: { pods: '9' } } });

const graphOf = (objects: Parameters<typeof buildGraph>[0]) => {
  const result = buildGraph(objects, [], true, []);
  if (result.kind !== 'graph') throw new Error(result.kind);
  return result.graph;
};

describe('an object that constrains pods', () => {
  test('goes first in the unit of the only workload that it constrains', () => {
    const { units } = graphOf([web, deny, range, quota]);

    expect(units.map(({ objects }) => objects)).toEqual([[quota, range, deny, web].map(objectKey)]);
  });

  test('is a unit of its own, before each of several workloads', () => {
    const { edges } = graphOf([web, db, deny]);

    expect(edges.map(({ from, to }) => [from, to])).toEqual([
      [objectKey(web), objectKey(deny)],
      [objectKey(db), objectKey(deny)],
    ]);
  });

  test('goes first even when the workload owns it', () => {
    const owner = { apiVersion: 'apps/v1', kind: 'Deployment', name: 'web', uid: 'u' };
    const owned = { ...deny, metadata: { ...deny.metadata, ownerReferences: [owner] } };

    const { units } = graphOf([web, owned]);

    expect(units.map(({ objects }) => objects)).toEqual([[deny, web].map(objectKey)]);
  });
});

describe('affinity', () => {
  const REQUIRED = 'requiredDuringSchedulingIgnoredDuringExecution';
  const beside = (app: string, term: object = {}) => ({
    affinity: { podAffinity: { [REQUIRED]: [{ labelSelector: { matchLabels: { app } }, ...term }] } },
  });
  const webWith = (pod: Readonly<Record<string, unknown>>) => aWorkload('Deployment', 'shop/web', pod);
  const cache = aWorkload('StatefulSet', 'shop/cache');
  const elsewhere = aWorkload('StatefulSet', 'data/cache');

  const waitedFor = (...objects: readonly KubeObject[]) =>
    references(objects, { infer: true }).edges.filter(({ rule }) => rule === 'pod-affinity');

  describe('a pod with required affinity', () => {
    test('likely needs the matching workloads in its namespace', () => {
      expect(waitedFor(webWith(beside('cache')), cache, elsewhere)).toEqual([
        {
          from: 'Deployment.apps/shop/web',
          to: 'StatefulSet.apps/shop/cache',
          rule: 'pod-affinity',
          field: `spec.template.spec.affinity.podAffinity.${REQUIRED}[0].labelSelector`,
          certainty: 'likely',
        },
      ]);
    });

    test.each([
      ['that it lists', { namespaces: ['data'] }],
      ['that it selects', { namespaceSelector: { matchLabels: { tier: 'data' } } }],
    ])('needs the workloads in the namespaces %s instead', (_, term) => {
      const namespace = anObject('Namespace', 'data', { metadata: { labels: { tier: 'data' } } });

      const found = waitedFor(webWith(beside('cache', term)), cache, elsewhere, namespace);

      expect(found.map(({ to }) => to)).toEqual(['StatefulSet.apps/data/cache']);
    });

    test.each<[string, readonly KubeObject[]]>([
      ['itself', [webWith(beside('web'))]],
      [
        'a Job, whose pods are gone once it is complete',
        [webWith(beside('load')), aWorkload('Job', 'shop/load')],
      ],
      [
        'anything when the term has no selector',
        [webWith(beside('cache', { labelSelector: undefined })), cache],
      ],
      [
        'preferred affinity or anti-affinity',
        [
          webWith({
            affinity: {
              podAffinity: { preferredDuringSchedulingIgnoredDuringExecution: [{ podAffinityTerm: {} }] },
              podAntiAffinity: { [REQUIRED]: [{ labelSelector: { matchLabels: { app: 'cache' } } }] },
            },
          }),
          cache,
        ],
      ],
    ])('does not wait for %s', (_, objects) => {
      expect(waitedFor(...objects)).toEqual([]);
    });

    test('starts together with a workload whose affinity points back to it', () => {
      const result = buildGraph(
        [webWith(beside('cache')), aWorkload('StatefulSet', 'shop/cache', beside('web'))],
        [],
        true,
        [],
      );

      expect(result).toMatchObject({ kind: 'graph', graph: { edges: [] } });
    });
  });
});
