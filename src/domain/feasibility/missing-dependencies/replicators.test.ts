import { expect, it } from 'vitest';
import { anObject } from '../../../../test/support/objects.ts';
import { missingReplicators } from './replicators.ts';

it.each([
  ['postgresql.cnpg.io/v1', 1, 0],
  ['postgresql.cnpg.io/v1', 2, 1],
  ['tools.example/v1', 2, 0],
])('a Cluster of %s with %i instances lacks %i replicators', (apiVersion, instances, count) => {
  expect(
    missingReplicators([anObject('Cluster', 'shop/db', { apiVersion, spec: { instances } })]),
  ).toHaveLength(count);
});
