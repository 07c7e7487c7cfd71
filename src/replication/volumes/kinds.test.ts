import * as fc from 'fast-check';
import { expect, it, test } from 'vitest';
import { anObject } from '../../../test/support/objects.ts';
import { partialCluster } from '../../../test/support/region.ts';
import { KubeError, type KubeErrorCode } from '../../system/kube/errors.ts';
import { contentName, mayCreate } from './kinds.ts';

const POINT = 'dr-shop-20261123120000';

test('content names differ for PVCs whose namespaces and names join to the same text', () => {
  const cache = { namespace: 'shop', name: 'cache-data' };
  const data = { namespace: 'shop-cache', name: 'data' };
  for (const purpose of ['check', 'restore'] as const)
    expect(contentName(purpose, POINT, cache)).not.toBe(contentName(purpose, POINT, data));
});

test('content names are unique for each PVC and recovery point, and are valid Kubernetes names', async () => {
  const word = fc.stringMatching(/^[a-z][a-z0-9]{0,3}$/);
  const long = fc.integer({ min: 1, max: 200 }).map((length) => 'a'.repeat(length));
  const words = fc.array(fc.oneof(word, long), { minLength: 3, maxLength: 6 });
  const cut = fc.tuple(fc.nat({ max: 3 }), fc.nat({ max: 3 }));
  await fc.assert(
    fc.property(words, cut, cut, (all, one, other) => {
      const [a, b] = [split(all, one), split(all, other)];
      const [first, second] = [contentName('restore', a.point, a), contentName('restore', b.point, b)];
      expect(first === second).toBe(JSON.stringify(a) === JSON.stringify(b));
      expect(first).toMatch(/^[a-z0-9][-a-z0-9]{0,251}[a-z0-9]$/);
    }),
  );
});

/** Splits words into three strings whose concatenation is always the same. */
function split(words: readonly string[], [first, second]: readonly [number, number]) {
  const a = 1 + (first % (words.length - 2));
  const b = a + 1 + (second % (words.length - a - 1));
  const [namespace = '', name = '', point = ''] = [words.slice(0, a), words.slice(a, b), words.slice(b)].map(
    (part) => part.join('-'),
  );
  return { namespace, name, point };
}

const check = (code: KubeErrorCode) =>
  mayCreate(
    anObject('Pod', 'shop/trial'),
    partialCluster('west', { create: () => Promise.reject(new KubeError(code, code, { cluster: 'west' })) }),
    new AbortController().signal,
  );

it('infers the permission only from an error that comes after authorization', async () => {
  expect(await check('Invalid')).toBe(true);
  await expect(check('Unauthorized')).rejects.toMatchObject({ code: 'Unauthorized' });
});
