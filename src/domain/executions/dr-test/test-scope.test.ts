import { expect, it } from 'vitest';
import { anObject } from '../../../../test/support/objects.ts';
import { type KubeObject, objectKey } from '../../../api/object.ts';
import { testScopeOf } from './test-scope.ts';

const scopeOf = (objects: readonly KubeObject[], digest = 'a') =>
  testScopeOf(
    {
      manifest: {
        objects: objects.map((one) => ({
          key: objectKey(one),
          apiVersion: 'v1',
          digest,
          resourceVersion: '1',
          bytes: 1,
        })),
      },
      object: (key) => objects.find((one) => objectKey(one) === key),
    },
    (key) => !key.startsWith('Service/'),
  );

const plain = [anObject('Namespace', 'shop'), anObject('Service', 'shop/web')];

it('names the omitted kinds and load balancers, but not the namespace', () => {
  const exposed = [
    anObject('Ingress', 'shop/web'),
    anObject('Service', 'shop/public', { spec: { type: 'LoadBalancer' } }),
  ];

  expect(scopeOf(plain).omitted).toBeUndefined();
  expect(scopeOf([...plain, ...exposed]).omitted).toMatch(/^Ingress.* LoadBalancer$/);
});

it('identifies the content of the objects, in any order', () => {
  expect(scopeOf(plain.toReversed())).toEqual(scopeOf(plain));
  expect(scopeOf(plain, 'b')).not.toEqual(scopeOf(plain));
});
