import { expect, test } from 'vitest';
import { openPoint } from '../../../test/support/dr-execution/world.ts';
import { manifestOf } from '../../../test/support/execution/manifest.ts';
import { anObject } from '../../../test/support/objects.ts';
import { objectKey } from '../../api/object.ts';
import { pointToRestore, withRunningTemplates } from './point-to-restore.ts';

const binding = anObject('ClusterRoleBinding', 'operator', {
  roleRef: { kind: 'ClusterRole', name: 'cluster-admin' },
  subjects: [{ kind: 'ServiceAccount', namespace: 'tools', name: 'operator' }],
});
const crd = anObject('CustomResourceDefinition', 'plans.a.example');
const [BINDING, CRD] = [objectKey(binding), objectKey(crd)];

function orderOf(edges: { from: string; to: string; because: [] }[]) {
  const objects = new Map([binding, crd].map((object) => [objectKey(object), object]));
  const keys = [...objects.keys()];
  const manifest = {
    ...openPoint().manifest,
    objects: keys.map((key) => ({ key, apiVersion: '', digest: '', resourceVersion: '', bytes: 0 })),
    units: keys.map((id) => ({ id, objects: [id] })),
    edges,
  };
  const stored = { ...openPoint(), manifest, object: (key: string) => objects.get(key) };
  const restored = pointToRestore(stored, {}, []).manifest;
  return {
    units: restored.units.map(({ id }) => id),
    edges: restored.edges.map(({ from, to }) => [from, to]),
  };
}

test('in a point of an earlier release, an operator waits for its CRDs unless they wait for it', () => {
  expect(orderOf([])).toEqual({ units: [CRD, BINDING], edges: [[BINDING, CRD]] });
  expect(orderOf([{ from: CRD, to: BINDING, because: [] }]).edges).toEqual([[CRD, BINDING]]);
});

const NEWEST = { spec: { containers: [{ image: 'web:2' }] } };
const RAN = { spec: { containers: [{ image: 'web:1' }] } };
const web = anObject('Deployment', 'shop/web', { spec: { replicas: 2, paused: true, template: NEWEST } });
const key = 'Deployment.apps/shop/web';
const entry = { key, apiVersion: 'apps/v1', digest: '', resourceVersion: '', bytes: 1 };
const pointOf = (more: object) => ({
  manifest: { ...manifestOf(), objects: [{ ...entry, ...more }] },
  digest: 'sha256:m',
  object: (wanted: string) => (wanted === key ? web : undefined),
});

test('a workload uses the template that was running, and is not paused', () => {
  const point = withRunningTemplates(pointOf({ ran: { template: RAN, note: '' } }));

  expect(point.object(key)).toEqual({ ...web, spec: { replicas: 2, template: RAN } });
});

test('a point without running templates is returned unchanged', () => {
  const point = pointOf({});

  expect(withRunningTemplates(point)).toBe(point);
});
