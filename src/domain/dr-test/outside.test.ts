import { expect, it } from 'vitest';
import { drillNamespace } from './names.ts';
import { type Drill, outsideOf } from './outside.ts';

const long = `shop-${'of-a-large-company-'.repeat(3)}end`;
const drill: Pick<Drill, 'id' | 'namespaces'> = { id: '0a1b2c3d', namespaces: ['shop', 'shop-data', long] };

it.each(drill.namespaces)('the DR test namespace for %s maps back to it', (namespace) => {
  expect(outsideOf(drill, drillNamespace(drill.id, namespace))).toBe(namespace);
});

it('a namespace outside the DR test is not mapped', () => {
  expect(outsideOf(drill, 'shop')).toBeUndefined();
  expect(outsideOf(drill, drillNamespace('ffffffff', 'shop'))).toBeUndefined();
});
