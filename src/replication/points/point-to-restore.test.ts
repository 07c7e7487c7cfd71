import { expect, test } from 'vitest';
import { openPoint } from '../../../test/support/dr-execution/world.ts';
import { anObject } from '../../../test/support/objects.ts';
import { objectKey } from '../../api/object.ts';
import { pointToRestore } from './point-to-restore.ts';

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
