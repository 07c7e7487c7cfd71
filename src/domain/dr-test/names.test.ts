import { expect, test } from 'vitest';
import { drillId, drillNamespace } from './names.ts';

test('namespaces of a drill are told by their names, and long ones stay apart', () => {
  const id = drillId('0a1b2c3d-0000-4000-8000-000000000000');
  expect(drillNamespace(id, 'shop')).toBe('drill-0a1b2c3d-shop');
  const [one, other] = ['a', 'b'].map((end) => drillNamespace(id, `${'n'.repeat(62)}${end}`));
  expect(one).not.toBe(other);
  expect(one?.length).toBeLessThanOrEqual(63);
});
