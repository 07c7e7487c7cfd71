import { expect, it } from 'vitest';
import { drillNamespace } from './names.ts';
import { type Drill, outsideOf } from './outside.ts';

const long = `shop-${'of-a-large-company-'.repeat(3)}end`;
const drill: Pick<Drill, 'id' | 'namespaces'> = { id: '0a1b2c3d', namespaces: ['shop', 'shop-data', long] };

it.each(drill.namespaces)('the namespace of a test that stands for %s is known as that', (namespace) => {
  expect(outsideOf(drill, drillNamespace(drill.id, namespace))).toBe(namespace);
});

it('a namespace that is not of the test is not taken for one', () => {
  expect(outsideOf(drill, 'shop')).toBeUndefined();
  expect(outsideOf(drill, drillNamespace('ffffffff', 'shop'))).toBeUndefined();
});
