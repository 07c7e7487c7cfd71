import { expect, test } from 'vitest';
import { type KubeObject, objectKey } from '../../../api/object.ts';
import type { PointVolume } from '../../objects/point-format/point.ts';
import { databaseOn } from './open-database.ts';

const pvc = (name: string) => `PersistentVolumeClaim/shop/${name}`;
const workload = (kind: string, name: string, claimName: string): KubeObject => ({
  apiVersion: kind === 'Job' ? 'batch/v1' : 'apps/v1',
  kind,
  metadata: { namespace: 'shop', name },
  spec: {
    template: { spec: { containers: [{ name }], volumes: [{ persistentVolumeClaim: { claimName } }] } },
  },
});
const copy = (name: string, pod?: string, consistencyGroup?: string): PointVolume => ({
  claim: pvc(name),
  strategy: 'Mover',
  reason: '',
  consistencyGroup,
  databases:
    pod === undefined ? undefined : [{ profile: 'postgresql', pod, container: 'pg', mounts: [], paths: [] }],
});

const all = [
  workload('StatefulSet', 'primary', 'a'),
  workload('StatefulSet', 'replica', 'b'),
  workload('Job', 'migrate', 'a'),
  workload('Deployment', 'other', 'c'),
  workload('Deployment', 'web', 'uploads'),
];
const objects = all.map((one) => ({
  key: objectKey(one),
  apiVersion: '',
  digest: '',
  resourceVersion: '',
  bytes: 0,
}));
const volumes = [
  copy('a', 'primary-0', 'g'),
  copy('b', 'replica-0', 'g'),
  copy('c', 'other-5d-x1'),
  copy('uploads'),
];
const point = {
  manifest: { name: 'p', objects, volumes },
  object: (key: string) => all.find((one) => objectKey(one) === key),
};
const open = (name: string) => databaseOn(pvc(name), point, { id: 'id', databases: undefined });

test('a database starts with its other members, and without Jobs or other workloads', () => {
  expect(open('a')).toEqual({
    objects: [pvc('a'), pvc('b'), 'StatefulSet.apps/shop/primary', 'StatefulSet.apps/shop/replica'],
    connect:
      'kubectl -n drill-id-shop exec -it primary-0 -c pg -- sh, or kubectl -n drill-id-shop port-forward primary-0 5432',
  });
});

test("a Deployment's Pod gets another name, so the command names the Deployment", () => {
  expect(open('c')).toMatchObject({ connect: expect.stringContaining('exec -it deploy/other ') });
});

test('a PVC without a database is refused with those that have one', () => {
  expect(open('uploads')).toContain('PVCs with one: shop/a, shop/b, shop/c.');
});
