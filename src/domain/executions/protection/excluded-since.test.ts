import { describe, expect, test } from 'vitest';
import { excludedSince } from './excluded-since.ts';

const objectsOf = (...keys: string[]) =>
  keys.map((key) => ({ key, apiVersion: 'v1', digest: '', resourceVersion: '', bytes: 0 }));
const before = { name: 'shop-1', objects: objectsOf('Secret/shop/token', 'Deployment/shop/web') };
const token = { key: 'Secret/shop/token', reason: 'ExcludedByUser' };

describe('objects excluded since the previous point', () => {
  test('produce a warning that names the point to retain', () => {
    expect(excludedSince(before, [token])).toEqual({
      lastWith: ['shop-1'],
      warnings: [
        'spec.resources excludes 1 object that shop-1 contains: Secret/shop/token; that recovery point is retained in case this was unintended',
      ],
    });
  });

  test('are reported by later points for as long as anything is excluded', () => {
    const { lastWith, warnings } = excludedSince(before, [token]);
    const next = { name: 'shop-2', objects: objectsOf('Deployment/shop/web'), lastWith: [...lastWith] };
    const withWarnings = { ...next, exclusionWarnings: [...warnings] };
    expect(excludedSince(withWarnings, [token])).toEqual({ lastWith, warnings });
    expect(excludedSince(withWarnings, [])).toEqual({ lastWith: [], warnings: [] });
  });

  test.each([
    ['the first point', undefined, [token]],
    ['objects that were never captured', { name: 'shop-1', objects: [] }, [token]],
    ['objects omitted for other reasons', before, [{ key: 'Secret/shop/token', reason: 'Completed' }]],
  ])('are not reported for %s', (_what, point, leftOut) => {
    expect(excludedSince(point, leftOut)).toEqual({ lastWith: [], warnings: [] });
  });
});
