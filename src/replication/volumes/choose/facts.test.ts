import { expect, test } from 'vitest';
import { anObject } from '../../../../test/support/objects.ts';
import { moverBlockerFor } from './facts.ts';

const claimWith = (spec: object) =>
  anObject('PersistentVolumeClaim', 'shop/db', { spec: { storageClassName: 'fast', ...spec } });

test('the mover refuses classes that provision nothing', () => {
  expect(moverBlockerFor(claimWith({}), 'csi.example.com', 'eu-north')).toBeUndefined();

  expect(moverBlockerFor(claimWith({}), 'kubernetes.io/no-provisioner', 'eu-north')).toContain('eu-north');
});
