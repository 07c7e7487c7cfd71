import { describe, expect, it } from 'vitest';
import { manifestOf } from '../../../test/support/execution/manifest.ts';
import { anObject, aWorkload } from '../../../test/support/objects.ts';
import type { KubeObject } from '../../api/object.ts';
import { objectKey } from '../../api/object.ts';
import { transforms as transformsSchema } from '../../api/v1alpha1/dr-scenario-transforms.ts';
import type { OpenPoint } from '../engine.ts';
import { objectDigest } from '../objects/digest.ts';
import {
  InvalidTransformsError,
  restOfUnit,
  transformedPoint,
  unitFailure,
  withoutFailures,
} from './transformed-point.ts';

function pointOf(
  objects: readonly KubeObject[],
  edges: readonly (readonly [string, string])[] = [],
): OpenPoint {
  const byKey = new Map(objects.map((object) => [objectKey(object), object]));
  const keys = [...byKey.keys()];
  const manifest = manifestOf({ units: keys, edges, longestPath: keys });
  return {
    digest: 'sha256:published',
    object: (key) => byKey.get(key),
    manifest: {
      ...manifest,
      objects: keys.map((key) => ({
        key,
        apiVersion: 'v1',
        digest: `of ${key}`,
        resourceVersion: '1',
        bytes: 1,
      })),
      volumes: [{ claim: 'PersistentVolumeClaim/shop/data', strategy: 'Exclude', reason: 'none' }],
      volumesWithoutData: ['PersistentVolumeClaim/shop/data'],
    },
  };
}

const transforms = (...list: readonly object[]) =>
  transformsSchema.parse(list.map((transform, index) => ({ name: `t${index}`, ...transform })));

const web = aWorkload('Deployment', 'shop/web');
const claim = anObject('PersistentVolumeClaim', 'shop/data', { spec: { storageClassName: 'fast' } });
const storageClass = anObject('StorageClass', 'fast');
const point = pointOf(
  [storageClass, claim, web],
  [
    ['Deployment.apps/shop/web', 'PersistentVolumeClaim/shop/data'],
    ['PersistentVolumeClaim/shop/data', 'StorageClass.storage.k8s.io/fast'],
  ],
);

describe('a transformed point', () => {
  it('is the point itself when there are no transforms', () => {
    const same = transformedPoint(point, []);
    expect(same.manifest).toBe(point.manifest);
    expect(same.object('Deployment.apps/shop/web')).toBe(web);
  });

  it('uses recovery region keys for objects, units and edges, and keeps the source digests', () => {
    const moved = transformedPoint(
      point,
      transforms(
        { storageClasses: [{ from: 'fast', to: 'gold' }] },
        { namespaces: [{ from: 'shop', to: 'dr' }] },
      ),
    );
    const keys = ['PersistentVolumeClaim/dr/data', 'Deployment.apps/dr/web'];
    expect(moved.manifest.objects.map(({ key, digest }) => [key, digest])).toEqual([
      [keys[0], 'of PersistentVolumeClaim/shop/data'],
      [keys[1], 'of Deployment.apps/shop/web'],
    ]);
    expect(moved.manifest).toMatchObject({
      units: keys.map((id) => ({ id, objects: [id] })),
      edges: [{ from: keys[1], to: keys[0] }],
      longestPath: keys,
      leftOut: [{ key: 'StorageClass.storage.k8s.io/fast', reason: 'ReplacedByTransform' }],
      volumes: [{ claim: keys[0] }],
      volumesWithoutData: [keys[0]],
    });
    expect(moved.captured).toBe(point.manifest);
    expect(moved.object('PersistentVolumeClaim/shop/data')).toBeUndefined();
    expect(moved.object(keys[0] ?? '')).toMatchObject({
      metadata: { namespace: 'dr' },
      spec: { storageClassName: 'gold' },
    });
  });

  it('gives digests to compare the live objects with', () => {
    const moved = transformedPoint(point, transforms({ namespaces: [{ from: 'shop', to: 'dr' }] }));
    const live = { ...web, metadata: { ...web.metadata, namespace: 'dr', uid: 'u', resourceVersion: '9' } };
    const wanted = moved.object('Deployment.apps/dr/web');
    expect(wanted && objectDigest(wanted)).toBe(objectDigest(live));
    expect(wanted && objectDigest(wanted)).not.toBe(objectDigest(web));
    expect(moved.object('Deployment.apps/dr/none')).toBeUndefined();
  });

  it('omits an object whose transform fails, and reports the failure for its unit', () => {
    const patch = [{ op: 'remove', path: '/spec/none' }];
    const failed = transformedPoint(point, transforms({ match: "object.kind == 'Deployment'", patch }));
    expect(failed.object('Deployment.apps/shop/web')).toBeUndefined();
    expect(unitFailure(failed, 'Deployment.apps/shop/web')).toBe(
      'Deployment.apps/shop/web: transform t0: remove /spec/none finds no value at its path',
    );
    expect(unitFailure(failed, 'PersistentVolumeClaim/shop/data')).toBeUndefined();
    expect(withoutFailures(failed).manifest.objects).toHaveLength(2);
    expect(withoutFailures(failed).manifest.units.flatMap(({ objects }) => objects)).toHaveLength(2);
  });

  it('restores the rest of a unit only if no workload would start without the failed object', () => {
    const [first, second] = [anObject('Secret', 'shop/a'), anObject('Secret', 'shop/b')];
    const patch = [{ op: 'remove', path: '/data/none' }];
    const restWith = (other: KubeObject) => {
      const stored = pointOf([first, other]);
      const units = [{ id: 'u', objects: [first, other].map(objectKey) }];
      const failed = transformedPoint(
        { ...stored, manifest: { ...stored.manifest, units } },
        transforms({ match: "object.metadata.name == 'a'", patch }),
      );
      return restOfUnit(failed, 'u')?.manifest.units;
    };

    expect(restWith(second)).toEqual([{ id: 'u', objects: ['Secret/shop/b'] }]);
    expect(restWith(web)).toBeUndefined();
  });

  it('fails a patch of a field that is never restored', () => {
    const service = anObject('Service', 'shop/web', { spec: { ports: [{ port: 80 }] } });
    const failureOf = (path: string, value: string) =>
      transformedPoint(
        pointOf([service]),
        transforms({ match: 'true', patch: [{ op: 'add', path, value }] }),
      ).failures.get('Service/shop/web');
    expect(failureOf('/spec/loadBalancerIP', '"192.0.2.1"')).toBeUndefined();
    expect(failureOf('/spec/ports/0/nodePort', '30000')).toContain(
      'spec.ports[0].nodePort is set by the recovery cluster',
    );
    expect(failureOf('/spec/ports/-', '{"port": 81}')).toBeUndefined();
    expect(failureOf('/metadata/annotations', '{"a": "b"}')).toBeUndefined();
  });

  it('moves text that a patch adds to a Secret into its data, as in a live Secret', () => {
    const value = '{"user": "shop"}';
    const secret = transformedPoint(
      pointOf([anObject('Secret', 'shop/db')]),
      transforms({ match: 'true', patch: [{ op: 'add', path: '/stringData', value }] }),
    );
    expect(secret.failures.size).toBe(0);
    expect(secret.object('Secret/shop/db')).toEqual(
      anObject('Secret', 'shop/db', { data: { user: 'c2hvcA==' } }),
    );
  });

  it('rejects invalid transforms', () => {
    const wrong = transforms({ match: 'object.', images: [{ from: 'a', to: 'b' }] });
    expect(() => transformedPoint(point, wrong)).toThrow(InvalidTransformsError);
  });
});

describe('the recorded Pods of an object', () => {
  const database = anObject('Database', 'shop/db', { apiVersion: 'db.example/v1', spec: { instances: 3 } });
  const workload = aWorkload('Deployment', 'shop/web', {}, { replicas: 3 });
  const pods = [{ namespace: 'shop', labels: {}, spec: { nodeSelector: { zone: 'a' } }, count: 3, ready: 3 }];
  const after = (object: KubeObject, transform: object) => {
    const stored = pointOf([object]);
    const manifest = {
      ...stored.manifest,
      objects: stored.manifest.objects.map((entry) => ({ ...entry, pods })),
    };
    return transformedPoint({ ...stored, manifest }, transforms(transform)).manifest.objects[0]?.pods?.[0];
  };

  it('follow the mappings of namespaces and node labels', () => {
    const namespaces = [{ from: 'shop', to: 'store' }];
    const nodeLabels = [{ key: 'zone', from: 'a', to: 'b' }];

    expect(after(database, { namespaces, nodeLabels })).toEqual({
      ...pods[0],
      replicas: 3,
      namespace: 'store',
      spec: { nodeSelector: { zone: 'b' } },
    });
  });

  it.each([
    [database, '/spec/instances', 1, true],
    [database, '/spec/nodeSelector', {}, undefined],
    [workload, '/spec/replicas', 1, undefined],
    [workload, '/spec/template/spec/containers/0/resources', {}, true],
  ])('are outdated only by a patch whose effect is unknown (%#)', (object, path, value, expected) => {
    const patch = [{ op: 'add', path, value: JSON.stringify(value) }];

    expect(after(object, { match: 'true', patch })?.isOutdated).toBe(expected);
  });
});
