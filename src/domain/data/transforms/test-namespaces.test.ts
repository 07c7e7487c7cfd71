import { expect, test } from 'vitest';
import { drTestId, drTestNamespace } from './test-namespaces.ts';

test("a DR test's namespace names include its ID, and long names stay distinct", () => {
  const id = drTestId('0a1b2c3d-0000-4000-8000-000000000000');
  expect(drTestNamespace(id, 'shop')).toBe('drill-0a1b2c3d-shop');
  const [one, other] = ['a', 'b'].map((end) => drTestNamespace(id, `${'n'.repeat(62)}${end}`));
  expect(one).not.toBe(other);
  expect(one?.length).toBeLessThanOrEqual(63);
});
