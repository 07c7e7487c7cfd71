import { expect, test } from 'vitest';
import type { VolumesSpec } from '../../../api/v1alpha1/dr-scenario-volumes.ts';
import { requestedStrategy } from './requested-strategy.ts';

const spec = (...claims: VolumesSpec['claims']): VolumesSpec => ({
  strategy: 'Auto',
  claims,
  snapshotTimeout: '5m',
});

test('uses the first matching entry, or else the default strategy', () => {
  const request = spec(
    { claim: 'shop/data-db-0', strategy: 'VolSync' },
    { claim: 'shop/data-db-*', strategy: 'SnapshotHandle' },
    { claim: 'shop/cache*', strategy: 'Exclude' },
    { claim: 'shop/*-tmp-*', strategy: 'Exclude' },
  );

  expect(requestedStrategy('shop/data-db-0', request)).toBe('VolSync');
  expect(requestedStrategy('shop/data-db-1', request)).toBe('SnapshotHandle');
  expect(requestedStrategy('shop/cache', request)).toBe('Exclude');
  expect(requestedStrategy('shop/web-tmp-3', request)).toBe('Exclude');
  expect(requestedStrategy('shop/web-tmp', request)).toBe('Auto');
  expect(requestedStrategy('other/data-db-0', request)).toBe('Auto');
});

test('a name without a wildcard matches only that PVC', () => {
  const request = spec({ claim: 'shop/data', strategy: 'Exclude' });

  expect(requestedStrategy('shop/data', request)).toBe('Exclude');
  expect(requestedStrategy('shop/data-1', request)).toBe('Auto');
  expect(requestedStrategy('shop/dat', request)).toBe('Auto');
});
