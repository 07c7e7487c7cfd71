import { expect, it } from 'vitest';
import { leftOut, missing, servicesIn, supportIn, withObjects } from './services.ts';

const unit = (id: string, ...more: string[]) => ({ id, objects: [id, ...more] });
const needs = (from: string, to: string, field = 'spec') => ({
  from,
  to,
  because: [{ from, to, rule: 'rule', field, certainty: 'certain' as const }],
});
const [web, api, db] = [
  'Deployment.apps/shop/web',
  'Deployment.apps/shop/api',
  'Cluster.postgresql.cnpg.io/data/db',
];
const graph = {
  units: [
    unit('Namespace/shop'),
    unit(web, 'Service/shop/web'),
    unit(api),
    unit(db),
    unit('PersistentVolumeClaim/data/files'),
    unit('Secret/shop/password'),
    unit('Certificate.cert-manager.io/shop/tls'),
    unit('NetworkPolicy.networking.k8s.io/shop/deny'),
    unit('CustomResourceDefinition.apiextensions.k8s.io/clusters.postgresql.cnpg.io'),
  ],
  edges: [
    needs(web, 'Secret/shop/password', 'spec.env'),
    needs(api, 'Secret/shop/password'),
    needs(web, api),
  ],
};

it('offers workloads, volumes and custom resources for selection', () => {
  const found = [...servicesIn(graph)].map(([namespace, services]) => [
    namespace,
    services.map(({ id, group }) => `${group}: ${id}`),
  ]);

  expect(found).toEqual([
    [
      'shop',
      [`Workloads: ${api}`, 'Custom resources: Certificate.cert-manager.io/shop/tls', `Workloads: ${web}`],
    ],
    ['data', [`Custom resources: ${db}`, 'Volumes: PersistentVolumeClaim/data/files']],
  ]);
});

it('names the included object that needs each dependency', () => {
  const reasons = (...exclude: string[]) => supportIn(graph, (key) => exclude.includes(key))[0];

  expect(reasons()).toEqual({
    id: 'Secret/shop/password',
    by: { object: web, field: 'spec.env' },
    others: 1,
  });
  expect(reasons(web)).toMatchObject({ by: { object: api }, others: 0 });
  expect(reasons(web, api)).toEqual({ id: 'Secret/shop/password', others: 0 });
});

it('names the objects that depend on an excluded one', () => {
  expect(missing(graph, api, (key) => key === api)).toEqual([web]);
  expect(missing(graph, api, () => true)).toEqual([]);
});

it('recognises exclusions written in kubectl notation', () => {
  const isOut = leftOut(['secrets/shop/old', 'deploy/shop/web']);

  expect(isOut('Secret/shop/old')).toBe(true);
  expect(isOut('Deployment.apps/shop/web')).toBe(true);
  expect(isOut('Secret/crm/old')).toBe(false);
});

it('adds and removes exclusions without changing other entries', () => {
  const ofWeb = ['Deployment.apps/shop/web', 'Service/shop/web'];
  const without = withObjects(['secrets/shop/old'], ofWeb, true);

  expect(without).toEqual(['secrets/shop/old', ...ofWeb]);
  expect(withObjects(without, ofWeb, true)).toEqual(without);
  expect(withObjects(without, ofWeb, false)).toEqual(['secrets/shop/old']);
  expect(withObjects(['deploy/shop/web'], ofWeb, false)).toEqual([]);
});
