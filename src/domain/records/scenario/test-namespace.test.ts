import { expect, it } from 'vitest';
import { drTestNamespace } from '../../data/transforms/test-namespaces.ts';
import { type DrTest, sourceNamespaceOf } from './test-namespace.ts';

const long = `shop-${'of-a-large-company-'.repeat(3)}end`;
const drill: Pick<DrTest, 'id' | 'namespaces'> = { id: '0a1b2c3d', namespaces: ['shop', 'shop-data', long] };

it.each(drill.namespaces)('the DR test namespace for %s maps back to it', (namespace) => {
  expect(sourceNamespaceOf(drill, drTestNamespace(drill.id, namespace))).toBe(namespace);
});

it('a namespace outside the DR test is not mapped', () => {
  expect(sourceNamespaceOf(drill, 'shop')).toBeUndefined();
  expect(sourceNamespaceOf(drill, drTestNamespace('ffffffff', 'shop'))).toBeUndefined();
});
